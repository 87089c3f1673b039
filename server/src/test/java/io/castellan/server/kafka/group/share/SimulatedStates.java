package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.StateWrite;
import io.castellan.server.kafka.share.StoredState;
import io.castellan.server.kafka.share.state.StateSummary;
import io.castellan.server.kafka.sharehost.StateStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the share coordinators as seen by a group coordinator. Requests or responses may be
 * lost, and an initialization may arrive long after it timed out. Checks that the progress of a
 * consumed partition is never lost unless the group deletes it.
 */
final class SimulatedStates implements StateStore {
  private final Random random;
  private final Map<ShareKey, State> states = new HashMap<>();
  private final List<Runnable> underWay = new ArrayList<>();
  private final List<Runnable> late = new ArrayList<>();

  /** The in-flight requests that are initializations. */
  private final Set<Runnable> beginnings = new HashSet<>();

  /** The share partitions whose deletion the group has requested. */
  private final Set<ShareKey> ending = new HashSet<>();

  /** Disables fault injection. */
  boolean calm;

  /** Disables the invariant checks, because the group's own log is corrupt. */
  boolean trusting;

  private record State(int epoch, boolean isRead) {}

  SimulatedStates(Random random) {
    this.random = random;
  }

  private static ShareKey key(TopicIdPartition partition) {
    return new ShareKey(ShareGroupWorld.GROUP, partition.topicId(), partition.partition());
  }

  /** Records that a member consumes the partition. */
  void read(TopicIdPartition partition) {
    State state = states.get(key(partition));
    if (state != null) {
      states.put(key(partition), new State(state.epoch, true));
    } else if (!trusting) {
      throw new AssertionError(
          "Partition was assigned before its state was initialized: " + partition);
    }
  }

  /** Records that the group requested the deletion of the partitions' state. */
  void onEnding(Set<TopicIdPartition> partitions) {
    partitions.forEach(partition -> ending.add(key(partition)));
  }

  /** Records that the group requested the initialization of the partitions. */
  void onBeginning(Set<TopicIdPartition> partitions) {
    partitions.forEach(partition -> ending.remove(key(partition)));
  }

  /**
   * Checks that a deleted group left no progress that a new group with the same id would inherit.
   */
  void checkNothingIsLeft() {
    states.forEach(
        (key, state) -> {
          if (state.isRead) {
            throw new AssertionError("Share state remains after the group was deleted: " + key);
          }
        });
  }

  private void replace(ShareKey key, @Nullable State state) {
    State before = state == null ? states.remove(key) : states.put(key, state);
    if (before != null && before.isRead && !ending.contains(key) && !trusting) {
      throw new AssertionError("Share group progress was lost for " + key);
    }
  }

  /**
   * Called on a group coordinator failover. The old coordinator's initializations may now be
   * delayed arbitrarily.
   */
  void onFailOver() {
    for (Runnable question : List.copyOf(underWay)) {
      if (!calm && beginnings.contains(question) && random.nextBoolean()) {
        underWay.remove(question);
        late.add(question);
      }
    }
  }

  /** Delivers one request. */
  void step() {
    if (!underWay.isEmpty()) {
      underWay.remove(0).run();
    } else if (!late.isEmpty()) {
      late.remove(random.nextInt(late.size())).run();
    }
  }

  boolean isQuiet() {
    return underWay.isEmpty() && late.isEmpty();
  }

  @Override
  public void initialize(
      ShareKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> answer) {
    Runnable question =
        () -> {
          int luck = calm ? 9 : random.nextInt(10);
          if (luck == 0) {
            late.add(() -> initialize(key, stateEpoch));
          }
          ErrorCode outcome = luck < 2 ? ErrorCode.NONE : initialize(key, stateEpoch);
          answer.accept(luck < 3 ? ErrorCode.COORDINATOR_NOT_AVAILABLE : outcome);
        };
    underWay.add(question);
    beginnings.add(question);
  }

  private ErrorCode initialize(ShareKey key, int stateEpoch) {
    State before = states.get(key);
    if (before != null && before.epoch > stateEpoch) {
      return ErrorCode.FENCED_STATE_EPOCH;
    }
    if (before == null || before.epoch < stateEpoch) {
      replace(key, new State(stateEpoch, false));
    }
    return ErrorCode.NONE;
  }

  @Override
  public void delete(ShareKey key, Consumer<ErrorCode> answer) {
    underWay.add(
        () -> {
          int luck = calm ? 9 : random.nextInt(10);
          if (luck > 0) {
            replace(key, null);
          }
          answer.accept(luck < 2 ? ErrorCode.COORDINATOR_NOT_AVAILABLE : ErrorCode.NONE);
        });
  }

  @Override
  public void read(
      ShareKey key, int leaderEpoch, BiConsumer<ErrorCode, @Nullable StoredState> answer) {
    throw new AssertionError("Only partition leaders read share state");
  }

  @Override
  public void write(StateWrite write, Consumer<ErrorCode> answer) {
    throw new AssertionError("Only partition leaders write share state");
  }

  @Override
  public void summary(ShareKey key, BiConsumer<ErrorCode, StateSummary> answer) {
    underWay.add(
        () -> {
          State state = states.get(key);
          answer.accept(
              ErrorCode.NONE,
              state == null ? StateSummary.NONE : new StateSummary(state.epoch, 0, -1, -1));
        });
  }
}
