package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.kafka.log.dir.StrayLog;
import io.castellan.server.kafka.metadata.AssignedReplica;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps the logs of other topics from being served. They are renamed and never deleted, because the
 * metadata that lacks them may be a backup. Its methods run on the partition's storage lane.
 */
public final class StrayLogs {
  private static final Logger log = LoggerFactory.getLogger(StrayLogs.class);

  private final int brokerId;
  private final LogManager logManager;
  private final HostedPartitionRegistry registry;
  private final Consumer<TopicPartition> onRenamed;
  private volatile Predicate<LeaderAndIsrPartitionState> mayAdopt = state -> true;

  StrayLogs(
      int brokerId,
      LogManager logManager,
      HostedPartitionRegistry registry,
      Consumer<TopicPartition> onRenamed) {
    this.brokerId = brokerId;
    this.logManager = logManager;
    this.registry = registry;
    this.onRenamed = onRenamed;
  }

  /**
   * Brings back the stray logs that the metadata gives to this broker again. Called before the logs
   * are loaded.
   */
  public static void restore(
      List<StrayLog> strays,
      Map<TopicPartition, AssignedReplica> assigned,
      LogDirectories directories) {
    Map<Uuid, List<StrayLog>> byTopic =
        strays.stream().collect(Collectors.groupingBy(StrayLog::topicId));
    assigned.forEach((partition, replica) -> {
      List<StrayLog> own =
          byTopic.getOrDefault(replica.topicId(), List.of()).stream()
              .filter(stray -> stray.partition() == partition.partition())
              .toList();
      // An old stray log must not stand in for a newer log whose disk is missing.
      if (own.size() == 1 && !directories.isLost(partition) && directories.offline().isEmpty()) {
        restore(own.get(0), partition, directories);
      }
    });
  }

  private static void restore(
      StrayLog stray, TopicPartition partition, LogDirectories directories) {
    LogDirectory occupied = directories.directoryOf(partition);
    if (occupied != null) {
      Uuid topicId = PartitionMetadataFile.readIfValid(occupied.directoryOf(partition));
      if (stray.topicId().equals(topicId)) {
        return;
      }
      log.warn(
          "Renamed the log of another topic with the same name directory={}",
          occupied.renameUnopenedToStray(partition));
      // After a crash, the other topic's log start offset would delete this log's records.
      occupied.checkpoints().writeLoaded();
    }
    DurableFileOps.rename(stray.path(), stray.directory().directoryOf(partition));
    directories.assign(partition, stray.directory());
    log.info(
        "Restored a stray log, because the metadata has its topic again partition={} directory={}",
        partition,
        stray.path());
  }

  /**
   * Sets the test of whether a log that has records but no topic id belongs to an existing
   * partition. Thread-safe.
   */
  public void adoptOnly(Predicate<LeaderAndIsrPartitionState> test) {
    mayAdopt = test;
  }

  /** Returns whether a log belongs to the partition, and gives it the topic id if it has none. */
  boolean claim(StorageLane.HostedPartition hosted, LeaderAndIsrPartitionState state) {
    return logManager.checkOrAssignTopicId(
        hosted,
        state.topicId(),
        registry.find(state.topicPartition()) != null || (!state.isNew() && mayAdopt.test(state)));
  }

  /**
   * Renames a log that was not claimed, unless this broker would then lead an existing partition
   * with an empty log. The log may still hold the topic's records: its id may be lost, or the one
   * in ZooKeeper wrong (KAFKA-14190).
   *
   * @return false if the log is not renamed and the partition cannot be served
   */
  boolean makeWay(
      StorageLane owner, StorageLane.HostedPartition hosted, LeaderAndIsrPartitionState state) {
    Partition partition = hosted.partition();
    TopicPartition id = partition.topicPartition();
    if (registry.find(id) != null || !(state.isNew() || state.followsAnother(brokerId))) {
      owner
          .logger()
          .log(
              log,
              Level.ERROR,
              "Partition is offline because the topic ID in its log differs from the controller's, or is missing. Start the other replicas. If none takes over, stop the broker. To keep the records, write the lines \"version: 0\" and \"topic_id: \" with the topicId below to partition.metadata in the directory. If they are a deleted topic's, move the directory away",
              id,
              "directory={} logTopicId={} topicId={}",
              partition.log().directory(),
              partition.topicId(),
              state.topicId());
      return false;
    }
    owner
        .logger()
        .log(
            log,
            Level.WARN,
            "Renamed the log of an earlier topic with the same name, or of an unknown one, to a stray directory. If the metadata has been lost, restore it, and the log comes back. Delete the directory only if its records are not needed",
            id,
            "directory={} logTopicId={} topicId={}",
            rename(owner, hosted),
            partition.topicId(),
            state.topicId());
    return true;
  }

  /**
   * Renames a log unless it may be that of the assigned topic, and returns whether it did.
   *
   * @param assignedId null if this broker has no replica of the partition
   * @param hadLog whether this broker has been in sync for the assigned topic. Records under
   *     another id may then be that topic's, so {@link #makeWay} decides on them
   */
  boolean renameUnlessAssigned(
      StorageLane owner, TopicPartition id, @Nullable Uuid assignedId, boolean hadLog) {
    LogDirectories directories = logManager.directories();
    StorageLane.HostedPartition hosted = owner.get(id);
    LogDirectory directory = directories.directoryOf(id);
    if (directory == null || directories.isOffline(directory)) {
      return false;
    }
    try {
      if (assignedId != null
          && (hosted == null
              || logManager.checkOrAssignTopicId(hosted, assignedId, false)
              || hosted.partition().topicId() == null
              || (hadLog && !LostLogGuard.isEmpty(hosted.partition().log())))) {
        return false;
      }
      Path stray = hosted == null ? directory.renameUnopenedToStray(id) : rename(owner, hosted);
      directories.unassign(id);
      owner
          .logger()
          .log(
              log,
              Level.WARN,
              "Renamed the log of a replica that was deleted or moved while this broker was down, or that the controllers have lost. It comes back with their metadata. Delete the directory only if its records are not needed",
              id,
              "directory={}",
              stray);
      return true;
    } catch (StorageException e) {
      logManager.onWriteFailure(directory, e);
      return false;
    }
  }

  private Path rename(StorageLane owner, StorageLane.HostedPartition hosted) {
    Partition partition = hosted.partition();
    partition.closeRemote(false);
    partition.topicIdState().cancelPendingWrite();
    Path strayDirectory = hosted.directory().renameToStray(partition.log());
    onRenamed.accept(partition.topicPartition());
    owner.remove(partition.topicPartition());
    logManager.deleteFutureLog(owner, partition.topicPartition());
    logManager.refreshCheckpoints(hosted.directory());
    return strayDirectory;
  }
}
