package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.share.coordinator.SharePartitionStateSummary;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.partition.SharePartitionStateUpdate;
import io.castellan.server.kafka.share.runtime.ShareStatePersister;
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
final class SimulatedShareCoordinator implements ShareStatePersister {
  private final Random random;
  private final Map<SharePartitionKey, State> states = new HashMap<>();
  private final List<Runnable> inFlight = new ArrayList<>();
  private final List<Runnable> delayed = new ArrayList<>();

  /** The in-flight requests that initialize share partition state. */
  private final Set<Runnable> initRequests = new HashSet<>();

  /** The share partitions whose deletion the group has requested. */
  private final Set<SharePartitionKey> deleting = new HashSet<>();

  /** Disables fault injection. */
  boolean faultsDisabled;

  /**
   * Whether the invariant checks are disabled because the simulation has corrupted the group
   * coordinator's log.
   */
  boolean checksDisabled;

  private record State(int epoch, boolean isConsumed) {}

  SimulatedShareCoordinator(Random random) {
    this.random = random;
  }

  private static SharePartitionKey key(TopicIdPartition partition) {
    return new SharePartitionKey(
        ShareGroupSimulator.GROUP, partition.topicId(), partition.partition());
  }

  /** Records that a member consumes the partition. */
  void read(TopicIdPartition partition) {
    State state = states.get(key(partition));
    if (state != null) {
      states.put(key(partition), new State(state.epoch, true));
    } else if (!checksDisabled) {
      throw new AssertionError(
          "Partition was assigned before its state was initialized: " + partition);
    }
  }

  /** Records that the group requested the deletion of the partitions' state. */
  void onDeleteRequested(Set<TopicIdPartition> partitions) {
    partitions.forEach(partition -> deleting.add(key(partition)));
  }

  /** Records that the group requested the initialization of the partitions. */
  void onInitializeRequested(Set<TopicIdPartition> partitions) {
    partitions.forEach(partition -> deleting.remove(key(partition)));
  }

  /**
   * Checks that a deleted group left no progress that a new group with the same id would inherit.
   */
  void checkNoStateRemains() {
    states.forEach((key, state) -> {
      if (state.isConsumed) {
        throw new AssertionError("Share state remains after the group was deleted: " + key);
      }
    });
  }

  private void replace(SharePartitionKey key, @Nullable State state) {
    State before = state == null ? states.remove(key) : states.put(key, state);
    if (before != null && before.isConsumed && !deleting.contains(key) && !checksDisabled) {
      throw new AssertionError("Share group progress was lost for " + key);
    }
  }

  /**
   * Called on a group coordinator failover. Delays a random subset of the old coordinator's
   * in-flight requests to initialize share partition state.
   */
  void onFailOver() {
    for (Runnable request : List.copyOf(inFlight)) {
      if (!faultsDisabled && initRequests.contains(request) && random.nextBoolean()) {
        inFlight.remove(request);
        delayed.add(request);
      }
    }
  }

  /** Delivers one pending request to the simulated share coordinator. */
  void step() {
    if (!inFlight.isEmpty()) {
      inFlight.remove(0).run();
    } else if (!delayed.isEmpty()) {
      delayed.remove(random.nextInt(delayed.size())).run();
    }
  }

  boolean isIdle() {
    return inFlight.isEmpty() && delayed.isEmpty();
  }

  @Override
  public void initialize(
      SharePartitionKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> callback) {
    Runnable request =
        () -> {
          int roll = faultsDisabled ? 9 : random.nextInt(10);
          if (roll == 0) {
            delayed.add(() -> initialize(key, stateEpoch));
          }
          ErrorCode outcome = roll < 2 ? ErrorCode.NONE : initialize(key, stateEpoch);
          callback.accept(roll < 3 ? ErrorCode.COORDINATOR_NOT_AVAILABLE : outcome);
        };
    inFlight.add(request);
    initRequests.add(request);
  }

  private ErrorCode initialize(SharePartitionKey key, int stateEpoch) {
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
  public void delete(SharePartitionKey key, Consumer<ErrorCode> callback) {
    inFlight.add(() -> {
      int roll = faultsDisabled ? 9 : random.nextInt(10);
      if (roll > 0) {
        replace(key, null);
      }
      callback.accept(roll < 2 ? ErrorCode.COORDINATOR_NOT_AVAILABLE : ErrorCode.NONE);
    });
  }

  @Override
  public void read(
      SharePartitionKey key,
      int leaderEpoch,
      BiConsumer<ErrorCode, @Nullable PersistedSharePartitionState> callback) {
    throw new AssertionError("Only partition leaders read share state");
  }

  @Override
  public void write(SharePartitionStateUpdate write, Consumer<ErrorCode> callback) {
    throw new AssertionError("Only partition leaders write share state");
  }

  @Override
  public void summary(
      SharePartitionKey key, BiConsumer<ErrorCode, SharePartitionStateSummary> callback) {
    inFlight.add(() -> {
      State state = states.get(key);
      callback.accept(
          ErrorCode.NONE,
          state == null
              ? SharePartitionStateSummary.NONE
              : new SharePartitionStateSummary(state.epoch, 0, -1, -1));
    });
  }
}
