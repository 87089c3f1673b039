package io.castellan.server.config.kraft;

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
  private static final String ENSEMBLE_DIR = "castellan-metadata";

  private static final String ZOOKEEPER_MODE_VERSION = "0";
  private static final String APACHE_KRAFT_VERSION = "1";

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
        KraftMetaProperties meta = KraftMetaProperties.read(directory);
        rejectIfApacheKraft(directory, meta);
        contents.put(directory, meta);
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
      if (meta.version().equals(APACHE_KRAFT_VERSION)) {
        rejectIfApacheKraft(directory, meta);
      } else if (meta.version().equals(KraftMetaProperties.VERSION)) {
        throw new ConfigException(
            directory
                + " belongs to a node with a KRaft-style config, whose metadata is in the"
                + " controllers and not at zookeeper.connect. Restore process.roles and the"
                + " controller keys, or set log.dirs to an empty directory");
      }
    }
  }

  private static void rejectIfApacheKraft(Path directory, KraftMetaProperties meta) {
    Path metadataLog = directory.resolve("__cluster_metadata-0");
    if (!meta.version().equals(APACHE_KRAFT_VERSION)
        && !Files.exists(metadataLog)
        && !Files.exists(directory.resolve("bootstrap.checkpoint"))) {
      return;
    }
    // Check whether Apache Kafka has run on this directory or has only formatted it. A run always
    // leaves a metadata log segment or an offset checkpoint file.
    boolean used = hasEntry(metadataLog, ".*\\.log") || hasEntry(directory, ".*-offset-checkpoint");
    throw new ConfigException(
        directory
            + (used
                ? " was written by Apache Kafka in KRaft mode. Castellan cannot read the KRaft"
                    + " metadata log, and has left the directory untouched. Use an empty directory,"
                    + " and copy the topics from the old cluster with MirrorMaker 2"
                : " was formatted by Apache Kafka's kafka-storage.sh, whose files Castellan cannot"
                    + " read, and has been left untouched. Use an empty directory, and format it"
                    + " with Castellan's kafka-storage.sh or not at all"));
  }

  private void checkOwner(Path directory, KraftMetaProperties meta, int nodeId) {
    Path file = directory.resolve(KraftMetaProperties.FILE);
    if (!meta.exists()) {
      if (metadataId() == null && !hasEnsembleData() && hasEntry(directory, "\\S+-\\d+")) {
        throw new ConfigException(
            directory
                + " has partitions but no meta.properties, so the cluster that holds their metadata"
                + " is unknown. Restore the file, or use an empty directory");
      }
      return;
    }
    if (meta.version().equals(ZOOKEEPER_MODE_VERSION)) {
      // Version 0 of meta.properties normally means that the directory belongs to a broker in
      // ZooKeeper mode. But a broker with a KRaft-style config also writes version 0, to a new log
      // directory that becomes usable only after startup.
      if (metadataId() == null || !Objects.equals(meta.clusterId(), clusterId())) {
        throw new ConfigException(
            directory
                + " belongs to a broker in ZooKeeper mode, and a KRaft-style config would start"
                + " without its topics and ACLs. Remove process.roles and set zookeeper.connect, or"
                + " use an empty directory");
      }
    } else if (!meta.version().equals(KraftMetaProperties.VERSION)) {
      throw new ConfigException(
          file
              + " is damaged or has the unknown version \""
              + meta.version()
              + "\". Restore the file, or use an empty directory");
    }
    if (!Integer.toString(nodeId).equals(meta.nodeId())) {
      throw new ConfigException(
          "node.id is %d, but %s belongs to node %s. Set node.id=%s, or use an empty directory"
              .formatted(nodeId, directory, meta.nodeId(), meta.nodeId()));
    }
    if (!Objects.equals(meta.clusterId(), clusterId())
        || (meta.metadataId() != null && !meta.metadataId().equals(metadataId()))) {
      throw new ConfigException(
          "%s belongs to another cluster (id %s) than this node's other directories (id %s). Remove it from log.dirs, or empty it"
              .formatted(directory, meta.clusterId(), clusterId()));
    }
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
    for (KraftMetaProperties meta : contents.values()) {
      T value = meta.version().equals(KraftMetaProperties.VERSION) ? property.apply(meta) : null;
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
