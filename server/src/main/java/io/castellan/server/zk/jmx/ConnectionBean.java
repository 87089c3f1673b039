package io.castellan.server.zk.jmx;

import static io.castellan.server.zk.jmx.BeanAttribute.ofInt;
import static io.castellan.server.zk.jmx.BeanAttribute.ofLong;
import static io.castellan.server.zk.jmx.BeanAttribute.ofText;
import static io.castellan.server.zk.jmx.BeanOperation.doing;

import io.castellan.server.zk.admin.AdminRooms;
import io.castellan.server.zk.admin.DateText;
import io.castellan.server.zk.peer.Completion;
import io.castellan.server.zk.request.Client;
import io.castellan.server.zk.request.ConnectionStats;
import io.castellan.server.zk.session.Session;
import java.util.function.Function;

/** Builds the MBean of a client connection that has a session. */
final class ConnectionBean {
  private ConnectionBean() {}

  static Bean of(AdminRooms rooms, Client client, Session session, LaneView view) {
    ConnectionStats stats = client.stats();
    Bean bean = new Bean("ZooKeeper client connection", view);
    bean.with(
            ofText("SourceIP", "Client address and port", () -> client.peer().substring(1)).late())
        .with(ofText("SessionId", "Session id", () -> hex(session.id())).late())
        .with(ofInt("SessionTimeout", "Milliseconds", session::timeoutMs))
        .with(
            new BeanAttribute(
                "EphemeralNodes",
                String[].class.getName(),
                "Paths of the session's ephemeral znodes",
                true,
                () -> ephemerals(rooms, session)))
        .with(
            text(
                "StartedTime",
                "Time at which the connection was established",
                stats,
                s -> DateText.of(s.establishedMs())))
        .with(
            ofLong(
                "OutstandingRequests",
                "Number of requests awaiting a response",
                () -> (long) client.outstanding()))
        .with(ofLong("PacketsReceived", "Requests", stats::received))
        .with(ofLong("PacketsSent", "Number of responses and watch events sent", stats::sent))
        .with(ofLong("MinLatency", "Milliseconds", () -> stats.latency().minMs()))
        .with(ofLong("AvgLatency", "Milliseconds", () -> (long) stats.latency().averageMs()))
        .with(ofLong("MaxLatency", "Milliseconds", () -> stats.latency().maxMs()))
        .with(ofLong("LastLatency", "Milliseconds", stats::lastLatencyMs))
        .with(
            text(
                "LastOperation",
                "Abbreviated name of the last operation",
                stats,
                ConnectionStats::lastOperation))
        .with(text("LastCxid", "Client xid of the last request", stats, s -> hex(s.lastXid())))
        .with(text("LastZxid", "Zxid of the last response", stats, s -> hex(s.lastZxid())))
        .with(
            text(
                "LastResponseTime",
                "Time of the last response",
                stats,
                s -> DateText.of(rooms.wallClockMs(s.lastResponseMs()))));
    return bean.with(
            doing("terminateSession", "Close the session", () -> terminate(rooms, session)))
        .with(doing("terminateConnection", "Close the connection", client::drop))
        .with(doing("resetCounters", "Reset the connection's statistics", stats::reset));
  }

  private static BeanAttribute text(
      String name,
      String description,
      ConnectionStats stats,
      Function<ConnectionStats, Object> value) {
    return ofText(name, description, () -> value.apply(stats));
  }

  private static String hex(long number) {
    return "0x" + Long.toHexString(number);
  }

  private static String[] ephemerals(AdminRooms rooms, Session session) {
    return rooms.ensemble().tree().ephemerals().of(session.id()).toArray(String[]::new);
  }

  private static void terminate(AdminRooms rooms, Session session) {
    if (!session.isClosing()) {
      rooms.ensemble().closeSession(session, 0, Completion.NOBODY);
    }
  }
}
