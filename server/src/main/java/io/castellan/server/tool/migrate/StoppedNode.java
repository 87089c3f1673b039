package io.castellan.server.tool.migrate;

import io.castellan.server.config.kraft.KraftDataDirectoryContents;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.zk.store.ZkDataDirLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node of the cluster on this machine, before, during or after its conversion.
 *
 * @param clusterId null if its directories were empty
 * @param directories the one for the metadata log first
 */
record StoppedNode(
    NodeConfig config, int id, @Nullable String clusterId, List<DataDirectory> directories) {
  /** Reads a node's directories, and locks them until the resources are closed. */
  static StoppedNode open(NodeConfig config, Closer resources) throws IOException {
    List<DataDirectory> directories = new ArrayList<>();
    String id =
        config.settings().getInt("node.id") < 0
            ? null
            : Integer.toString(config.settings().getInt("node.id"));
    String clusterId = null;
    for (Path path : config.directories()) {
      DataDirectory directory = DataDirectory.open(path, resources);
      directories.add(directory);
      id = agree(path, "node", id, directory.original().nodeId());
      clusterId = agree(path, "cluster", clusterId, directory.original().clusterId());
    }
    if (id == null
        || (config.kraft() == null && directories.stream().noneMatch(d -> d.original().exists()))) {
      throw new MigrationException(
          "No broker has run on %s. Check log.dirs in %s", config.directories(), config);
    }
    return new StoppedNode(config, Integer.parseInt(id), clusterId, directories);
  }

  private static @Nullable String agree(
      Path path, String kind, @Nullable String known, @Nullable String stored) {
    if (known != null && stored != null && !known.equals(stored)) {
      throw new MigrationException(
          "%s belongs to %s %s, and not to %s. Check log.dirs", path, kind, stored, known);
    }
    return known == null ? stored : known;
  }

  Path metadataDir() {
    return directories.get(0).path();
  }

  Path metadataLog() {
    return metadataDir().resolve(SnapshotFile.DIRECTORY);
  }

  /** Returns where the embedded ensemble member of a castellan-1 controller has its data. */
  Path ensembleDir() {
    return metadataDir().resolve(KraftDataDirectoryContents.ENSEMBLE_DIR);
  }

  /**
   * Returns where that data is kept after the conversion. Apache Kafka does not start if a log
   * directory has a subdirectory that is not a partition, but ignores one inside a partition.
   */
  Path keptEnsembleDir() {
    return metadataLog().resolve(KraftDataDirectoryContents.ENSEMBLE_DIR);
  }

  /** Returns the data of the embedded ensemble member wherever it is now, or null. */
  @Nullable Path findEnsemble() {
    return Stream.of(ensembleDir(), keptEnsembleDir())
        .filter(path -> Files.isDirectory(ZkDataDirLayout.of(path, path).snapshotDirectory()))
        .findFirst()
        .orElse(null);
  }

  /** Reads the znodes of a castellan-1 controller. Returns null for any other node. */
  @Nullable StoredZnodes readEnsemble() {
    Path data = findEnsemble();
    return data == null ? null : StoredZnodes.load(data, data, false, "");
  }

  /** Returns whether the node has been part of a running KRaft cluster. */
  boolean hasRunInKraft() throws IOException {
    for (Path file : DataDirectory.list(metadataLog())) {
      if (file.toString().endsWith(".log") && Files.size(file) > 0) {
        return true;
      }
    }
    return false;
  }

  /** Returns the live and future logs, with their partitions. */
  Map<Path, TopicPartition> logs() throws IOException {
    Map<Path, TopicPartition> logs = new TreeMap<>();
    for (DataDirectory directory : directories) {
      directory
          .subdirectories()
          .forEach((path, name) -> {
            if (name.topicPartition() != null) {
              logs.put(path, name.topicPartition());
            }
          });
    }
    return logs;
  }

  /** Deletes the files of the metadata log, and leaves the kept ensemble data. */
  void clearMetadataLog() throws IOException {
    for (Path file : DataDirectory.list(metadataLog())) {
      if (!Files.isDirectory(file)) {
        DurableFileOps.delete(file);
      }
    }
  }
}
