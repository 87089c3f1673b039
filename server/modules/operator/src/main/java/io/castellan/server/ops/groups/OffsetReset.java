package io.castellan.server.ops.groups;

import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Where to move a group's offsets.
 *
 * @param value the time in milliseconds since 1970, the offset, or the number of records to skip
 */
public record OffsetReset(Target to, long value) {
  /** The position to which a group's offsets are reset. */
  public enum Target {
    EARLIEST,
    LATEST,
    TIME,
    OFFSET,
    SHIFT
  }

  /**
   * The effect of a reset on one partition.
   *
   * @param currentOffset null if the group has no offset in the partition
   */
  public record OffsetChange(
      String topic, int partition, @Nullable Long currentOffset, long newOffset, long newLag) {}

  /** Returns some partitions of a topic or, for none, all. Throws if one does not exist. */
  public static Set<PartitionId> partitionsOf(
      KafkaClusterClient kafka, String topic, List<Integer> indexes) {
    int count = kafka.topic(topic).partitions().size();
    Set<PartitionId> selected = new TreeSet<>();
    for (int index : indexes.isEmpty() ? IntStream.range(0, count).boxed().toList() : indexes) {
      if (index < 0 || index >= count) {
        throw OperationException.badRequest(
            "Topic %s has no partition %s. Its partitions are 0 to %s."
                .formatted(topic, index, count - 1));
      }
      selected.add(new PartitionId(topic, index));
    }
    return selected;
  }

  /**
   * Computes the new offsets, each within its log, and changes nothing.
   *
   * @param onNote receives what was left out or adjusted, and why
   */
  public List<OffsetChange> plan(
      KafkaClusterClient kafka,
      Map<PartitionId, Position> current,
      Set<PartitionId> selected,
      Consumer<String> onNote) {
    Set<PartitionId> partitions = new TreeSet<>(selected);
    TopicEndOffsets ends = new TopicEndOffsets(kafka, failure -> {});
    ends.load(partitions.stream().map(PartitionId::topic));
    if (partitions.removeIf(id -> !ends.exists(id))) {
      onNote.accept("Partitions that no longer exist are left out.");
    }
    if (to == Target.SHIFT && partitions.retainAll(current.keySet())) {
      onNote.accept(
          "Partitions in which the group has no offset cannot be shifted, and are left out.");
    }

    Map<PartitionId, TopicCalls.Found> atTime =
        to == Target.TIME ? ends.search(partitions, value) : Map.of();

    List<OffsetChange> changes = new ArrayList<>();
    int adjusted = 0;
    for (PartitionId id : partitions) {
      LogRange log = require(ends.log(id), id);
      long start = log.start();
      long end = Math.max(start, log.end());
      Position position = current.get(id);
      long wanted =
          switch (to) {
            case EARLIEST -> start;
            case LATEST -> end;
            case OFFSET -> value;
            case SHIFT -> shift(Objects.requireNonNull(position).offset(), value);
            case TIME -> {
              long found = require(atTime.get(id), id).offset();
              yield found < 0 ? end : found;
            }
          };
      long offset = Math.max(start, Math.min(end, wanted));
      adjusted += offset == wanted ? 0 : 1;
      changes.add(
          new OffsetChange(
              id.topic(),
              id.partition(),
              position == null ? null : position.offset(),
              offset,
              Position.at(offset).lag(log)));
    }
    if (adjusted > 0) {
      onNote.accept(
          "In "
              + NumberAndTimeFormatter.count(adjusted, "partition")
              + " the requested offset is outside the log, so the nearest valid offset is used.");
    }
    return changes;
  }

  /**
   * Adds {@code shiftBy} to a non-negative offset, capping the result at {@link Long#MAX_VALUE}.
   */
  private static long shift(long offset, long shiftBy) {
    return offset + Math.min(shiftBy, Long.MAX_VALUE - offset);
  }

  /**
   * Fails the whole reset preview if an offset lookup failed, because a guessed offset would make
   * the group skip or repeat records.
   */
  private static <T> T require(@Nullable T lookupResult, PartitionId id) {
    if (lookupResult == null) {
      throw OperationException.unavailable(
          "Cannot look up the offsets of "
              + id
              + ", because its leader is not available. Try again later, or choose other"
              + " partitions.");
    }
    return lookupResult;
  }
}
