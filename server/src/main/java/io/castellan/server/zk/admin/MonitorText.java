package io.castellan.server.zk.admin;

/** Formats the output of {@code mntr} as in ZooKeeper 3.6 and later. */
final class MonitorText {
  private MonitorText() {}

  static String of(Monitored seen) {
    StringBuilder text = new StringBuilder(16 * 1024);
    line(text, "version", ServerVersion.TEXT);
    line(text, "server_state", seen.mode());
    if (seen.peerState() != null) {
      line(text, "peer_state", seen.peerState());
    }
    FlatMetrics.forEach(seen.reading(), (name, value) -> line(text, name, value));
    return text.toString();
  }

  private static void line(StringBuilder text, String name, Object value) {
    text.append("zk_").append(name).append('\t').append(value).append('\n');
  }
}
