package io.castellan.server.config.kraft;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a directory's {@code meta.properties}, read by a node with a KRaft-style config.
 *
 * <p>The file's version says where the metadata is: 0 for ZooKeeper mode, {@value #RAFT_VERSION}
 * for a KRaft log, and {@value #VERSION} for Castellan's embedded ensemble. Apache Kafka cannot
 * parse the last. It therefore refuses to start on the directory, instead of deleting the
 * partitions there as strays.
 *
 * @param entries all keys of the file
 */
public record KraftMetaProperties(Map<String, String> entries) {
  public static final String FILE = "meta.properties";
  public static final String VERSION = "castellan-1";
  public static final String RAFT_VERSION = "1";

  /** The empty properties that stand for a missing {@code meta.properties} file. */
  public static final KraftMetaProperties NONE = new KraftMetaProperties(Map.of());

  private static final String NODE_ID = "node.id";
  private static final String CLUSTER_ID = "cluster.id";
  private static final String DIRECTORY_ID = "directory.id";
  private static final String METADATA_ID = "metadata.id";
  private static final String VOTERS = "quorum.voters";

  /**
   * Reads the file, and returns {@link #NONE} if it does not exist.
   *
   * @throws IOException if it cannot be read
   */
  public static KraftMetaProperties read(Path directory) throws IOException {
    return readFile(directory.resolve(FILE));
  }

  /** Reads a file of any name, as {@link #read} does. */
  public static KraftMetaProperties readFile(Path file) throws IOException {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(Files.readString(file, StandardCharsets.ISO_8859_1)));
    } catch (NoSuchFileException e) {
      return NONE;
    } catch (IllegalArgumentException e) {
      throw new IOException("not a properties file: " + e.getMessage(), e);
    }
    Map<String, String> entries = new TreeMap<>();
    entries.put("version", "");
    properties.forEach((key, value) -> entries.put(key.toString(), value.toString().trim()));
    return new KraftMetaProperties(Collections.unmodifiableMap(entries));
  }

  /**
   * Checks that a cluster id can be stored. Like Apache Kafka, this accepts ids that are not UUIDs.
   *
   * @param source the key, variable or option to name in an error
   */
  public static String checkClusterId(String source, String id) {
    if (!id.matches("[\\x21-\\x7e&&[^\\\\\"']]{1,255}")) {
      throw new ConfigException(
          source
              + " is not a valid cluster id: it must have 1 to 255 ASCII characters, without"
              + " spaces, quotes or backslashes. Generate one with kafka-storage.sh random-uuid");
    }
    return id;
  }

  public boolean exists() {
    return !entries.isEmpty();
  }

  /**
   * Returns the {@code version} entry of meta.properties, or an empty string if the file or the
   * entry is missing.
   */
  public String version() {
    return entries.getOrDefault("version", "");
  }

  /**
   * Returns the {@code node.id} or {@code broker.id} entry of meta.properties as an unparsed
   * string, or null if there is neither.
   */
  public @Nullable String nodeId() {
    return entries.getOrDefault(NODE_ID, entries.get("broker.id"));
  }

  public @Nullable String clusterId() {
    return entries.get(CLUSTER_ID);
  }

  /**
   * Returns the random id that was generated when the cluster's metadata was created, or null if
   * the node has not joined a cluster yet.
   *
   * <p>This id reveals that a cluster was recreated after losing its metadata. The cluster id may
   * not, because the {@code CLUSTER_ID} variable keeps it the same.
   */
  public @Nullable String metadataId() {
    return entries.get(METADATA_ID);
  }

  /** Returns the voters of this controller's quorum; empty on a broker-only node. */
  public List<QuorumVoter> voters() {
    String text = entries.get(VOTERS);
    return text == null
        ? List.of()
        : QuorumVoter.parseList(FILE + ": " + VOTERS, List.of(text.split(",", -1)));
  }

  /**
   * Returns a copy of these meta.properties entries that identifies the given node as the
   * directory's owner. Any other entries are kept.
   *
   * @param metadataId null if the directory is only being formatted
   */
  public KraftMetaProperties ownedBy(
      int nodeId, String clusterId, @Nullable String metadataId, List<QuorumVoter> voters) {
    Map<String, String> updated = new TreeMap<>(entries);
    updated.put("version", VERSION);
    updated.put(NODE_ID, Integer.toString(nodeId));
    updated.put(CLUSTER_ID, clusterId);
    if (metadataId != null) {
      updated.put(METADATA_ID, metadataId);
    }
    if (!voters.isEmpty()) {
      updated.put(
          VOTERS, voters.stream().map(QuorumVoter::toString).collect(Collectors.joining(",")));
    }
    return new KraftMetaProperties(Collections.unmodifiableMap(updated));
  }

  /**
   * Returns the {@code meta.properties} of a directory of a KRaft node, in Apache Kafka's format.
   */
  public static KraftMetaProperties ofRaft(int nodeId, String clusterId, Uuid directoryId) {
    return new KraftMetaProperties(
            Map.of(
                "version", RAFT_VERSION, NODE_ID, Integer.toString(nodeId), CLUSTER_ID, clusterId))
        .withDirectoryId(directoryId);
  }

  /**
   * Returns the directory's id (KIP-858), or null if it has none, as before Apache Kafka 3.7.
   *
   * @throws IllegalArgumentException if the id is malformed
   */
  public @Nullable Uuid directoryId() {
    String text = entries.get(DIRECTORY_ID);
    return text == null ? null : Uuid.parse(text);
  }

  /** Returns a copy with the given directory id. */
  public KraftMetaProperties withDirectoryId(Uuid id) {
    Map<String, String> updated = new TreeMap<>(entries);
    updated.put(DIRECTORY_ID, id.toString());
    return new KraftMetaProperties(Collections.unmodifiableMap(updated));
  }

  /** Returns these properties as the text of a meta.properties file. */
  public String text() {
    StringBuilder text = new StringBuilder();
    entries.forEach((key, value) -> text.append(key).append('=').append(value).append('\n'));
    return text.toString();
  }
}
