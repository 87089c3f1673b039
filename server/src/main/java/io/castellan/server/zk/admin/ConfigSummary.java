package io.castellan.server.zk.admin;

import io.castellan.server.config.TextRelease;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The configuration values that {@code conf} and {@code dirs} report.
 *
 * @param secureClientPort the TLS port, or -1 if there is none
 * @param snapDir the snapshot directory, including {@code version-2}
 * @param logDir the transaction log directory, including {@code version-2}
 * @param ensemble the additional values of an ensemble member, or null for a standalone server
 * @param initialText the contents of zoo.cfg at startup, with secrets hidden
 */
public record ConfigSummary(
    int clientPort,
    int secureClientPort,
    Path snapDir,
    Path logDir,
    int tickMs,
    int maxClientConnections,
    int minSessionTimeoutMs,
    int maxSessionTimeoutMs,
    int listenBacklog,
    long serverId,
    @Nullable EnsembleSummary ensemble,
    String initialText) {
  String text(TextRelease texts) {
    boolean sized = texts.isFrom(TextRelease.R3_5);
    StringBuilder text = new StringBuilder();
    line(text, true, "clientPort", clientPort);
    line(text, sized, "secureClientPort", secureClientPort);
    line(text, true, "dataDir", snapDir);
    line(text, sized, "dataDirSize", sized ? snapshotBytes() : 0);
    line(text, true, "dataLogDir", logDir);
    line(text, sized, "dataLogSize", sized ? logBytes() : 0);
    line(text, true, "tickTime", tickMs);
    line(text, true, "maxClientCnxns", maxClientConnections);
    line(text, true, "minSessionTimeout", minSessionTimeoutMs);
    line(text, true, "maxSessionTimeout", maxSessionTimeoutMs);
    line(text, texts.isFrom(TextRelease.R3_9), "clientPortListenBacklog", listenBacklog);
    line(text, true, "serverId", serverId);
    return text.toString();
  }

  private static void line(StringBuilder text, boolean told, String key, Object value) {
    if (told) {
      text.append(key).append('=').append(value).append('\n');
    }
  }

  String directories() {
    return "datadir_size: " + snapshotBytes() + "\nlogdir_size: " + logBytes() + "\n";
  }

  /** Returns the total size of the files in the snapshot directory. Performs disk I/O. */
  public long snapshotBytes() {
    return sizeBytes(snapDir);
  }

  /** Returns the total size of the files in the transaction log directory. Performs disk I/O. */
  public long logBytes() {
    return sizeBytes(logDir);
  }

  /** Returns the fields of the AdminServer's {@code configuration} command. */
  Map<String, @Nullable Object> keys() {
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put("client_port", clientPort);
    if (secureClientPort >= 0) {
      keys.put("secure_client_port", secureClientPort);
    }
    keys.put("data_dir", snapDir.toString());
    keys.put("data_log_dir", logDir.toString());
    keys.put("tick_time", tickMs);
    keys.put("max_client_cnxns", maxClientConnections);
    keys.put("min_session_timeout", minSessionTimeoutMs);
    keys.put("max_session_timeout", maxSessionTimeoutMs);
    keys.put("server_id", serverId);
    keys.put("client_port_listen_backlog", listenBacklog);
    return keys;
  }

  /** Returns the fields of the AdminServer's {@code dirs} command. */
  Map<String, @Nullable Object> directoryKeys() {
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    keys.put("datadir_size", sizeBytes(snapDir));
    keys.put("logdir_size", sizeBytes(logDir));
    return keys;
  }

  /** Returns a copy of the server statistics with the directory sizes added. */
  Map<String, @Nullable Object> withSizes(Map<?, ?> statistics) {
    Map<String, @Nullable Object> keys = new LinkedHashMap<>();
    statistics.forEach((key, value) -> keys.put(String.valueOf(key), value));
    keys.put("data_dir_size", sizeBytes(snapDir));
    keys.put("log_dir_size", sizeBytes(logDir));
    return keys;
  }

  private static long sizeBytes(Path directory) {
    long bytes = 0;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        bytes += Files.size(file);
      }
    } catch (IOException | DirectoryIteratorException goneMeanwhile) {
      return bytes; // a file was purged or the directory is missing; return the partial sum
    }
    return bytes;
  }
}
