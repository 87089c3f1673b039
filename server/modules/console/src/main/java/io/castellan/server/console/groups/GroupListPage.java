package io.castellan.server.console.groups;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.groups.ConsumeRates;
import io.castellan.server.ops.groups.GroupAdmin;
import io.castellan.server.ops.groups.GroupSummarizer;
import io.castellan.server.ops.groups.GroupSummary;
import io.castellan.server.ops.groups.GroupType;
import io.castellan.server.ops.groups.ListedGroup;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One page of the groups that a user may describe.
 *
 * @param warnings what could not be fetched, and why
 */
public record GroupListPage(ListPage<GroupSummary> groups, List<String> warnings) {

  /** The sort order of the group list. {@code MEMBERS} and {@code LAG} sort in descending order. */
  public enum SortKey {
    NAME,
    STATE,
    MEMBERS,
    LAG
  }

  /** The filter, sort and paging parameters of the group list. */
  public record Search(
      @OpenApiDescription("Only the groups that consume this topic, with their lag in it")
          @Nullable String topic,
      @OpenApiDescription("Text that the group id must contain, ignoring case")
          @Nullable String search,
      @Nullable GroupType type,
      @Nullable SortKey sort,
      @Nullable Integer page,
      @Nullable Integer pageSize) {}

  static GroupListPage fetch(
      GroupAdminFactory stores, ConsumeRates rates, UserSession session, Search input) {
    if (input.topic() != null) {
      // Look up the topic only to check access: this throws unless the user may describe it.
      session.kafka().topic(input.topic());
    }
    Set<String> warnings = new LinkedHashSet<>();
    Map<ListedGroup, GroupAdmin> all = stores.listAll(session, warnings::add);
    String text = Objects.requireNonNullElse(input.search(), "").strip().toLowerCase(Locale.ROOT);
    List<ListedGroup> matching =
        all.keySet().stream()
            .filter(group -> input.type() == null || group.type() == input.type())
            .filter(group -> group.id().toLowerCase(Locale.ROOT).contains(text))
            .sorted(Comparator.comparing(ListedGroup::id))
            .toList();

    // Members and offsets are fetched only for the groups on the requested page, unless sorting or
    // filtering needs them for all groups.
    GroupSummarizer summarizer =
        new GroupSummarizer(session.kafka(), rates, input.topic(), warnings::add);
    Function<ListedGroup, GroupAdmin> storeOf = group -> Objects.requireNonNull(all.get(group));
    SortKey sort = Objects.requireNonNullElse(input.sort(), SortKey.NAME);
    ListPage<GroupSummary> page;
    if (sort == SortKey.NAME && input.topic() == null) {
      ListPage<ListedGroup> listed = ListPage.of(matching, input.page(), input.pageSize());
      page =
          new ListPage<>(
              summarizer.summarize(listed.items(), storeOf),
              listed.page(),
              listed.pageSize(),
              listed.total());
    } else {
      List<GroupSummary> sorted =
          summarizer.summarize(matching, storeOf).stream().sorted(order(sort)).toList();
      page = ListPage.of(sorted, input.page(), input.pageSize());
    }
    return new GroupListPage(page, List.copyOf(warnings));
  }

  private static Comparator<GroupSummary> order(SortKey sort) {
    return switch (sort) {
      case NAME -> Comparator.comparing(GroupSummary::id);
      case STATE -> Comparator.comparing(group -> Objects.requireNonNullElse(group.state(), ""));
      case MEMBERS ->
          Comparator.comparingInt(group -> -Objects.requireNonNullElse(group.members(), -1));
      case LAG -> Comparator.comparingLong(group -> -Objects.requireNonNullElse(group.lag(), -1L));
    };
  }
}
