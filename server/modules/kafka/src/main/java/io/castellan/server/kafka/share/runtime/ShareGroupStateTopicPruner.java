package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard;
import io.castellan.server.kafka.share.coordinator.ShareGroupStateTopic;
import io.castellan.server.lane.Lane;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prunes the {@code __share_group_state} partitions. Once a partition's log has grown large, this
 * class writes a snapshot of every share partition and deletes all older records. Owned by its
 * lane.
 */
public final class ShareGroupStateTopicPruner {
  private static final Logger log = LoggerFactory.getLogger(ShareGroupStateTopicPruner.class);

  /**
   * The minimum number of records that a share state log must have to be pruned. A smaller log
   * loads quickly anyway, so writing the snapshots that pruning needs is not worthwhile.
   */
  private static final int MIN_RECORDS = 10_000;

  private static final int TIMEOUT_MS = 30_000;

  private final CoordinatorRuntime<ShareCoordinatorShard> runtime;
  private final HostedPartitionRegistry partitions;
  private final Lane lane;
  private final int intervalMs;

  /**
   * For each {@code __share_group_state} partition, the number of records that remained after it
   * was last pruned.
   */
  private final Map<Integer, Long> retainedRecords = new HashMap<>();

  /**
   * Creates a pruner.
   *
   * @param lane the lane that schedules the pruning
   * @param intervalMs {@code share.coordinator.state.topic.prune.interval.ms}
   */
  public ShareGroupStateTopicPruner(
      CoordinatorRuntime<ShareCoordinatorShard> runtime,
      HostedPartitionRegistry partitions,
      Lane lane,
      int intervalMs) {
    this.runtime = runtime;
    this.partitions = partitions;
    this.lane = lane;
    this.intervalMs = intervalMs;
  }

  /** Starts periodic pruning. Thread-safe. */
  public void start() {
    lane.execute(() -> lane.schedule(intervalMs, this::run));
  }

  private void run() {
    for (PartitionHandle partition : partitions.ofTopic(ShareGroupStateTopic.NAME)) {
      LogView view = partition.view();
      int partitionIndex = partition.topicPartition().partition();
      long records = view.logEndOffset() - view.logStartOffset();
      if (partition.role().isLeader()
          && records >= MIN_RECORDS + 2 * retainedRecords.getOrDefault(partitionIndex, 0L)) {
        prune(partition, partitionIndex, view.logEndOffset());
      }
    }
    lane.schedule(intervalMs, this::run);
  }

  /**
   * Writes a snapshot of every share partition to the share state log, and then deletes the older
   * records, which the snapshots make redundant.
   */
  private void prune(PartitionHandle partition, int partitionIndex, long until) {
    runtime.submit(
        partitionIndex,
        (shard, nowMs, out) ->
            shard.snapshotAll(
                error -> {
                  if (error == ErrorCode.NONE) {
                    delete(partition, partitionIndex, until);
                  }
                },
                nowMs,
                out),
        ignoredError -> {});
  }

  /**
   * Deletes the records below offset {@code until} from a {@code __share_group_state} partition.
   * Thread-safe.
   */
  void delete(PartitionHandle partition, int partitionIndex, long until) {
    // A power cut must not keep the deletion and lose the snapshots that allow it.
    partition.flush();
    partition.deleteRecords(
        until,
        TIMEOUT_MS,
        (error, logStartOffset) -> {
          if (error != ErrorCode.NONE) {
            log.warn(
                "Failed to delete obsolete records from __share_group_state partition={} error={}",
                partitionIndex,
                error);
            return;
          }
          log.info(
              "Deleted obsolete records from __share_group_state partition={} logStartOffset={}",
              partitionIndex,
              logStartOffset);
          long retained = partition.view().logEndOffset() - until;
          lane.execute(() -> retainedRecords.put(partitionIndex, retained));
        });
  }
}
