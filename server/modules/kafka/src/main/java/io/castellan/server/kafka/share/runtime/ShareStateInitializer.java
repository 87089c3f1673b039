package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.share.ShareGroupStateClient;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Initializes and deletes share partition state on behalf of share groups. Thread-safe. */
public final class ShareStateInitializer implements ShareGroupStateClient {
  private static final Logger log = LoggerFactory.getLogger(ShareStateInitializer.class);

  private final ShareStatePersister persister;
  private final GroupEpochLookup epochs;
  private final BiConsumer<String, Set<TopicIdPartition>> onInitialized;
  private final BiConsumer<String, Set<TopicIdPartition>> onDeleted;

  /** Looks up the current epoch of a share group. */
  public interface GroupEpochLookup {
    /**
     * Looks up a group's current epoch.
     *
     * @param callback called on any thread; never called if this broker does not coordinate the
     *     group
     */
    void getEpoch(String groupId, IntConsumer callback);
  }

  /**
   * Creates the component that initializes and deletes share partition state.
   *
   * @param epochs looks up the epochs of the groups that this broker coordinates
   * @param onInitialized receives the initialized partitions of a group, on any thread
   * @param onDeleted receives the partitions whose state was deleted, on any thread
   */
  public ShareStateInitializer(
      ShareStatePersister persister,
      GroupEpochLookup epochs,
      BiConsumer<String, Set<TopicIdPartition>> onInitialized,
      BiConsumer<String, Set<TopicIdPartition>> onDeleted) {
    this.persister = persister;
    this.epochs = epochs;
    this.onInitialized = onInitialized;
    this.onDeleted = onDeleted;
  }

  @Override
  public void initialize(String groupId, int stateEpoch, Map<TopicIdPartition, Long> startOffsets) {
    runForEach(
        groupId,
        startOffsets.keySet(),
        (key, partition, callback) ->
            initialize(key, stateEpoch, startOffsets.getOrDefault(partition, -1L), callback),
        onInitialized);
  }

  /**
   * Initializes one share partition at the share coordinator.
   *
   * <p>If the share coordinator already has state with a higher state epoch, that epoch is compared
   * with the current group epoch. If the group epoch is at least as high, this group wrote the
   * state, and the state is kept. Otherwise the state belongs to an earlier group with the same id,
   * and is deleted before the partition is initialized. The state is left alone if another broker
   * now coordinates the group.
   */
  void initialize(
      SharePartitionKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> callback) {
    persister.initialize(
        key,
        stateEpoch,
        startOffset,
        error -> {
          if (error == ErrorCode.FENCED_STATE_EPOCH) {
            resolveEpochConflict(
                key, () -> deleteAndInitialize(key, stateEpoch, startOffset, callback), callback);
          } else {
            callback.accept(error);
          }
        });
  }

  private void resolveEpochConflict(
      SharePartitionKey key, Runnable onStaleState, Consumer<ErrorCode> callback) {
    persister.summary(
        key,
        (error, existing) -> {
          if (error != ErrorCode.NONE) {
            callback.accept(error);
            return;
          }
          epochs.getEpoch(
              key.groupId(),
              epoch -> {
                if (existing.stateEpoch() > epoch) {
                  onStaleState.run();
                } else {
                  callback.accept(ErrorCode.NONE);
                }
              });
        });
  }

  private void deleteAndInitialize(
      SharePartitionKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> callback) {
    persister.delete(
        key,
        error -> {
          if (error == ErrorCode.NONE) {
            persister.initialize(key, stateEpoch, startOffset, callback);
          } else {
            callback.accept(error);
          }
        });
  }

  @Override
  public void delete(String groupId, Set<TopicIdPartition> partitions) {
    runForEach(
        groupId,
        partitions,
        (key, partition, callback) -> persister.delete(key, callback),
        onDeleted);
  }

  private interface PartitionOperation {
    void run(SharePartitionKey key, TopicIdPartition partition, Consumer<ErrorCode> callback);
  }

  /**
   * Runs an asynchronous operation for each partition. When all operations have completed, calls
   * {@code whenDone} with the partitions for which the operation succeeded.
   */
  private static void runForEach(
      String groupId,
      Set<TopicIdPartition> partitions,
      PartitionOperation operation,
      BiConsumer<String, Set<TopicIdPartition>> whenDone) {
    Set<TopicIdPartition> succeeded = ConcurrentHashMap.newKeySet();
    if (partitions.isEmpty()) {
      whenDone.accept(groupId, succeeded);
    }
    AtomicInteger remaining = new AtomicInteger(partitions.size());
    for (TopicIdPartition partition : partitions) {
      SharePartitionKey key =
          new SharePartitionKey(groupId, partition.topicId(), partition.partition());
      operation.run(
          key,
          partition,
          error -> {
            if (error == ErrorCode.NONE) {
              succeeded.add(partition);
            } else {
              log.debug(
                  "Failed to initialize or delete share partition state key={} error={}",
                  key,
                  error);
            }
            if (remaining.decrementAndGet() == 0) {
              whenDone.accept(groupId, succeeded);
            }
          });
    }
  }
}
