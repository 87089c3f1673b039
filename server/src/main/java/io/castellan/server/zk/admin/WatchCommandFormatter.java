package io.castellan.server.zk.admin;

import io.castellan.server.logging.LogEscaper;
import io.castellan.server.zk.request.ZkClientRegistry;
import io.castellan.server.zk.request.ZkClientState;
import io.castellan.server.zk.session.TrackedSession;
import io.castellan.server.zk.tree.ServerWatcher;
import io.castellan.server.zk.tree.WatchManager;
import io.castellan.zk.protocol.jute.NullString;

/**
 * Formats the output of the {@code wchs}, {@code wchc} and {@code wchp} four-letter words, which
 * report only data watches.
 */
final class WatchCommandFormatter {
  private WatchCommandFormatter() {}

  static String summary(ZkClientRegistry clients, WatchManager watches) {
    return watchingConnectionCount(clients)
        + " connections watching "
        + watches.dataPathCount()
        + " paths\nTotal watches:"
        + watches.dataWatchCount()
        + "\n";
  }

  static long watchingConnectionCount(ZkClientRegistry clients) {
    return clients.all().stream().filter(client -> !client.watched().dataPaths().isEmpty()).count();
  }

  static String bySession(ZkClientRegistry clients) {
    StringBuilder text = new StringBuilder();
    for (ZkClientState client : clients.all()) {
      if (!client.watched().dataPaths().isEmpty()) {
        text.append(sessionOf(client)).append('\n');
        client
            .watched()
            .dataPaths()
            .forEach(
                path ->
                    text.append('\t')
                        .append(LogEscaper.escape(NullString.printable(path)))
                        .append('\n'));
      }
    }
    return text.append('\n').toString();
  }

  static String byPath(WatchManager watches) {
    StringBuilder text = new StringBuilder();
    watches.forEachDataPath(
        (path, watchers) -> {
          text.append(LogEscaper.escape(NullString.printable(path))).append('\n');
          for (ServerWatcher watcher : watchers) {
            text.append('\t').append(sessionOf((ZkClientState) watcher)).append('\n');
          }
        });
    return text.append('\n').toString();
  }

  private static String sessionOf(ZkClientState client) {
    TrackedSession session = client.session();
    return "0x" + Long.toHexString(session == null ? 0 : session.id());
  }
}
