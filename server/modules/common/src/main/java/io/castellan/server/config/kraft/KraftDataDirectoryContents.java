package io.castellan.server.config.kraft;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the data directories of a node with a KRaft-style config. This class only reads,
 * so a rejected directory is left unchanged.
 *
 * @param metadataDir {@code metadata.log.dir}, or the first log directory
 * @param contents the {@code meta.properties} of each readable directory, the metadata directory
 *     first
 */
public record KraftDataDirectoryContents(
    Path metadataDir, Map<Path, KraftMetaProperties> contents) {
  /**
   * The name of the embedded ZooKeeper server's data directory, which may be inside a Kafka log
   * directory. The name does not have the topic-partition form, so it is not mistaken for a
   * partition directory.
   */
  public static final String ENSEMBLE_DIR = "castellan-metadata";

  private static final String ZOOKEEPER_MODE_VERSION = "0";
  private static final String MIGRATING_VERSION = "migrating";
  private static final String METADATA_LOG = "__cluster_metadata-0";
  private static final String PARTITION = "(?!" + METADATA_LOG + "$)\\S+-\\d+";

  /** Directory ids below this one have a meaning of their own, such as lost or unassigned. */
  private static final int FIRST_DIRECTORY_ID = 100;

  /**
   * Reads the node's log and metadata directories, and checks that each is new or belongs to this
   * node.
   *
   * @throws ConfigException naming the directory that cannot be used
   */
  public static KraftDataDirectoryContents inspect(KraftProperties node) {
    Map<Path, KraftMetaProperties> contents = new LinkedHashMap<>();
    for (Path directory : node.directories()) {
      try {
        contents.put(directory, KraftMetaProperties.read(directory));
      } catch (IOException e) {
        // Only an unreadable metadata directory is fatal. The broker takes any other unreadable log
        // directory offline and keeps running.
        if (directory.equals(node.metadataDir())) {
          throw unreadable(directory, e);
        }
      }
    }
    KraftDataDirectoryContents directories =
        new KraftDataDirectoryContents(node.metadataDir(), Collections.unmodifiableMap(contents));
    contents.forEach((directory, meta) -> directories.checkOwner(directory, meta, node.nodeId()));
    var _ = directories.directoryIds();
    return directories;
  }

  /**
   * Fails the startup of a ZooKeeper-mode broker if one of its log directories was written by a
   * node with a KRaft-style config.
   *
   * @throws ConfigException naming the directory
   */
  public static void rejectInZooKeeperMode(List<Path> logDirs) {
    for (Path directory : logDirs) {
      KraftMetaProperties meta;
      try {
        meta = KraftMetaProperties.read(directory);
      } catch (IOException e) {
        // Skip the unreadable directory. The broker reports the error when it opens it.
        continue;
      }
      if (meta.version().equals(MIGRATING_VERSION)) {
        throw interruptedMigration(directory);
      } else if (!meta.exists() && hasRecords(directory.resolve(METADATA_LOG))) {
        throw unidentifiedLog(directory);
      } else if (meta.version().equals(KraftMetaProperties.RAFT_VERSION)) {
        throw new ConfigException(
            directory.resolve(KraftMetaProperties.FILE)
                + " belongs to a node in KRaft mode, whose metadata is in the controllers and not at zookeeper.connect. Set process.roles, node.id and the controller keys, or set log.dirs to an empty directory");
      } else if (meta.version().equals(KraftMetaProperties.VERSION)) {
        throw new ConfigException(
            directory
                + " belongs to a node with a KRaft-style config, whose metadata is in the"
                + " controllers and not at zookeeper.connect. Restore process.roles and the"
                + " controller keys, or set log.dirs to an empty directory");
      }
    }
  }

  private void checkOwner(Path directory, KraftMetaProperties meta, int nodeId) {
    Path file = directory.resolve(KraftMetaProperties.FILE);
    if (!meta.exists()) {
      if (hasRecords(directory.resolve(METADATA_LOG))) {
        throw unidentifiedLog(directory);
      }
      if ((isRaft() || (metadataId() == null && !hasEnsembleData()))
          && hasEntry(directory, PARTITION)) {
        throw new ConfigException(
            directory
                + " has partitions but no meta.properties, so the cluster that holds their metadata"
                + " is unknown. Restore the file. If you have moved the partitions there, copy it from the directory that they were in, without the line directory.id");
      }
      return;
    }
    checkVersion(directory, meta);
    if (!Integer.toString(nodeId).equals(meta.nodeId())) {
      throw new ConfigException(
          "node.id is %d, but %s belongs to node %s. Set node.id=%s, or use an empty directory"
              .formatted(nodeId, file, meta.nodeId(), meta.nodeId()));
    }
    if (!Objects.equals(meta.clusterId(), clusterId())
        || (meta.metadataId() != null && !meta.metadataId().equals(metadataId()))) {
      throw new ConfigException(
          "%s belongs to another cluster (id %s) than this node's other directories (id %s). Mount the right disk, or take its directory out of log.dirs"
              .formatted(file, meta.clusterId(), clusterId()));
    }
  }

  private void checkVersion(Path directory, KraftMetaProperties meta) {
    Path file = directory.resolve(KraftMetaProperties.FILE);
    boolean hasLog = Files.exists(directory.resolve(METADATA_LOG));
    switch (versionOf(meta)) {
      case KraftMetaProperties.RAFT_VERSION -> {
        if (meta.nodeId() == null || meta.clusterId() == null) {
          throw new ConfigException(
              file
                  + " is damaged: it lacks node.id or cluster.id. Restore the file, or use an empty directory");
        }
        if (hasLog && !directory.equals(metadataDir) && hasMetadataLog()) {
          Path second = directory.resolve(METADATA_LOG);
          throw new ConfigException(
              "Both %s and %s have a metadata log, as after a start with other log.dirs. If the config is now right, then while the other controllers have a leader, move %s to %s.%s-stray"
                  .formatted(
                      metadataDir,
                      directory,
                      second,
                      second,
                      UUID.randomUUID().toString().replace("-", "")));
        }
        if (hasLog && !directory.equals(metadataDir)) {
          throw new ConfigException(
              "%s has the metadata log, but the config expects it in %s. Set metadata.log.dir=%s, or restore the order of log.dirs"
                  .formatted(directory, metadataDir, directory));
        }
      }
      case KraftMetaProperties.VERSION -> {
        if (isRaft() || hasLog) {
          throw new ConfigException(
              file
                  + " belongs to the embedded ZooKeeper ensemble, but this node also has KRaft files. If castellan migrate --to kraft was interrupted, run it again. Otherwise check log.dirs");
        }
      }
      case ZOOKEEPER_MODE_VERSION -> {
        // A broker on the embedded ensemble also writes version 0, to a new log directory that
        // becomes usable only after startup.
        if (metadataId() == null || !Objects.equals(meta.clusterId(), clusterId())) {
          throw new ConfigException(
              file
                  + " belongs to a broker in ZooKeeper mode, and a KRaft-style config would start without its topics and ACLs. Convert the stopped cluster with castellan migrate --to kraft, or remove process.roles and set zookeeper.connect. If Apache Kafka has finished migrating the cluster, set version=1 in the file, and rename broker.id to node.id");
        }
      }
      case MIGRATING_VERSION -> throw interruptedMigration(directory);
      default ->
          throw new ConfigException(
              file
                  + " is damaged or has the unknown version \""
                  + meta.version()
                  + "\". Restore the file, or use an empty directory");
    }
  }

  private static ConfigException unidentifiedLog(Path directory) {
    return new ConfigException(
        directory
            + " has a KRaft metadata log but no meta.properties, so its node and cluster are unknown. Restore the file, or use an empty directory");
  }

  private static ConfigException interruptedMigration(Path directory) {
    return new ConfigException(
        directory.resolve(KraftMetaProperties.FILE)
            + " shows that castellan migrate was interrupted. Run the same command again");
  }

  /** Returns whether a directory is formatted for KRaft. */
  public boolean isRaft() {
    return hasVersion(KraftMetaProperties.RAFT_VERSION);
  }

  /** Returns whether the directories are formatted for the embedded ensemble, or hold its data. */
  public boolean isEnsemble() {
    return !isRaft() && (hasVersion(KraftMetaProperties.VERSION) || hasEnsembleData());
  }

  private boolean hasVersion(String version) {
    return contents.values().stream().anyMatch(meta -> versionOf(meta).equals(version));
  }

  /**
   * A broker that Apache Kafka has migrated to KRaft (KIP-866) keeps ZooKeeper mode's file. Its
   * copy of the metadata log tells it apart.
   */
  private String versionOf(KraftMetaProperties meta) {
    return meta.version().equals(ZOOKEEPER_MODE_VERSION)
            && contents.keySet().stream()
                .anyMatch(directory -> hasEntry(directory.resolve(METADATA_LOG), "\\d+\\.log"))
        ? KraftMetaProperties.RAFT_VERSION
        : meta.version();
  }

  /** Returns the directory of the KRaft metadata log and its snapshots. */
  public Path metadataLog() {
    return metadataDir.resolve(METADATA_LOG);
  }

  /** Returns whether there is a KRaft metadata log with more than what formatting writes. */
  public boolean hasMetadataLog() {
    return hasRecords(metadataLog());
  }

  private static boolean hasRecords(Path metadataLog) {
    return hasEntry(metadataLog, "\\d+\\.log|(?!0+-)\\d+-\\d+\\.checkpoint");
  }

  /** Returns whether a directory holds the log of a topic's partition. */
  public boolean hasPartitions() {
    return contents.keySet().stream()
        .anyMatch(directory -> Files.isReadable(directory) && hasEntry(directory, PARTITION));
  }

  /**
   * Returns whether a broker has loaded its logs from a directory, which it does only in a cluster
   * that exists.
   */
  public static boolean wasUsed(Path directory) {
    return Files.isReadable(directory)
        && hasEntry(directory, PARTITION + "|replication-offset-checkpoint");
  }

  /**
   * Returns the id of each KRaft directory that has one.
   *
   * @throws ConfigException if an id is malformed, reserved or used twice
   */
  public Map<Path, Uuid> directoryIds() {
    Map<Path, Uuid> ids = new LinkedHashMap<>();
    contents.forEach((directory, meta) -> {
      Uuid id = isRaft() ? directoryId(directory, meta) : null;
      if (id != null) {
        if (ids.containsValue(id)) {
          throw new ConfigException(
              directory.resolve(KraftMetaProperties.FILE)
                  + " has the same directory.id as another of this node's directories. If it is a copy, remove that line, and the next start adds a new id");
        }
        ids.put(directory, id);
      }
    });
    return Collections.unmodifiableMap(ids);
  }

  private static @Nullable Uuid directoryId(Path directory, KraftMetaProperties meta) {
    try {
      Uuid id = meta.directoryId();
      if (id != null
          && id.mostSignificantBits() == 0
          && Long.compareUnsigned(id.leastSignificantBits(), FIRST_DIRECTORY_ID) < 0) {
        throw new IllegalArgumentException("reserved");
      }
      return id;
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          directory.resolve(KraftMetaProperties.FILE)
              + " is damaged: its directory.id is malformed or reserved. Restore the file, or use an empty directory");
    }
  }

  /** Returns the first {@code meta.properties} that exists. */
  Path firstFile() {
    return contents.entrySet().stream()
        .filter(entry -> entry.getValue().exists())
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(metadataDir)
        .resolve(KraftMetaProperties.FILE);
  }

  /** Returns the {@code dataDir} of the embedded ZooKeeper member. */
  public Path ensembleDir() {
    return metadataDir.resolve(ENSEMBLE_DIR);
  }

  /** Returns whether the embedded ZooKeeper member has a snapshot or a transaction log. */
  public boolean hasEnsembleData() {
    return hasEntry(ensembleDir().resolve("version-2"), "(snapshot|log)\\..*");
  }

  /** Returns the stored cluster id, or null if the directories are new. */
  public @Nullable String clusterId() {
    return first(KraftMetaProperties::clusterId);
  }

  /**
   * Returns the random id that was generated with the cluster's metadata ({@link
   * KraftMetaProperties#metadataId}), or null if no meta.properties has one.
   */
  public @Nullable String metadataId() {
    return first(KraftMetaProperties::metadataId);
  }

  /** Returns the quorum voters recorded in meta.properties, or an empty list if there are none. */
  public List<QuorumVoter> voters() {
    List<QuorumVoter> voters = first(meta -> meta.voters().isEmpty() ? null : meta.voters());
    return voters == null ? List.of() : voters;
  }

  private <T> @Nullable T first(Function<KraftMetaProperties, @Nullable T> property) {
    String version = isRaft() ? KraftMetaProperties.RAFT_VERSION : KraftMetaProperties.VERSION;
    for (KraftMetaProperties meta : contents.values()) {
      T value = versionOf(meta).equals(version) ? property.apply(meta) : null;
      if (value != null) {
        return value;
      }
    }
    return null;
  }

  private static boolean hasEntry(Path directory, String namePattern) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.anyMatch(entry -> entry.getFileName().toString().matches(namePattern));
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException | UncheckedIOException e) {
      throw unreadable(directory, e);
    }
  }

  private static ConfigException unreadable(Path directory, Exception cause) {
    return new ConfigException(
        "Cannot read "
            + directory
            + " ("
            + cause
            + "). Check that it is a directory that this user may read and write");
  }
}
