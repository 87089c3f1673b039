package io.castellan.server.console.groups;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.groups.ConsumeRates;
import io.castellan.server.ops.groups.DescribedGroup;
import io.castellan.server.ops.groups.GroupAdmin;
import io.castellan.server.ops.groups.GroupMember;
import io.castellan.server.ops.groups.GroupProgress;
import io.castellan.server.ops.groups.GroupType;
import io.castellan.server.ops.groups.ListedGroup;
import io.castellan.server.ops.groups.PartitionLag;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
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
    Set<String> warnings = new LinkedHashSet<>();
    GroupAdmin.Snapshot snapshot =
        stores.open(session, input.address()).loadAvailable(input.address().id(), warnings::add);
    ListedGroup group = snapshot.group();
    DescribedGroup description = snapshot.description();
    var progress = new GroupProgress(session.kafka(), snapshot, warnings::add);
    List<PartitionId> all = progress.partitions();
    List<PartitionId> selected = new ArrayList<>(all);
    selected.removeIf(id -> input.topic() != null && !id.topic().equals(input.topic()));
    if (input.sort() == SortKey.LAG) {
      selected.sort(
          Comparator.comparingLong(id -> -Objects.requireNonNullElse(progress.lag(id), -1L)));
    }
    ListPage<PartitionId> page = ListPage.of(selected, input.page(), input.pageSize());
    return new GroupDetails(
        group.id(),
        group.type(),
        group.protocolType(),
        description.state(),
        description.assignor().isEmpty() ? null : description.assignor(),
        group.coordinatorId() < 0 ? null : group.coordinatorId(),
        progress.totalLag(),
        group.type() == GroupType.ZOOKEEPER ? null : rates.total(group.id(), all),
        all.stream().map(PartitionId::topic).distinct().toList(),
        new ListPage<>(progress.details(page.items()), page.page(), page.pageSize(), page.total()),
        ListPage.of(
            description.members().stream()
                .sorted(Comparator.comparing(GroupMember::memberId))
                .toList(),
            input.memberPage(),
            input.pageSize()),
        List.copyOf(warnings));
  }
}
