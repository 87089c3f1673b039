package io.castellan.server.zk.admin;

import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.zk.request.ZkConnectionRegistry;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.tree.ServerSideZnodeWatcher;
import io.castellan.server.zk.tree.WatchManager;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;

/**
 * Formats the output of the {@code wchs}, {@code wchc} and {@code wchp} four-letter words, which
 * report only data watches.
 */
final class WatchFormatter {
  private WatchFormatter() {}

  static String summary(ZkConnectionRegistry clients, WatchManager watches) {
    return watchingConnectionCount(clients)
        + " connections watching "
        + watches.dataPathCount()
        + " paths\nTotal watches:"
        + watches.dataWatchCount()
        + "\n";
  }

  static long watchingConnectionCount(ZkConnectionRegistry clients) {
    return clients.all().stream().filter(client -> !client.watched().dataPaths().isEmpty()).count();
  }

  static String bySession(ZkConnectionRegistry clients) {
    StringBuilder text = new StringBuilder();
    for (ZkServerCnxn client : clients.all()) {
      if (!client.watched().dataPaths().isEmpty()) {
        text.append(sessionOf(client)).append('\n');
        client
            .watched()
            .dataPaths()
            .forEach(path ->
                text.append('\t')
                    .append(LogMessageEscaper.escape(JuteNullStringMarker.printable(path)))
                    .append('\n'));
      }
    }
    return text.append('\n').toString();
  }

  static String byPath(WatchManager watches) {
    StringBuilder text = new StringBuilder();
    watches.forEachDataPath((path, watchers) -> {
      text.append(LogMessageEscaper.escape(JuteNullStringMarker.printable(path))).append('\n');
      for (ServerSideZnodeWatcher watcher : watchers) {
        text.append('\t').append(sessionOf((ZkServerCnxn) watcher)).append('\n');
      }
    });
    return text.append('\n').toString();
  }

  private static String sessionOf(ZkServerCnxn client) {
    SessionTrackerEntry session = client.session();
    return "0x" + Long.toHexString(session == null ? 0 : session.id());
  }
}
