package io.castellan.server.kafka.partition;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.ReplicaDataLossMarkerFile;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.metadata.AssignedReplica;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an empty log from taking the place of one that this broker should have. As leader it would
 * truncate the followers, number offsets again, and take writes that vanish when the disk is
 * mounted. Thread-safe.
 *
 * <p>If a log directory was offline at startup, no log is created, as in Apache Kafka. Otherwise
 * the rule applies to the lost logs of a {@link DirectoryState}, which may only follow. The isNew
 * flag of LeaderAndIsr alone cannot tell new partitions from lost ones, because it may be unset
 * after a controller failover.
 */
final class LostLogGuard {
  private static final Logger log = LoggerFactory.getLogger(LostLogGuard.class);
  private static final long SYNC_INTERVAL_MS = 1000;

  private final LogDirectories directories;
  private final int brokerId;
  private final PartitionReplicationStats stats;

  /** The partitions that are listed, and have no other replica. */
  private final Set<TopicPartition> onlyCopies = ConcurrentHashMap.newKeySet();

  LostLogGuard(LogDirectories directories, int brokerId, PartitionReplicationStats stats) {
    this.directories = directories;
    this.brokerId = brokerId;
    this.stats = stats;
  }

  /** Forgets the logs that are back, and lists those whose segments have all been deleted. */
  void onLoaded(List<PartitionLogStartupLoader.LoadedLog> loaded) {
    Map<LogDirectory, Map<TopicPartition, Long>> emptied = new HashMap<>();
    for (PartitionLogStartupLoader.LoadedLog entry : loaded) {
      PartitionLog opened = entry.partitionLog();
      long highWatermark =
          Math.max(
              lastHighWatermark(opened.topicPartition()),
              mayLackUnflushed(entry) ? 0 : opened.checkpointedHighWatermark());
      if (isEmpty(opened) && highWatermark > opened.logEndOffset()) {
        emptied
            .computeIfAbsent(entry.directory(), key -> new HashMap<>())
            .put(opened.topicPartition(), highWatermark);
      } else if (!isEmpty(opened) || ReplicaDataLossMarkerFile.read(opened.directory()).isEmpty()) {
        release(opened.topicPartition());
      }
    }
    emptied.forEach((directory, logs) -> directory.state().addLost(logs));
  }

  /**
   * A volume that is detached, or restored from a snapshot, loses its unflushed pages as in a power
   * cut. That leaves an empty segment, whereas a deletion leaves none.
   */
  private static boolean mayLackUnflushed(PartitionLogStartupLoader.LoadedLog entry) {
    return entry.directory().hadHostCrash()
        || (!entry.directory().hadCleanShutdown()
            && Files.exists(entry.partitionLog().view().segments()[0].path()));
  }

  /** Notes the single replicas before any gets its role, since a new one may come first. */
  void onAssigned(Map<TopicPartition, AssignedReplica> assigned) {
    assigned.forEach((partition, replica) -> {
      if (replica.replicaCount() == 1 && directories.isLost(partition)) {
        onlyCopies.add(partition);
      }
    });
  }

  /**
   * Keeps a directory's file current for as long as it lists anything.
   *
   * @param onAccepted runs when the operator has accepted the loss
   */
  void watch(LogDirectory directory, Lane lane, Runnable onAccepted) {
    if (directory.state().isSettled()) {
      return;
    }
    lane.execute(() ->
        lane.schedule(
            SYNC_INTERVAL_MS,
            () -> {
              // A disk that is mounted over the directory has a state of its own.
              if (directories.isOffline(directory) || !directory.isInPlace()) {
                return;
              }
              directory.state().lostLogs().stream()
                  .filter(directories::isGivenUp)
                  .forEach(directory.state()::giveUp);
              directory.state().sync();
              if (directory.state().takeGivenUp()) {
                log.warn(
                    "The loss of logs was accepted, so their partitions start empty directory={}",
                    directory.path());
                onAccepted.run();
              }
              watch(directory, lane, onAccepted);
            }));
  }

  /**
   * Returns why a replica that has no records must not take its role, or an empty string.
   *
   * @param target where its log is or would be created
   */
  String refusal(LeaderAndIsrPartitionState state, LogDirectory target) {
    TopicPartition partition = state.topicPartition();
    boolean isMissing = directories.directoryOf(partition) == null;
    boolean isOnlyCopy = state.replicas().size() == 1;
    if (isMissing && !state.isNew() && !directories.offlineAtStartup().isEmpty()) {
      return "its log may be in a log directory that was offline at startup: "
          + directories.offlineAtStartup();
    }
    if (state.followsAnother(brokerId) || resumeOffset(state) > 0 || directories.acceptsLoss()) {
      return "";
    }
    if (state.isNew() || !directories.isLost(partition)) {
      return isMissing && isOnlyCopy && awaitsDisk(target)
          ? Fault.DISK_AWAITED.text(directories.acceptCommand())
          : "";
    }

    if (state.leader() == brokerId) {
      stats.onLossPrevented();
    }
    if (state.isWaitingForOtherIsrMember(brokerId)) {
      return "its log was lost with a disk and will be recreated once another replica is the leader";
    }
    return (isOnlyCopy ? Fault.ONLY_LOG_LOST : Fault.LOG_LOST).text(directories.acceptCommand());
  }

  /**
   * Returns where a single replica continues whose log has vanished from a disk that is present, or
   * 0. No disk can come back with it, but consumers still hold its offsets.
   */
  long resumeOffset(LeaderAndIsrPartitionState state) {
    // Without its definitions, the AMQP server would drop the messages of every queue.
    return state.isNew()
            || state.replicas().size() > 1
            || LogCluster.isPrivate(state.topicPartition().topic())
        ? 0
        : lastHighWatermark(state.topicPartition());
  }

  static boolean isEmpty(PartitionLog local) {
    return local.logEndOffset() == local.logStartOffset();
  }

  private long lastHighWatermark(TopicPartition partition) {
    long offset = 0;
    for (LogDirectory directory : directories.online()) {
      offset = Math.max(offset, Objects.requireNonNullElse(directory.state().lost(partition), 0L));
    }
    return offset;
  }

  /** Prepares a replica that was not refused for its role. Runs on its lane. */
  void onAdmitted(Partition partition, LeaderAndIsrPartitionState state, TopicConfig config) {
    long offset = resumeOffset(state);
    // A tiered log continues after its remote part, which a higher start offset would delete.
    if (offset > partition.log().logEndOffset()
        && isEmpty(partition.log())
        && !config.tiering().enabled()) {
      partition.topicIdState().awaitPersisted();
      partition.log().truncateFullyAndStartAt(offset, partition.lane().clock().wallClockMs());
    }
    TopicPartition name = state.topicPartition();
    if (state.followsAnother(brokerId)
        && state.isr().contains(brokerId)
        && !state.isNew()
        && directories.isLost(name)) {
      // An ISR whose members may all have lost records stays whole. This replica must leave it
      // before it copies anything, or it could be elected with a part of the log.
      partition.dataLossHandler().onRecordsLost(partition.log().logEndOffset());
    } else {
      release(name);
    }
  }

  /** Steers a new single replica away from the directories in which it would be refused. */
  void chooseDirectory(LeaderAndIsrPartitionState state) {
    if (!onlyCopies.isEmpty()
        && !onlyCopies.contains(state.topicPartition())
        && directories.directoryOf(state.topicPartition()) == null
        && state.replicas().size() == 1
        && directories.online().stream().anyMatch(this::awaitsDisk)) {
      directories.online().stream()
          .filter(directory -> !awaitsDisk(directory))
          .min(Comparator.comparing(directories::isCordoned))
          .ifPresent(
              directory -> directories.setPreferredDirectory(state.topicPartition(), directory));
    }
  }

  private boolean awaitsDisk(LogDirectory directory) {
    return onlyCopies.stream().anyMatch(directory.state()::isReplaced);
  }

  /** Forgets a replica that has a log again, or has been deleted. */
  void release(TopicPartition partition) {
    onlyCopies.remove(partition);
    directories.online().forEach(directory -> directory.state().removeLost(partition));
  }
}
