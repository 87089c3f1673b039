package io.castellan.server.ops.groups;

import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One group's offsets, compared with the logs. A lag that is not known is null. */
public final class GroupProgress {
  private final KafkaClusterClient kafka;
  private final Map<PartitionId, Position> offsets;
  private final Map<PartitionId, List<GroupMember>> owners;
  private final TopicEndOffsets ends;
  private final Set<PartitionId> partitions;

  /**
   * Fetches the logs' ends. They are newer than the offsets, so no offset seems to be beyond one.
   */
  public GroupProgress(
      KafkaClusterClient kafka, GroupAdmin.Snapshot group, Consumer<String> onFailure) {
    this.kafka = kafka;
    offsets = group.description().positions(group.group().type(), group.offsets());
    owners = group.description().membersByPartition();
    ends = new TopicEndOffsets(kafka, onFailure);
    ends.load(
        Stream.concat(offsets.keySet().stream(), owners.keySet().stream()).map(PartitionId::topic));
    partitions = new TreeSet<>(group.offsets().keySet());
    owners.keySet().stream().filter(ends::exists).forEach(partitions::add);
  }

  /** Returns the partitions that have an offset or are assigned, in order. */
  public List<PartitionId> partitions() {
    return List.copyOf(partitions);
  }

  public @Nullable Long lag(PartitionId id) {
    return ends.lag(id, offsets.get(id));
  }

  public @Nullable Long totalLag() {
    return ends.totalLag(offsets);
  }

  /** Describes some partitions, for which it fetches the age of the next record. */
  public List<PartitionLag> details(List<PartitionId> selected) {

    Map<PartitionId, ConsumerTimeLag> timeLags = new HashMap<>();
    Map<PartitionId, Long> nextOffsets = new HashMap<>();
    for (PartitionId id : selected) {
      Position position = offsets.get(id);
      LogRange log = ends.log(id);
      if (position != null && log != null) {
        if (position.lag(log) > 0) {
          nextOffsets.put(id, position.next(log));
        } else {
          timeLags.put(id, ConsumerTimeLag.NONE);
        }
      }
    }
    timeLags.putAll(ConsumerTimeLag.fetch(kafka, nextOffsets));
    return selected.stream()
        .map(id -> {
          Position position = offsets.get(id);
          LogRange log = ends.log(id);
          Long committed = position == null || !position.isCommitted() ? null : position.offset();
          ConsumerTimeLag timeLag = timeLags.get(id);
          return new PartitionLag(
              id.topic(),
              id.partition(),
              committed,
              log == null ? null : log.end(),
              ends.lag(id, position),
              timeLag == null ? null : timeLag.millis(),
              timeLag != null && timeLag.estimated(),
              committed != null
                  && log != null
                  && (committed > log.end() || committed < log.start()),
              owners.getOrDefault(id, List.of()).stream()
                  .limit(10)
                  .map(GroupMember::shortName)
                  .toList());
        })
        .toList();
  }
}
