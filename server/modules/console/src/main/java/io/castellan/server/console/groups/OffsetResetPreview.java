package io.castellan.server.console.groups;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.OperationException;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.PartitionOffsetLookup;
import io.castellan.server.ops.groups.GroupAdmin;
import io.castellan.server.ops.groups.TopicEndOffsets;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A preview of an offset reset: the offsets that the reset would commit. Computing the preview does
 * not change the group.
 */
public record OffsetResetPreview(
    @OpenApiDescription("The offsets can be set only while this is 0") int members,
    @OpenApiDescription("The topics in which the group has offsets") List<String> topics,
    List<OffsetChange> changes,
    @OpenApiDescription("What was left out or adjusted, and why") List<String> notes,
    @OpenApiDescription("The value to send to POST /groups/{group}/offsets")
        List<GroupActions.PartitionOffset> offsets) {

  /**
   * Limits the partitions in one offset reset, so that the HTTP request that applies it does not
   * exceed the body limits.
   */
  private static final int MAX_PARTITIONS = 20_000;

  /**
   * The effect of a reset on one partition.
   *
   * @param currentOffset null if the group has no offset in the partition
   */
  public record OffsetChange(
      String topic, int partition, @Nullable Long currentOffset, long newOffset, long newLag) {}

  static OffsetResetPreview fetch(
      GroupAdminFactory stores, UserSession session, OffsetResetRequest input) {
    GroupAdmin.Snapshot snapshot = stores.open(session, input.address()).load(input.address().id());
    List<String> notes = new ArrayList<>();
    List<OffsetChange> changes =
        input.to() == null ? List.of() : changes(session.kafka(), snapshot.offsets(), input, notes);
    return new OffsetResetPreview(
        snapshot.description().members().size(),
        snapshot.offsets().keySet().stream().map(PartitionId::topic).distinct().sorted().toList(),
        changes,
        notes,
        changes.stream()
            .map(c -> new GroupActions.PartitionOffset(c.topic(), c.partition(), c.newOffset()))
            .toList());
  }

  private static List<OffsetChange> changes(
      KafkaClusterClient kafka,
      Map<PartitionId, Position> current,
      OffsetResetRequest input,
      List<String> notes) {
    Set<PartitionId> partitions = selectPartitions(kafka, current.keySet(), input);
    TopicEndOffsets ends = new TopicEndOffsets(kafka, failure -> {});
    ends.load(partitions.stream().map(PartitionId::topic));
    if (partitions.removeIf(id -> !ends.exists(id))) {
      notes.add("Partitions that no longer exist are left out.");
    }
    if (input.to() == OffsetResetRequest.Target.SHIFT && partitions.retainAll(current.keySet())) {
      notes.add("Partitions in which the group has no offset cannot be shifted, and are left out.");
    }

    Map<PartitionId, PartitionOffsetLookup.OffsetAndTimestamp> atTime =
        input.to() == OffsetResetRequest.Target.TIME
            ? ends.search(partitions, input.timeMs())
            : Map.of();

    List<OffsetChange> changes = new ArrayList<>();
    int adjusted = 0;
    for (PartitionId id : partitions) {
      LogRange log = require(ends.log(id), id);
      long start = log.start();
      long end = Math.max(start, log.end());
      Position position = current.get(id);
      long wanted =
          switch (Objects.requireNonNull(input.to())) {
            case EARLIEST -> start;
            case LATEST -> end;
            case OFFSET -> Objects.requireNonNull(input.offset());
            case SHIFT ->
                shift(
                    Objects.requireNonNull(position).offset(),
                    Objects.requireNonNull(input.shiftBy()));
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
      notes.add(
          "In "
              + NumberAndTimeFormatter.count(adjusted, "partition")
              + " the requested offset is outside the log, so the nearest valid offset is used.");
    }
    return changes;
  }

  private static Set<PartitionId> selectPartitions(
      KafkaClusterClient kafka, Set<PartitionId> committed, OffsetResetRequest input) {
    Set<PartitionId> selected = new TreeSet<>();
    String topic = input.topic();
    if (topic == null) {
      selected.addAll(committed);
    } else {
      int count = kafka.topic(topic).partitions().size();
      List<Integer> partitions =
          input.partitions().isEmpty()
              ? IntStream.range(0, count).boxed().toList()
              : input.partitions();
      for (int partition : partitions) {
        if (partition < 0 || partition >= count) {
          throw OperationException.badRequest(
              "Topic "
                  + topic
                  + " has no partition "
                  + partition
                  + ". Its partitions are 0 to "
                  + (count - 1)
                  + ".");
        }
        selected.add(new PartitionId(topic, partition));
      }
    }
    if (selected.size() > MAX_PARTITIONS) {
      throw OperationException.badRequest(
          "At most "
              + NumberAndTimeFormatter.count(MAX_PARTITIONS, "partition")
              + " can be reset at once. Choose a topic or some of its partitions.");
    }
    return selected;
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
