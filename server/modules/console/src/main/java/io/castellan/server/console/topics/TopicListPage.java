package io.castellan.server.console.topics;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.LogDirUsage;
import io.castellan.server.ops.client.PartitionHealth;
import io.castellan.server.ops.topics.ListedTopic;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * One page of the topics that a user may describe.
 *
 * @param warnings what could not be fetched, and why
 */
public record TopicListPage(ListPage<TopicSummary> topics, List<String> warnings) {

  /**
   * The sort order of the topic list. Every key except {@code NAME} puts the largest or least
   * healthy topics first.
   */
  public enum SortKey {
    NAME,
    PARTITIONS,
    SIZE,
    HEALTH
  }

  /** The search, sort and paging parameters of the topic list. */
  public record Search(
      @OpenApiDescription("Text that the name must contain, ignoring case") @Nullable String search,
      @OpenApiDescription("Whether to include internal topics") boolean internal,
      @Nullable SortKey sort,
      @Nullable Integer page,
      @Nullable Integer pageSize) {}

  /** One row of the topic list. */
  public record TopicSummary(
      String name,
      boolean internal,
      int partitions,
      int replicationFactor,
      PartitionHealth health,
      @OpenApiDescription("End offsets minus start offsets; compacted topics hold fewer")
          @Nullable Long records,
      @OpenApiDescription("One replica of each partition, on disk; needs Describe on the cluster")
          @Nullable Long sizeBytes) {}

  static TopicListPage fetch(UserSession session, Search input, LocalServerStatusProvider servers) {
    KafkaClusterClient kafka = session.kafka();
    Metadata.Response metadata = kafka.allMetadata();
    List<Integer> brokers =
        metadata.brokers().stream().map(Metadata.Response.Broker::nodeId).toList();
    String text = Objects.requireNonNullElse(input.search(), "").strip().toLowerCase(Locale.ROOT);
    List<Metadata.Response.Topic> matching =
        metadata.topics().stream()
            .filter(topic -> input.internal() || !topic.isInternal())
            .filter(topic -> name(topic).toLowerCase(Locale.ROOT).contains(text))
            .toList();

    // Sizes and offsets are fetched only for the topics on the requested page. Sorting by size is
    // the exception: it needs the sizes of all matching topics.
    Set<String> warnings = new LinkedHashSet<>();
    SortKey sort = Objects.requireNonNullElse(input.sort(), SortKey.NAME);
    Map<String, Long> allSizes =
        sort == SortKey.SIZE ? sizes(kafka, brokers, matching, warnings) : Map.of();
    ListPage<Metadata.Response.Topic> page =
        ListPage.of(
            matching.stream().sorted(order(sort, allSizes)).toList(),
            input.page(),
            input.pageSize());
    Map<String, Long> sizes =
        sort == SortKey.SIZE ? allSizes : sizes(kafka, brokers, page.items(), warnings);
    Map<String, Long> records = recordCounts(kafka, page.items(), warnings);
    return new TopicListPage(
        page.map(each -> {
          ListedTopic topic = ListedTopic.of(each, servers);
          return new TopicSummary(
              topic.name(),
              topic.internal(),
              topic.partitions(),
              topic.replicationFactor(),
              topic.health(),
              records.get(topic.name()),
              sizes.get(topic.name()));
        }),
        List.copyOf(warnings));
  }

  private static Comparator<Metadata.Response.Topic> order(SortKey sort, Map<String, Long> sizes) {
    ToLongFunction<Metadata.Response.Topic> magnitude =
        topic ->
            switch (sort) {
              case NAME -> 0;
              case PARTITIONS -> topic.partitions().size();
              case SIZE -> sizes.getOrDefault(name(topic), 0L);
              case HEALTH -> PartitionHealth.of(topic).compareTo(PartitionHealth.HEALTHY);
            };
    return Comparator.comparingLong(magnitude).reversed().thenComparing(TopicListPage::name);
  }

  private static Map<String, Long> sizes(
      KafkaClusterClient kafka,
      List<Integer> brokers,
      Collection<Metadata.Response.Topic> topics,
      Set<String> warnings) {
    Map<String, Long> sizes = new HashMap<>();
    LogDirUsage.fetch(kafka, brokers, topics, warnings::add)
        .partitionSizes()
        .forEach((partition, size) -> sizes.merge(partition.topic(), size, Long::sum));
    return sizes;
  }

  private static Map<String, Long> recordCounts(
      KafkaClusterClient kafka, List<Metadata.Response.Topic> topics, Set<String> warnings) {
    PartitionLeaders leaders = kafka.leaders(topics);
    Map<PartitionId, Long> starts = leaders.offsets(TopicCalls.EARLIEST, warnings::add);
    Map<String, Long> counts = new HashMap<>();
    leaders
        .offsets(TopicCalls.LATEST, warnings::add)
        .forEach((partition, end) ->
            counts.merge(partition.topic(), end - starts.getOrDefault(partition, end), Long::sum));
    return counts;
  }

  private static String name(Metadata.Response.Topic topic) {
    return String.valueOf(topic.name());
  }
}
