package io.castellan.server.zk.metrics.jmx;

import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofInt;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofLong;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofString;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanOperation.voidOperation;

import io.castellan.server.zk.admin.AdminContext;
import io.castellan.server.zk.admin.ZkDateFormat;
import io.castellan.server.zk.pipeline.ZkWriteCallback;
import io.castellan.server.zk.request.ZkConnectionStats;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.session.SessionTrackerEntry;
import java.util.function.Function;

/** Builds the MBean of a client connection that has a session. */
final class ConnectionBean {
  private ConnectionBean() {}

  static ZkDynamicMBean of(
      AdminContext context,
      ZkServerCnxn client,
      SessionTrackerEntry session,
      LaneAttributeReader laneReader) {
    ZkConnectionStats stats = client.stats();
    ZkDynamicMBean bean = new ZkDynamicMBean("ZooKeeper client connection", laneReader);
    bean.with(
            ofString(
                    "SourceIP",
                    "Client address and port",
                    () -> client.remoteAddress().substring(1))
                .offLane())
        .with(ofString("SessionId", "Session id", () -> hex(session.id())).offLane())
        .with(ofInt("SessionTimeout", "Milliseconds", session::timeoutMs))
        .with(
            new ZkMBeanAttribute(
                "EphemeralNodes",
                String[].class.getName(),
                "Paths of the session's ephemeral znodes",
                true,
                () -> ephemerals(context, session)))
        .with(
            statsAttribute(
                "StartedTime",
                "Time at which the connection was established",
                stats,
                s -> ZkDateFormat.of(s.establishedMs())))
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
            statsAttribute(
                "LastOperation",
                "Abbreviated name of the last operation",
                stats,
                ZkConnectionStats::lastOperation))
        .with(
            statsAttribute(
                "LastCxid", "Client xid of the last request", stats, s -> hex(s.lastXid())))
        .with(
            statsAttribute("LastZxid", "Zxid of the last response", stats, s -> hex(s.lastZxid())))
        .with(
            statsAttribute(
                "LastResponseTime",
                "Time of the last response",
                stats,
                s -> ZkDateFormat.of(context.wallClockMs(s.lastResponseMs()))));
    return bean.with(
            voidOperation(
                "terminateSession", "Close the session", () -> terminate(context, session)))
        .with(voidOperation("terminateConnection", "Close the connection", client::disconnect))
        .with(voidOperation("resetCounters", "Reset the connection's statistics", stats::reset));
  }

  private static ZkMBeanAttribute statsAttribute(
      String name,
      String description,
      ZkConnectionStats stats,
      Function<ZkConnectionStats, Object> value) {
    return ofString(name, description, () -> value.apply(stats));
  }

  private static String hex(long number) {
    return "0x" + Long.toHexString(number);
  }

  private static String[] ephemerals(AdminContext context, SessionTrackerEntry session) {
    return context.ensemble().tree().ephemerals().of(session.id()).toArray(String[]::new);
  }

  private static void terminate(AdminContext context, SessionTrackerEntry session) {
    if (!session.isClosing()) {
      context.ensemble().closeSession(session, 0, ZkWriteCallback.NO_OP);
    }
  }
}
