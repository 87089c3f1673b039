package io.castellan.server.console.topics;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.LogDirUsage;
import io.castellan.server.ops.client.PartitionHealth;
import io.castellan.server.ops.client.PartitionOffsetLookup;
import io.castellan.server.ops.topics.InternalTopics;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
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
    ListPage<PartitionDetails> partitions,
    List<String> warnings) {

  /**
   * The parameters of a request to describe a topic: its name, and which page of its partition list
   * to return.
   */
  public record Selection(String topic, @Nullable Integer page, @Nullable Integer pageSize) {}

  /**
   * One partition of the topic.
   *
   * @param leader null if the partition is offline
   * @param tiers null unless the topic is tiered
   */
  public record PartitionDetails(
      int partition,
      @Nullable Integer leader,
      List<Integer> replicas,
      List<Integer> isr,
      PartitionHealth health,
      @Nullable Long startOffset,
      @Nullable Long endOffset,
      @Nullable Long sizeBytes,
      @Nullable PartitionTiers tiers) {}

  static TopicDetails fetch(
      UserSession session, Selection input, LocalServerStatusProvider servers) {
    KafkaClusterClient kafka = session.kafka();
    Metadata.Response.Topic topic = kafka.topic(input.topic());
    Set<Integer> leaders = new TreeSet<>();
    topic.partitions().stream()
        .filter(p -> p.leaderId() >= 0)
        .forEach(p -> leaders.add(p.leaderId()));

    Set<String> warnings = new LinkedHashSet<>();
    List<Metadata.Response.Topic> topics = List.of(topic);
    Map<PartitionId, Long> starts =
        PartitionOffsetLookup.fetch(kafka, topics, TopicCalls.EARLIEST, warnings::add);
    Map<PartitionId, Long> ends =
        PartitionOffsetLookup.fetch(kafka, topics, TopicCalls.LATEST, warnings::add);
    Map<PartitionId, Long> sizes =
        LogDirUsage.fetch(kafka, leaders, topics, warnings::add).partitionSizes();

    Map<PartitionId, PartitionTiers> tiers =
        PartitionTiers.fetch(
            kafka,
            topic,
            starts,
            ends,
            // A broker has shown the local size only to a user who may describe the cluster.
            id -> sizes.containsKey(id) ? servers.remoteBytes(id.topic(), id.partition()) : null,
            warnings::add);
    List<Metadata.Response.Partition> sorted =
        topic.partitions().stream()
            .sorted(Comparator.comparingInt(Metadata.Response.Partition::partitionIndex))
            .toList();
    return new TopicDetails(
        input.topic(),
        topic.topicId().equals(Uuid.ZERO) ? null : topic.topicId().toString(),
        topic.isInternal() || InternalTopics.contains(servers, input.topic()),
        PartitionHealth.of(topic),
        ends.entrySet().stream()
            .mapToLong(end -> end.getValue() - starts.getOrDefault(end.getKey(), end.getValue()))
            .sum(),
        sizes.values().stream().reduce(Long::sum).orElse(null),
        !tiers.isEmpty(),
        total(tiers.values(), PartitionTiers::uploadLag),
        total(tiers.values(), PartitionTiers::remoteSizeBytes),
        ListPage.of(sorted, input.page(), input.pageSize())
            .map(
                partition -> {
                  PartitionId id = new PartitionId(input.topic(), partition.partitionIndex());
                  return new PartitionDetails(
                      partition.partitionIndex(),
                      partition.leaderId() < 0 ? null : partition.leaderId(),
                      partition.replicaNodes(),
                      partition.isrNodes(),
                      PartitionHealth.of(partition),
                      starts.get(id),
                      ends.get(id),
                      sizes.get(id),
                      tiers.get(id));
                }),
        List.copyOf(warnings));
  }

  private static @Nullable Long total(
      Collection<PartitionTiers> all, Function<PartitionTiers, @Nullable Long> figure) {
    long total = 0;
    for (PartitionTiers tiers : all) {
      Long value = figure.apply(tiers);
      if (value == null) {
        return null;
      }
      total += value;
    }
    return all.isEmpty() ? null : total;
  }
}
