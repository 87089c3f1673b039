package io.castellan.server.console.topics;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.PartitionHealth;
import io.castellan.server.ops.topics.DescribedTopic;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A topic with one page of its partitions.
 *
 * @param id null if the cluster has no topic ids
 * @param warnings what could not be fetched, and why
 */
public record TopicDetails(
    String name,
    @Nullable String id,
    boolean internal,
    PartitionHealth health,
    @OpenApiDescription("End offsets minus start offsets; compacted topics hold fewer")
        long records,
    @OpenApiDescription("One replica of each partition, on disk; needs Describe on the cluster")
        @Nullable Long sizeBytes,
    @OpenApiDescription("Whether the topic uses tiered storage") boolean tiered,
    @OpenApiDescription("The sum over the partitions, if it is known for all")
        @Nullable Long uploadLag,
    @OpenApiDescription("The sum over the partitions, if it is known for all")
        @Nullable Long remoteSizeBytes,
    ListPage<DescribedTopic.PartitionDetails> partitions,
    List<String> warnings) {

  /**
   * The parameters of a request to describe a topic: its name, and which page of its partition list
   * to return.
   */
  public record Selection(String topic, @Nullable Integer page, @Nullable Integer pageSize) {}

  static TopicDetails fetch(
      UserSession session, Selection input, LocalServerStatusProvider servers) {
    Set<String> warnings = new LinkedHashSet<>();
    DescribedTopic topic =
        DescribedTopic.fetch(session.kafka(), input.topic(), servers, warnings::add);
    return new TopicDetails(
        topic.name(),
        topic.id(),
        topic.internal(),
        topic.health(),
        topic.records(),
        topic.sizeBytes(),
        topic.tiered(),
        topic.uploadLag(),
        topic.remoteSizeBytes(),
        ListPage.of(topic.partitions(), input.page(), input.pageSize()),
        List.copyOf(warnings));
  }
}
