package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TaskOffset;
import io.castellan.server.kafka.group.base.Deadlines;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of a streams group that is not written to the log. A new coordinator rebuilds it from
 * heartbeats. Owned by its group.
 */
final class LiveState {
  /** The session deadlines of the members. */
  final Deadlines sessions = new Deadlines();

  /** The deadlines by which members must have revoked their tasks. */
  final Deadlines revocations = new Deadlines();

  /** The end of the initial rebalance delay; 0 if it is not running. */
  long gatheringUntilMs;

  /**
   * The earliest time of the next task assignment. It is not derived from the stored assignment
   * timestamp, which may come from a broker whose clock is hours ahead.
   */
  long assignNotBeforeMs;

  /** Incremented whenever the mapping of endpoints to partitions may have changed. */
  int endpointEpoch;

  /** The member that requested an application shutdown, or null. */
  @Nullable String shutdownRequester;

  private final Map<String, Map<TaskId, Long>> offsets = new HashMap<>();
  private final Map<String, Map<TaskId, Long>> endOffsets = new HashMap<>();

  /** Returns the task offsets that the member last reported. */
  Map<TaskId, Long> offsetsOf(String memberId) {
    return offsets.getOrDefault(memberId, Map.of());
  }

  /** Returns the changelog end offsets that the member last reported. */
  Map<TaskId, Long> endOffsetsOf(String memberId) {
    return endOffsets.getOrDefault(memberId, Map.of());
  }

  /** Stores a member's reported task offsets and end offsets; null means unchanged. */
  void setOffsets(
      String memberId, @Nullable List<TaskOffset> now, @Nullable List<TaskOffset> ends) {
    if (now != null) {
      offsets.put(memberId, byTask(now));
    }
    if (ends != null) {
      endOffsets.put(memberId, byTask(ends));
    }
  }

  private static Map<TaskId, Long> byTask(List<TaskOffset> offsets) {
    Map<TaskId, Long> byTask = new HashMap<>();
    offsets.forEach(
        task -> byTask.put(new TaskId(task.subtopologyId(), task.partition()), task.offset()));
    return byTask;
  }

  void forget(String memberId) {
    sessions.clear(memberId);
    forgetTasks(memberId);
  }

  /** Removes all state of a member except its session deadline. */
  void forgetTasks(String memberId) {
    revocations.clear(memberId);
    offsets.remove(memberId);
    endOffsets.remove(memberId);
  }
}
