package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TaskOffset;
import io.castellan.server.heap.HeapSize;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of a streams group that is never written to the log. A new coordinator
 * rebuilds it from heartbeats. Member timeouts are tracked separately. Owned by its group.
 */
public final class StreamsGroupTransientState {

  /**
   * Incremented whenever the partitions served by the members' interactive query endpoints may have
   * changed.
   */
  int endpointEpoch;

  /** The member that requested an application shutdown, or null. */
  @Nullable String shutdownRequester;

  private final Map<String, Map<TaskId, Long>> offsets = new HashMap<>();
  private final Map<String, Map<TaskId, Long>> endOffsets = new HashMap<>();

  private long heapBytes;

  long heapBytes() {
    return heapBytes;
  }

  /** Returns the task offsets that the member last reported. */
  public Map<TaskId, Long> offsetsOf(String memberId) {
    return offsets.getOrDefault(memberId, Map.of());
  }

  /** Returns the changelog end offsets that the member last reported. */
  public Map<TaskId, Long> endOffsetsOf(String memberId) {
    return endOffsets.getOrDefault(memberId, Map.of());
  }

  /** Stores a member's reported task offsets and end offsets; null means unchanged. */
  void setOffsets(
      String memberId,
      @Nullable List<TaskOffset> taskOffsets,
      @Nullable List<TaskOffset> taskEndOffsets) {
    if (taskOffsets != null) {
      put(offsets, memberId, byTask(taskOffsets));
    }
    if (taskEndOffsets != null) {
      put(endOffsets, memberId, byTask(taskEndOffsets));
    }
  }

  /** Returns how much {@link #setOffsets} would increase {@link #heapBytes}. */
  long growth(
      String memberId,
      @Nullable List<TaskOffset> taskOffsets,
      @Nullable List<TaskOffset> taskEndOffsets) {
    return growth(taskOffsets, offsets.get(memberId))
        + growth(taskEndOffsets, endOffsets.get(memberId));
  }

  private static long growth(
      @Nullable List<TaskOffset> reported, @Nullable Map<TaskId, Long> before) {
    return reported == null ? 0 : HeapSize.of(byTask(reported)) - HeapSize.of(before);
  }

  private void put(
      Map<String, Map<TaskId, Long>> byMember, String memberId, Map<TaskId, Long> byTask) {
    heapBytes += HeapSize.of(byTask) - HeapSize.of(byMember.put(memberId, byTask));
  }

  private static Map<TaskId, Long> byTask(List<TaskOffset> offsets) {
    Map<TaskId, Long> byTask = new HashMap<>();
    offsets.forEach(
        task -> byTask.put(new TaskId(task.subtopologyId(), task.partition()), task.offset()));
    return byTask;
  }

  /** Forgets the task offsets and changelog end offsets that a member reported. */
  void clearOffsets(String memberId) {
    heapBytes -= HeapSize.of(offsets.remove(memberId)) + HeapSize.of(endOffsets.remove(memberId));
  }
}
