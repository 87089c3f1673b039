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
public record ZkConfigSummary(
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
    @Nullable EnsembleConfigSummary ensemble,
    String initialText) {
  String text(TextRelease release) {
    boolean from35 = release.isFrom(TextRelease.R3_5);
    StringBuilder text = new StringBuilder();
    appendLine(text, true, "clientPort", clientPort);
    appendLine(text, from35, "secureClientPort", secureClientPort);
    appendLine(text, true, "dataDir", snapDir);
    appendLine(text, from35, "dataDirSize", from35 ? snapshotBytes() : 0);
    appendLine(text, true, "dataLogDir", logDir);
    appendLine(text, from35, "dataLogSize", from35 ? logBytes() : 0);
    appendLine(text, true, "tickTime", tickMs);
    appendLine(text, true, "maxClientCnxns", maxClientConnections);
    appendLine(text, true, "minSessionTimeout", minSessionTimeoutMs);
    appendLine(text, true, "maxSessionTimeout", maxSessionTimeoutMs);
    appendLine(text, release.isFrom(TextRelease.R3_9), "clientPortListenBacklog", listenBacklog);
    appendLine(text, true, "serverId", serverId);
    return text.toString();
  }

  private static void appendLine(StringBuilder text, boolean include, String key, Object value) {
    if (include) {
      text.append(key).append('=').append(value).append('\n');
    }
  }

  String directoriesText() {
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
  Map<String, @Nullable Object> fields() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("client_port", clientPort);
    if (secureClientPort >= 0) {
      fields.put("secure_client_port", secureClientPort);
    }
    fields.put("data_dir", snapDir.toString());
    fields.put("data_log_dir", logDir.toString());
    fields.put("tick_time", tickMs);
    fields.put("max_client_cnxns", maxClientConnections);
    fields.put("min_session_timeout", minSessionTimeoutMs);
    fields.put("max_session_timeout", maxSessionTimeoutMs);
    fields.put("server_id", serverId);
    fields.put("client_port_listen_backlog", listenBacklog);
    return fields;
  }

  /** Returns the fields of the AdminServer's {@code dirs} command. */
  Map<String, @Nullable Object> directoryFields() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("datadir_size", sizeBytes(snapDir));
    fields.put("logdir_size", sizeBytes(logDir));
    return fields;
  }

  /** Returns a copy of the server statistics with the directory sizes added. */
  Map<String, @Nullable Object> withSizes(Map<?, ?> statistics) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    statistics.forEach((key, value) -> fields.put(String.valueOf(key), value));
    fields.put("data_dir_size", sizeBytes(snapDir));
    fields.put("log_dir_size", sizeBytes(logDir));
    return fields;
  }

  private static long sizeBytes(Path directory) {
    long bytes = 0;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        bytes += Files.size(file);
      }
    } catch (IOException | DirectoryIteratorException concurrentlyDeleted) {
      // A file was purged or the directory is missing, so return the total size counted so far.
      return bytes;
    }
    return bytes;
  }
}
