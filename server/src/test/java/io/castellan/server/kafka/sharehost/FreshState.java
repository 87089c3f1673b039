package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.StateWrite;
import io.castellan.server.kafka.share.StoredState;
import io.castellan.server.kafka.share.state.StateSummary;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A persister that reports every share partition as new and discards writes. */
public class FreshState implements StateStore {
  @Override
  public void read(
      ShareKey key, int leaderEpoch, BiConsumer<ErrorCode, @Nullable StoredState> answer) {
    answer.accept(ErrorCode.NONE, new StoredState(0, StoredState.NO_OFFSET, List.of()));
  }

  @Override
  public void write(StateWrite write, Consumer<ErrorCode> answer) {
    answer.accept(ErrorCode.NONE);
  }

  @Override
  public void initialize(
      ShareKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> answer) {
    throw new AssertionError("A partition leader must not initialize share state");
  }

  @Override
  public void delete(ShareKey key, Consumer<ErrorCode> answer) {
    throw new AssertionError("A partition leader must not delete share state");
  }

  @Override
  public void summary(ShareKey key, BiConsumer<ErrorCode, StateSummary> answer) {
    throw new AssertionError("A partition leader must not read state summaries");
  }
}
