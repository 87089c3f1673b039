package io.castellan.server.zk.admin;

/** Formats the output of {@code mntr} as in ZooKeeper 3.6 and later. */
final class MntrFormatter {
  private MntrFormatter() {}

  static String of(MntrMetricsSnapshot snapshot) {
    StringBuilder text = new StringBuilder(16 * 1024);
    appendLine(text, "version", ZkServerVersion.TEXT);
    appendLine(text, "server_state", snapshot.mode());
    if (snapshot.peerState() != null) {
      appendLine(text, "peer_state", snapshot.peerState());
    }
    MntrMetricsFlattener.forEach(
        snapshot.reading(), (name, value) -> appendLine(text, name, value));
    return text.toString();
  }

  private static void appendLine(StringBuilder text, String name, Object value) {
    text.append("zk_").append(name).append('\t').append(value).append('\n');
  }
}
