package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.StateWrite;
import io.castellan.server.kafka.share.StoredState;
import io.castellan.server.kafka.share.state.ShareStateShard;
import io.castellan.server.kafka.share.state.StateSummary;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Access to the share coordinators, local or remote. Thread-safe; each callback runs once, on any
 * thread. See {@link ShareStateShard} for the results. Any call may also fail with the retriable
 * errors {@code NOT_COORDINATOR}, {@code COORDINATOR_NOT_AVAILABLE} or {@code
 * COORDINATOR_LOAD_IN_PROGRESS}.
 */
public interface StateStore {
  /** Reads a share partition's state; see {@link ShareStateShard#read}. */
  void read(ShareKey key, int leaderEpoch, BiConsumer<ErrorCode, @Nullable StoredState> answer);

  /** Writes state changes; see {@link ShareStateShard#write}. */
  void write(StateWrite write, Consumer<ErrorCode> answer);

  /** Initializes a share partition; see {@link ShareStateShard#initialize}. */
  void initialize(ShareKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> answer);

  /** Deletes a share partition's state; see {@link ShareStateShard#delete}. */
  void delete(ShareKey key, Consumer<ErrorCode> answer);

  /** Reads a state summary; see {@link ShareStateShard#summary}. */
  void summary(ShareKey key, BiConsumer<ErrorCode, StateSummary> answer);
}
