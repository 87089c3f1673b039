package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorShard;
import io.castellan.server.kafka.share.coordinator.SharePartitionStateSummary;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.partition.SharePartitionStateUpdate;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Access to the share coordinators, local or remote. Thread-safe; each callback runs once, on any
 * thread. See {@link ShareCoordinatorShard} for the results. Any call may also fail with the
 * retriable errors {@code NOT_COORDINATOR}, {@code COORDINATOR_NOT_AVAILABLE} or {@code
 * COORDINATOR_LOAD_IN_PROGRESS}, or with {@code INVALID_REPLICATION_FACTOR} if the cluster has too
 * few brokers to create the state topic.
 */
public interface ShareStatePersister {
  /** Returns whether the error means that the coordinator cannot be reached at the moment. */
  static boolean isUnavailable(ErrorCode error) {
    return error == ErrorCode.NOT_COORDINATOR
        || error == ErrorCode.COORDINATOR_NOT_AVAILABLE
        || error == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  }

  /** Reads a share partition's state; see {@link ShareCoordinatorShard#read}. */
  void read(
      SharePartitionKey key,
      int leaderEpoch,
      BiConsumer<ErrorCode, @Nullable PersistedSharePartitionState> callback);

  /** Writes state changes; see {@link ShareCoordinatorShard#write}. */
  void write(SharePartitionStateUpdate update, Consumer<ErrorCode> callback);

  /** Initializes a share partition; see {@link ShareCoordinatorShard#initialize}. */
  void initialize(
      SharePartitionKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> callback);

  /** Deletes a share partition's state; see {@link ShareCoordinatorShard#delete}. */
  void delete(SharePartitionKey key, Consumer<ErrorCode> callback);

  /**
   * Reads a share partition's state without its per-record states; see {@link
   * ShareCoordinatorShard#summary}.
   */
  void summary(SharePartitionKey key, BiConsumer<ErrorCode, SharePartitionStateSummary> callback);
}
