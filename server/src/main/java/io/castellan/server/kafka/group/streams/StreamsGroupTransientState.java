package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TaskOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of a streams group that is never written to the log. A new coordinator
 * rebuilds it from heartbeats. Member timeouts are tracked separately. Owned by its group.
 */
final class StreamsGroupTransientState {
  /** The end of the initial rebalance delay; 0 if it is not running. */
  long initialDelayEndMs;

  /**
   * The earliest time of the next task assignment. It is not derived from the stored assignment
   * timestamp, which may come from a broker whose clock is hours ahead.
   */
  long nextAssignmentMs;

  /**
   * Incremented whenever the partitions served by the members' interactive query endpoints may have
   * changed.
   */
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
      String memberId,
      @Nullable List<TaskOffset> taskOffsets,
      @Nullable List<TaskOffset> taskEndOffsets) {
    if (taskOffsets != null) {
      offsets.put(memberId, byTask(taskOffsets));
    }
    if (taskEndOffsets != null) {
      endOffsets.put(memberId, byTask(taskEndOffsets));
    }
  }

  private static Map<TaskId, Long> byTask(List<TaskOffset> offsets) {
    Map<TaskId, Long> byTask = new HashMap<>();
    offsets.forEach(
        task -> byTask.put(new TaskId(task.subtopologyId(), task.partition()), task.offset()));
    return byTask;
  }

  /** Forgets the task offsets and changelog end offsets that a member reported. */
  void clearOffsets(String memberId) {
    offsets.remove(memberId);
    endOffsets.remove(memberId);
  }
}
