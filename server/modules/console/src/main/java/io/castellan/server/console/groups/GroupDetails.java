package io.castellan.server.console.groups;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.groups.ConsumeRates;
import io.castellan.server.ops.groups.ConsumerTimeLag;
import io.castellan.server.ops.groups.DescribedGroup;
import io.castellan.server.ops.groups.GroupAdmin;
import io.castellan.server.ops.groups.GroupMember;
import io.castellan.server.ops.groups.GroupType;
import io.castellan.server.ops.groups.ListedGroup;
import io.castellan.server.ops.groups.TopicEndOffsets;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A group with one page of its partitions and one page of its members.
 *
 * @param warnings what could not be fetched, and why
 */
public record GroupDetails(
    String id,
    GroupType type,
    String protocolType,
    String state,
    @OpenApiDescription("The assignor, or the protocol that a classic group selected")
        @Nullable String assignor,
    @OpenApiDescription("The id of the coordinating broker; null in ZooKeeper")
        @Nullable Integer coordinator,
    @OpenApiDescription("In records, over all topics") @Nullable Long lag,
    @OpenApiDescription("Records per second, between the last two history samples")
        @Nullable Double consumeRate,
    @OpenApiDescription("The topics in which the group has offsets or assigned partitions")
        List<String> topics,
    ListPage<PartitionLag> partitions,
    ListPage<GroupMember> members,
    List<String> warnings) {

  /** The order of the partitions. {@code LAG} puts the largest first. */
  public enum SortKey {
    PARTITION,
    LAG
  }

  /**
   * The parameters of a request to describe a group: the group id, and which pages of its
   * partitions and members to return.
   */
  public record Selection(
      @OpenApiDescription(GroupUrlParameters.GROUP_DESCRIPTION) String group,
      @OpenApiDescription(GroupUrlParameters.STORAGE_DESCRIPTION)
          GroupUrlParameters.@Nullable OffsetStorage storage,
      @OpenApiDescription("Only the partitions of this topic") @Nullable String topic,
      @Nullable SortKey sort,
      @OpenApiDescription("The page of partitions") @Nullable Integer page,
      @Nullable Integer memberPage,
      @Nullable Integer pageSize) {

    /** Returns the URL parameters that identify the group in the console. */
    public GroupUrlParameters address() {
      return new GroupUrlParameters(group, storage);
    }
  }

  /** A group's committed offset and lag in one partition. Unknown values are null. */
  public record PartitionLag(
      String topic,
      int partition,
      @OpenApiDescription("For a share group, its start offset") @Nullable Long committedOffset,
      @Nullable Long endOffset,
      @OpenApiDescription(
              "In records that the log still holds; all of them without a committed offset")
          @Nullable Long lag,
      @OpenApiDescription("The age of the next unconsumed record") @Nullable Long lagMs,
      @OpenApiDescription("Whether lagMs comes from offset lookups, and not from the record")
          boolean lagEstimated,
      @OpenApiDescription(
              "Whether the committed offset is before the start or after the end of the log")
          boolean outOfRange,
      @OpenApiDescription("The instance or client ids of up to 10 assigned members")
          List<String> consumers) {

    /**
     * Formats the time lag, which is the age of the next unconsumed record. An estimate is prefixed
     * with "≈".
     */
    public String timeLagText() {
      if (lagMs != null && lagMs == 0) {
        return "0 s";
      }
      return (lagEstimated ? "≈ " : "") + NumberAndTimeFormatter.duration(lagMs);
    }
  }

  /**
   * Returns the displayed partition whose next unconsumed record is the oldest, or null if no such
   * age is known.
   */
  public @Nullable PartitionLag oldestUnconsumed() {
    return partitions.items().stream()
        .filter(partition -> partition.lagMs() != null)
        .max(Comparator.comparingLong(partition -> Objects.requireNonNull(partition.lagMs())))
        .orElse(null);
  }

  static GroupDetails fetch(
      GroupAdminFactory stores, ConsumeRates rates, UserSession session, Selection input) {
    GroupAdmin.Snapshot snapshot = stores.open(session, input.address()).load(input.address().id());
    ListedGroup group = snapshot.group();
    DescribedGroup description = snapshot.description();
    Map<PartitionId, Position> offsets = description.positions(group.type(), snapshot.offsets());

    // Fetch the end offsets after the committed offsets. Otherwise a newer committed offset could
    // appear to be beyond the end of the log.
    Set<String> warnings = new LinkedHashSet<>();
    TopicEndOffsets ends = new TopicEndOffsets(session.kafka(), warnings::add);
    ends.load(
        Stream.concat(
            offsets.keySet().stream().map(PartitionId::topic), description.assignedTopics()));
    Map<PartitionId, List<GroupMember>> owners = description.membersByPartition();
    Set<PartitionId> all = new TreeSet<>(snapshot.offsets().keySet());
    owners.keySet().stream().filter(ends::exists).forEach(all::add);

    List<PartitionId> selected = new ArrayList<>(all);
    selected.removeIf(id -> input.topic() != null && !id.topic().equals(input.topic()));
    if (input.sort() == SortKey.LAG) {
      selected.sort(
          Comparator.comparingLong(
              id -> -Objects.requireNonNullElse(ends.lag(id, offsets.get(id)), -1L)));
    }
    ListPage<PartitionId> page = ListPage.of(selected, input.page(), input.pageSize());
    return new GroupDetails(
        group.id(),
        group.type(),
        group.protocolType(),
        description.state(),
        description.assignor().isEmpty() ? null : description.assignor(),
        group.coordinatorId() < 0 ? null : group.coordinatorId(),
        ends.totalLag(offsets),
        group.type() == GroupType.ZOOKEEPER ? null : rates.total(group.id(), all),
        all.stream().map(PartitionId::topic).distinct().toList(),
        partitionLags(session.kafka(), page, offsets, ends, owners),
        ListPage.of(
            description.members().stream()
                .sorted(Comparator.comparing(GroupMember::memberId))
                .toList(),
            input.memberPage(),
            input.pageSize()),
        List.copyOf(warnings));
  }

  private static ListPage<PartitionLag> partitionLags(
      KafkaClusterClient kafka,
      ListPage<PartitionId> page,
      Map<PartitionId, Position> offsets,
      TopicEndOffsets ends,
      Map<PartitionId, List<GroupMember>> owners) {

    Map<PartitionId, ConsumerTimeLag> timeLags = new HashMap<>();
    Map<PartitionId, Long> nextOffsets = new HashMap<>();
    for (PartitionId id : page.items()) {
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
    return page.map(
        id -> {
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
        });
  }
}
