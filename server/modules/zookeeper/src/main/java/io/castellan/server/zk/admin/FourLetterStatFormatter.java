package io.castellan.server.zk.admin;

import io.castellan.server.config.TextRelease;
import io.castellan.server.zk.metrics.ProposalSizeStats;
import io.castellan.server.zk.pipeline.QuorumPeerMonitoringView;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.request.ZkConnectionRegistry;
import io.castellan.server.zk.request.ZkConnectionStats;
import io.castellan.server.zk.request.ZkRequestLatencyStats;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.zab.ZabLeaderRole;
import java.math.BigDecimal;
import java.math.RoundingMode;

/** Formats the output of the {@code srvr}, {@code stat} and {@code cons} four-letter words. */
final class FourLetterStatFormatter {
  private static final int AVERAGE_DIGITS = 4;

  private FourLetterStatFormatter() {}

  static String server(
      TextRelease release, ZkConnectionRegistry clients, ZkWritePipeline ensemble) {
    return version(release, ensemble) + summary(release, clients, ensemble);
  }

  static String serverAndClients(
      TextRelease release, ZkConnectionRegistry clients, ZkWritePipeline ensemble) {
    StringBuilder text = new StringBuilder(version(release, ensemble)).append("Clients:\n");
    for (ZkServerCnxn client : clients.all()) {
      text.append(connectionPrefix(client)).append(")\n");
    }
    return text.append('\n').append(summary(release, clients, ensemble)).toString();
  }

  static String connections(ZkConnectionRegistry clients) {
    StringBuilder text = new StringBuilder();
    for (ZkServerCnxn client : clients.all()) {
      text.append(connectionPrefix(client)).append(sessionPart(client)).append(")\n");
    }
    return text.append('\n').toString();
  }

  private static String version(TextRelease release, ZkWritePipeline ensemble) {
    return "Zookeeper version: "
        + ZkServerVersion.forRelease(release)
        + "\n"
        + (ensemble.isReadOnly() ? "READ-ONLY mode; serving only read-only clients\n" : "");
  }

  private static String summary(
      TextRelease release, ZkConnectionRegistry clients, ZkWritePipeline ensemble) {
    ZkRequestLatencyStats latency = clients.stats().latency();
    return String.join(
        "\n",
        "Latency min/avg/max: "
            + latency.minMs()
            + "/"
            + average(release, latency)
            + "/"
            + latency.maxMs(),
        "Received: " + clients.stats().received(),
        "Sent: " + clients.stats().sent(),
        "Connections: " + clients.all().size(),
        "Outstanding: " + clients.outstanding().count(),
        "Zxid: 0x" + Long.toHexString(ensemble.tree().lastZxid()),
        "Mode: " + ensemble.mode(),
        "Node count: " + nodeCount(ensemble),
        proposalSizesLine(ensemble));
  }

  /**
   * Returns the "Proposal sizes last/min/max" output line on a leader, and an empty string
   * otherwise.
   */
  private static String proposalSizesLine(ZkWritePipeline ensemble) {
    QuorumPeerMonitoringView peers = ensemble.peerView();
    if (peers == null || !(ensemble.role() instanceof ZabLeaderRole)) {
      return "";
    }
    ProposalSizeStats sizes = peers.metrics().proposalSizes();
    return "Proposal sizes last/min/max: "
        + sizes.last()
        + "/"
        + sizes.min()
        + "/"
        + sizes.max()
        + "\n";
  }

  /**
   * Returns the znode count plus one, to match Apache ZooKeeper, which counts the root znode twice.
   */
  static int nodeCount(ZkWritePipeline ensemble) {
    return ensemble.tree().image().count() + 1;
  }

  /**
   * Returns the average request latency for the output format of the given ZooKeeper release.
   * Releases before 3.6 report whole milliseconds.
   */
  static Number average(TextRelease release, ZkRequestLatencyStats latency) {
    return release.isFrom(TextRelease.R3_9)
        ? (Number) averageMs(latency)
        : (Number) (long) latency.averageMs();
  }

  static double averageMs(ZkRequestLatencyStats latency) {
    return BigDecimal.valueOf(latency.averageMs())
        .setScale(AVERAGE_DIGITS, RoundingMode.HALF_UP)
        .doubleValue();
  }

  /**
   * Returns a connection's line of {@code stat} or {@code cons} output, without the closing
   * parenthesis. After the client's address, Apache ZooKeeper prints the socket's NIO interest ops
   * in brackets. This method prints [0] if the client sent a four-letter word, and [1] otherwise.
   */
  private static String connectionPrefix(ZkServerCnxn client) {
    ZkConnectionStats stats = client.stats();
    return " "
        + client.remoteAddress()
        + (client.sentFourLetterWord() ? "[0]" : "[1]")
        + "(queued="
        + client.outstanding()
        + ",recved="
        + stats.received()
        + ",sent="
        + stats.sent();
  }

  private static String sessionPart(ZkServerCnxn client) {
    SessionTrackerEntry session = client.session();
    if (session == null) {
      return "";
    }
    ZkConnectionStats stats = client.stats();
    ZkRequestLatencyStats latency = stats.latency();
    return ",sid=0x"
        + Long.toHexString(session.id())
        + ",lop="
        + stats.lastOperation()
        + ",est="
        + stats.establishedMs()
        + ",to="
        + session.timeoutMs()
        + (stats.lastXid() >= 0 ? ",lcxid=0x" + Long.toHexString(stats.lastXid()) : "")
        + ",lzxid=0x"
        + Long.toHexString(stats.lastZxid())
        + ",lresp="
        + stats.lastResponseMs()
        + ",llat="
        + stats.lastLatencyMs()
        + ",minlat="
        + latency.minMs()
        + ",avglat="
        + (long) latency.averageMs()
        + ",maxlat="
        + latency.maxMs();
  }
}
