package io.castellan.server.kafka.share.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.share.ShareGroupStateClient.InitResult;
import io.castellan.server.kafka.share.coordinator.SharePartitionStateSummary;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Tests initializing a share partition when the share coordinator already has state for it with a
 * higher state epoch than the request's.
 */
class ShareStateInitializerTest {
  private static final TopicIdPartition PARTITION = new TopicIdPartition(new Uuid(1, 2), 0);

  private final List<String> operations = new ArrayList<>();
  private final List<InitResult> initialized = new ArrayList<>();
  private int storedEpoch = 5;

  /** A fake share state persister that stores the state epoch of a single share partition. */
  private final class SingleStatePersister extends NoOpShareStatePersister {
    @Override
    public void initialize(
        SharePartitionKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> callback) {
      if (stateEpoch < storedEpoch) {
        callback.accept(ErrorCode.FENCED_STATE_EPOCH);
      } else {
        operations.add("initialized at epoch " + stateEpoch);
        callback.accept(ErrorCode.NONE);
      }
    }

    @Override
    public void delete(SharePartitionKey key, Consumer<ErrorCode> callback) {
      operations.add("deleted");
      storedEpoch = -1;
      callback.accept(ErrorCode.NONE);
    }

    @Override
    public void summary(
        SharePartitionKey key, BiConsumer<ErrorCode, SharePartitionStateSummary> callback) {
      callback.accept(ErrorCode.NONE, new SharePartitionStateSummary(storedEpoch, 0, 70, 0));
    }
  }

  @Test
  void reportsTheHigherEpochAndLeavesTheStateToTheGroup() {
    new ShareStateInitializer(
            new SingleStatePersister(),
            (group, result) -> initialized.add(result),
            (group, p) -> {})
        .initialize("g", 2, Map.of(PARTITION, -1L));
    assertEquals(List.of(), operations);
    assertEquals(List.of(new InitResult(2, Set.of(PARTITION), 5)), initialized);
  }
}
