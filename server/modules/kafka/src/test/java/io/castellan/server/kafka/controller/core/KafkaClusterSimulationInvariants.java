package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The invariants that must hold at every step of a cluster simulation. */
final class KafkaClusterSimulationInvariants {
  private final Map<String, Integer> leaders = new HashMap<>();
  private final Map<String, Long> committed = new HashMap<>();

  /** Set once all brokers have lost power at the same time. */
  boolean recordsLost;

  /** Checks the invariants of a partition state that the controller is writing to ZooKeeper. */
  void onState(
      TopicPartition partition,
      @Nullable ReplicaAssignment assignment,
      StoredTopic.@Nullable VersionedState before,
      PartitionState state) {
    check(assignment != null, partition + " has a state but no topic");
    check(!state.isr().isEmpty(), partition + " has an empty ISR");
    check(new HashSet<>(state.isr()).size() == state.isr().size(), partition + " " + state);
    check(
        assignment == null || assignment.replicas().containsAll(state.isr()),
        partition + " has ISR " + state.isr() + " outside its assignment " + assignment);
    check(
        state.leader() == PartitionImage.NO_LEADER || state.isr().contains(state.leader()),
        partition + " has a leader outside the ISR: " + state);
    if (before != null) {
      boolean sameLeader = before.state().leader() == state.leader();
      int epochIncrease = state.leaderEpoch() - before.state().leaderEpoch();
      check(
          epochIncrease > 0 || (epochIncrease == 0 && sameLeader),
          partition + ": " + before + " to " + state);
      check(
          state.controllerEpoch() >= before.state().controllerEpoch() || epochIncrease == 0,
          partition + " written by an old controller: " + before + " to " + state);
    }
  }

  /** Checks that only one broker appends as leader in each leader epoch. */
  void onAppend(Object partition, int leaderEpoch, int broker) {
    Integer previousLeader = leaders.putIfAbsent(partition + "@" + leaderEpoch, broker);
    check(
        previousLeader == null || previousLeader == broker,
        () ->
            partition
                + " has two leaders in epoch "
                + leaderEpoch
                + ": "
                + previousLeader
                + ", "
                + broker);
  }

  /** Checks that a committed record never changes at its offset. */
  void onCommitted(Object partition, long offset, long record, Supplier<String> where) {
    Long previousRecord = committed.putIfAbsent(partition + "#" + offset, record);
    check(
        previousRecord == null || previousRecord == record,
        () ->
            partition
                + " had "
                + previousRecord
                + " at "
                + offset
                + ", and now has "
                + record
                + where.get());
  }

  /**
   * Forgets which records were committed, so that later checks no longer expect them. Called after
   * every replica has lost data, because new records may then reuse the offsets of committed ones.
   */
  void forgetRecords() {
    recordsLost = true;
    committed.clear();
  }

  static void check(boolean condition, String message) {
    check(condition, () -> message);
  }

  static void check(boolean condition, Supplier<String> message) {
    if (!condition) {
      throw new AssertionError(message.get());
    }
  }
}
