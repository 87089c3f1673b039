package io.castellan.server.zk.admin;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.server.config.TextRelease;
import java.lang.management.ManagementFactory;

/**
 * Formats the output of {@code mntr} as in ZooKeeper before 3.6, which has a fixed list of lines.
 */
final class LegacyMntrFormatter {
  private LegacyMntrFormatter() {}

  /**
   * Returns the {@code mntr} lines that report state owned by the ensemble lane. Call on that lane.
   */
  static String serverMetricLines(TextRelease release, AdminContext context) {
    var stats = context.clients().stats();
    StringBuilder text = new StringBuilder(512);
    appendLine(text, "version", ZkServerVersion.forRelease(release));
    appendLine(text, "avg_latency", FourLetterStatFormatter.average(release, stats.latency()));
    appendLine(text, "max_latency", stats.latency().maxMs());
    appendLine(text, "min_latency", stats.latency().minMs());
    appendLine(text, "packets_received", stats.received());
    appendLine(text, "packets_sent", stats.sent());
    appendLine(text, "num_alive_connections", context.clients().all().size());
    appendLine(text, "outstanding_requests", context.clients().outstanding().count());
    appendLine(text, "server_state", context.ensemble().mode());
    appendLine(text, "znode_count", context.nodeCount());
    appendLine(text, "watch_count", context.ensemble().watches().watchCount());
    appendLine(text, "ephemerals_count", context.ensemble().tree().ephemerals().count());
    appendLine(text, "approximate_data_size", context.approximateDataBytes());
    return text.toString();
  }

  /**
   * Returns the {@code mntr} lines, such as the file descriptor counts, that are built outside the
   * ensemble lane. Their values are either slow to obtain or safe to read from any thread.
   */
  static String systemMetricLines(TextRelease release, AdminContext context) {
    StringBuilder text = new StringBuilder(128);
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      appendLine(text, "open_file_descriptor_count", unix.getOpenFileDescriptorCount());
      appendLine(text, "max_file_descriptor_count", unix.getMaxFileDescriptorCount());
    }
    if (!release.isFrom(TextRelease.R3_5)) {
      // ZooKeeper 3.5 removed fsync_threshold_exceed_count from the mntr output.
      appendLine(text, "fsync_threshold_exceed_count", context.metrics().txnLog().slowFsyncCount());
    }
    return text.toString();
  }

  static void appendLine(StringBuilder text, String name, Object value) {
    text.append("zk_").append(name).append('\t').append(value).append('\n');
  }
}
