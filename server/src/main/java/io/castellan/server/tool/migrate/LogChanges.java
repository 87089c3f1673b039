package io.castellan.server.tool.migrate;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.PartitionRecord;
import io.castellan.server.config.LogSettings;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.dir.PartitionDirectoryName;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.server.tool.storagetool.DerivedIds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * What must happen to a broker's logs before its first start in KRaft mode, where a log without the
 * right topic id is set aside as stray.
 *
 * @param topicIds the logs that lack their topic id, with that id
 * @param deleted the logs of topics that were marked for deletion
 * @param strays the logs that the metadata does not assign to this broker
 */
record LogChanges(Map<Path, Uuid> topicIds, Map<Path, TopicPartition> deleted, List<Path> strays) {
  /**
   * Compares the logs with the metadata.
   *
   * @throws MigrationException if starting with this metadata could lose records
   */
  static LogChanges of(StoppedNode node, ClusterExport export) throws IOException {
    LogChanges changes = new LogChanges(new TreeMap<>(), new TreeMap<>(), new ArrayList<>());
    Map<TopicPartition, PartitionRecord> assigned = export.partitions();
    assigned.values().removeIf(partition -> !partition.replicas().contains(node.id()));
    Map<Path, TopicPartition> logs = node.logs();
    logs.forEach((log, partition) -> {
      PartitionRecord state = assigned.get(partition);
      if (export.deletedTopics().contains(partition.topic())) {
        changes.deleted.put(log, partition);
      } else if (state == null) {
        changes.strays.add(log);
      } else {
        checkEpoch(log, state);
        if (needsTopicId(
            log, state.topicId(), DerivedIds.topic(export.clusterId(), partition.topic()))) {
          changes.topicIds.put(log, state.topicId());
        }
      }
    });
    boolean lacksLogs = !Set.copyOf(logs.values()).containsAll(assigned.keySet());
    List<Path> logDirs =
        LogSettings.dirs(node.config().settings()).stream()
            .map(dir -> dir.toAbsolutePath().normalize())
            .toList();
    for (DataDirectory directory : node.directories()) {
      if (lacksLogs && !directory.original().exists() && logDirs.contains(directory.path())) {
        throw new MigrationException(
            "Broker %d lacks some of its logs, and has never run on %s. Mount that disk. If it is new, start the cluster as it was and stop it cleanly",
            node.id(), directory.path());
      }
    }
    Set<TopicPartition> complete = new HashSet<>();
    for (DataDirectory directory : node.directories()) {
      logs.forEach((log, partition) -> {
        if (!directory.mayHaveLostRecords() && directory.path().equals(log.getParent())) {
          complete.add(partition);
        }
      });
    }
    assigned.forEach((partition, state) -> {
      if (state.replicas().size() > 1
          && state.isr().equals(List.of(node.id()))
          && !complete.contains(partition)) {
        throw new MigrationException(
            "Broker %d would lead %s, but its log is missing or may have lost records in a crash of the machine, so the other replicas would be truncated. Check log.dirs, or start the cluster as it was and stop it cleanly",
            node.id(), partition);
      }
    });
    return changes;
  }

  private static void checkEpoch(Path log, PartitionRecord state) {
    int epoch = LeaderEpochFileCache.latestEpoch(log);
    if (epoch > state.leaderEpoch()) {
      throw new MigrationException(
          "%s has leader epoch %d, but the metadata has only %d, so the cluster has run since. Export the current metadata, and import it on every node",
          log, epoch, state.leaderEpoch());
    }
  }

  private static boolean needsTopicId(Path log, Uuid id, Uuid derivedId) {
    Uuid stored = PartitionMetadataFile.read(log);
    // While ZooKeeper has no id for a topic, brokers use its logs whatever their ids are.
    if (stored != null && !stored.equals(id) && !id.equals(derivedId)) {
      throw new MigrationException(
          "%s has the topic id %s, but the metadata has %s. If the log is left from a deleted topic, move it out of the log directory. Otherwise delete its %s",
          log, stored, id, PartitionMetadataFile.FILE);
    }
    return !id.equals(stored);
  }

  List<MigrationStep> steps() {
    List<MigrationStep> steps = new ArrayList<>();
    if (!topicIds.isEmpty()) {
      steps.add(
          new MigrationStep(
              "Write the topic id into " + NumberAndTimeFormatter.count(topicIds.size(), "log"),
              () -> topicIds.forEach(PartitionMetadataFile::write)));
    }
    if (!deleted.isEmpty()) {
      steps.add(
          new MigrationStep(
              "Mark "
                  + NumberAndTimeFormatter.count(deleted.size(), "log")
                  + " of deleted topics for deletion",
              () ->
                  deleted.forEach((log, partition) ->
                      DurableFileOps.rename(
                          log,
                          log.resolveSibling(
                              PartitionDirectoryName.deleting(partition, UUID.randomUUID()))))));
    }
    return steps;
  }
}
