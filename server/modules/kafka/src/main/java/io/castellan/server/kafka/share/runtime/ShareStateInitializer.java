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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Initializes and deletes share partition state on behalf of share groups. Thread-safe. */
public final class ShareStateInitializer implements ShareGroupStateClient {
  private static final Logger log = LoggerFactory.getLogger(ShareStateInitializer.class);

  private final ShareStatePersister persister;
  private final BiConsumer<String, InitResult> onInitialized;
  private final BiConsumer<String, Set<TopicIdPartition>> onDeleted;

  /**
   * Creates the component that initializes and deletes share partition state.
   *
   * @param onInitialized receives the initialized partitions of a group, on any thread
   * @param onDeleted receives the partitions whose state was deleted, on any thread
   */
  public ShareStateInitializer(
      ShareStatePersister persister,
      BiConsumer<String, InitResult> onInitialized,
      BiConsumer<String, Set<TopicIdPartition>> onDeleted) {
    this.persister = persister;
    this.onInitialized = onInitialized;
    this.onDeleted = onDeleted;
  }

  @Override
  public void initialize(String groupId, int stateEpoch, Map<TopicIdPartition, Long> startOffsets) {
    AtomicInteger highestEpoch = new AtomicInteger(stateEpoch);
    runForEach(
        groupId,
        startOffsets.keySet(),
        (key, partition, callback) ->
            persister.initialize(
                key,
                stateEpoch,
                startOffsets.getOrDefault(partition, -1L),
                error -> {
                  if (error == ErrorCode.FENCED_STATE_EPOCH) {
                    readEpoch(key, highestEpoch, callback);
                  } else {
                    callback.accept(error);
                  }
                }),
        (id, partitions) ->
            onInitialized.accept(id, new InitResult(stateEpoch, partitions, highestEpoch.get())));
  }

  private void readEpoch(
      SharePartitionKey key, AtomicInteger highestEpoch, Consumer<ErrorCode> callback) {
    persister.summary(
        key,
        (error, existing) -> {
          highestEpoch.accumulateAndGet(existing.stateEpoch(), Math::max);
          boolean deletedSince = error == ErrorCode.NONE && existing.stateEpoch() <= 0;
          callback.accept(deletedSince ? ErrorCode.FENCED_STATE_EPOCH : error);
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
