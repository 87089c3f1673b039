package io.castellan.server.kafka.log.dir;

import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.fault.Fault;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@code meta.properties} file, which ties a log directory to a broker and a cluster.
 *
 * @param brokerId the broker id, or -1 if absent
 * @param clusterId the cluster id, or null if absent
 * @param otherProperties the keys that ZooKeeper mode does not use, which are preserved when the
 *     file is rewritten. If the directory was formatted for a KRaft-style config, they include
 *     {@code version}.
 */
public record MetaProperties(
    int brokerId, @Nullable String clusterId, Map<String, String> otherProperties) {
  public static final String FILE = "meta.properties";

  private static final String VERSION = "version";
  private static final String BROKER_ID = "broker.id";
  private static final String NODE_ID = "node.id";
  private static final String CLUSTER_ID = "cluster.id";

  /**
   * Reads the file from a log directory, or returns null if it does not exist.
   *
   * @throws StorageException if the file is damaged or its version is unknown
   */
  public static @Nullable MetaProperties read(Path directory) {
    Path file = directory.resolve(FILE);
    String text = new CheckpointFile(file).read();
    if (text == null) {
      return null;
    }
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(text));
    } catch (IOException | IllegalArgumentException e) {
      throw corruptFileError(file, "not a properties file: " + e.getMessage());
    }
    String version = properties.getProperty(VERSION, "").trim();
    if (version.isEmpty()) {
      throw corruptFileError(file, "no version line");
    }
    boolean raft = version.equals(KraftMetaProperties.RAFT_VERSION);
    if (!raft && !version.equals("0") && !version.equals(KraftMetaProperties.VERSION)) {
      throw StorageException.corrupt(file, Fault.META_PROPERTIES_VERSION.text(version));
    }
    Map<String, String> otherProperties = new TreeMap<>();
    for (String key : properties.stringPropertyNames()) {
      if (!key.equals(VERSION) && !key.equals(BROKER_ID) && !key.equals(CLUSTER_ID)) {
        otherProperties.put(key, properties.getProperty(key));
      }
    }
    if (!version.equals("0")) {
      otherProperties.put(VERSION, version);
    }
    return new MetaProperties(
        brokerId(properties, raft ? NODE_ID : BROKER_ID, file),
        properties.getProperty(CLUSTER_ID),
        otherProperties);
  }

  /**
   * Returns the error for a corrupt {@code meta.properties}. The file is not rebuilt automatically,
   * because it is the only safeguard against serving the logs of another broker or cluster.
   */
  private static StorageException corruptFileError(Path file, String problem) {
    return StorageException.corrupt(file, Fault.META_PROPERTIES_DAMAGED.text(problem, file));
  }

  private static int brokerId(Properties properties, String key, Path file) {
    String text = properties.getProperty(key, "-1").trim();
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw StorageException.corrupt(file, key + ": " + text + " (expected: a number)");
    }
  }

  /**
   * Returns whether the log directory was formatted for a KRaft-style config but has not been used
   * by a broker yet. In that case {@code meta.properties} has a version but no broker id, which a
   * broker adds when it first starts.
   */
  public boolean isOnlyFormatted() {
    return brokerId < 0 && otherProperties.containsKey(VERSION);
  }

  /** Returns whether the directory belongs to a KRaft node. Its broker id is then its node id. */
  public boolean isRaft() {
    return KraftMetaProperties.RAFT_VERSION.equals(otherProperties.get(VERSION));
  }

  /** Writes and fsyncs {@code meta.properties} in a log directory, replacing any existing file. */
  void write(Path directory, long nowMs) {
    StringBuilder text = new StringBuilder("#\n#").append(Instant.ofEpochMilli(nowMs)).append('\n');
    if (clusterId != null) {
      text.append(CLUSTER_ID).append('=').append(clusterId).append('\n');
    }
    if (brokerId >= 0 && !isRaft()) {
      text.append(BROKER_ID).append('=').append(brokerId).append('\n');
    }
    if (!otherProperties.containsKey(VERSION)) {
      text.append(VERSION).append("=0\n");
    }
    otherProperties.forEach(
        (key, value) -> text.append(key).append('=').append(value).append('\n'));
    new CheckpointFile(directory.resolve(FILE)).write(text.toString());
  }
}
