package io.castellan.server.kafka.broker;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.logs.LogCluster;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides which leaderships a full state budget is a reason to give up. A coordinator's state moves
 * with it and is loaded whatever the budget says, so it goes only to brokers that have room for all
 * of it. Otherwise one client's flood would exhaust one heap after another. Not thread-safe.
 */
final class StatePressure {
  /**
   * State that has moved may have shrunk since, which this broker learns only by taking it back.
   */
  static final long RETRY_MS = 3_600_000;

  private static final List<StateKind> MOVING =
      List.of(StateKind.GROUPS, StateKind.MEMBERS, StateKind.TRANSACTIONAL_IDS);

  private final StateBudget budget;
  private final Map<StateKind, Long> earlierRefusals = new EnumMap<>(StateKind.class);
  private final Set<Integer> withRoom = new HashSet<>();
  private long movingBytes;
  private long untilMs = Long.MIN_VALUE;

  StatePressure(StateBudget budget) {
    this.budget = budget;
  }

  /** Looks at the budget, and returns whether it is full, or would be with what has moved. */
  boolean update(long nowMs) {
    long held = MOVING.stream().mapToLong(budget::used).sum();
    if (nowMs >= untilMs || budget.room() > Math.max(0, movingBytes - held)) {
      withRoom.clear();
      movingBytes = 0;
      untilMs = budget.isFull() ? nowMs + RETRY_MS : Long.MIN_VALUE;
    }
    if (nowMs >= untilMs) {
      for (StateKind kind : StateKind.values()) {
        earlierRefusals.put(kind, budget.refusals(kind));
      }
      return false;
    }
    movingBytes = Math.max(movingBytes, held);
    return true;
  }

  /** Takes another broker's {@link StateBudget#room}. */
  void onRoom(int broker, long bytes) {
    if (bytes > movingBytes) {
      withRoom.add(broker);
    } else {
      withRoom.remove(broker);
    }
  }

  boolean hasRoom(int broker) {
    return withRoom.contains(broker);
  }

  /** Returns whether this broker has refused state that the topic's leader decides on. */
  boolean affects(String topic) {
    return switch (topic) {
      case TopicNames.CONSUMER_OFFSETS, TopicNames.SHARE_GROUP_STATE ->
          hasRefused(StateKind.GROUPS) || hasRefused(StateKind.MEMBERS);
      case TopicNames.TRANSACTION_STATE -> hasRefused(StateKind.TRANSACTIONAL_IDS);
      default -> hasRefused(StateKind.PRODUCER_IDS) && !LogCluster.isPrivate(topic);
    };
  }

  private boolean hasRefused(StateKind kind) {
    return budget.refusals(kind) > earlierRefusals.getOrDefault(kind, 0L);
  }
}
