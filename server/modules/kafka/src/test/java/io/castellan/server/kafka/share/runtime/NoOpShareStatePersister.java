package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.share.coordinator.SharePartitionStateSummary;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.partition.SharePartitionStateUpdate;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A stub for the share coordinator that reports every share partition as never consumed, and
 * discards all state writes.
 */
public class NoOpShareStatePersister implements ShareStatePersister {
  @Override
  public void read(
      SharePartitionKey key,
      int leaderEpoch,
      BiConsumer<ErrorCode, @Nullable PersistedSharePartitionState> callback) {
    callback.accept(
        ErrorCode.NONE,
        new PersistedSharePartitionState(0, PersistedSharePartitionState.NO_OFFSET, List.of()));
  }

  @Override
  public void write(SharePartitionStateUpdate write, Consumer<ErrorCode> callback) {
    callback.accept(ErrorCode.NONE);
  }

  @Override
  public void initialize(
      SharePartitionKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> callback) {
    throw new AssertionError("A partition leader must not initialize share state");
  }

  @Override
  public void delete(SharePartitionKey key, Consumer<ErrorCode> callback) {
    throw new AssertionError("A partition leader must not delete share state");
  }

  @Override
  public void summary(
      SharePartitionKey key, BiConsumer<ErrorCode, SharePartitionStateSummary> callback) {
    throw new AssertionError("A partition leader must not read state summaries");
  }
}
