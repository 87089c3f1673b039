package io.castellan.server.ops.topics;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.LogDirUsage;
import io.castellan.server.ops.client.PartitionHealth;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A topic with its partitions. A figure that is not known is null.
 *
 * @param records end offsets minus start offsets; a compacted topic holds fewer
 * @param sizeBytes of one replica of each partition; needs Describe on the cluster
 */
public record DescribedTopic(
    String name,
    @Nullable String id,
    boolean internal,
    PartitionHealth health,
    long records,
    @Nullable Long sizeBytes,
    boolean tiered,
    @Nullable Long uploadLag,
    @Nullable Long remoteSizeBytes,
    List<PartitionDetails> partitions) {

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

  public static DescribedTopic fetch(
      KafkaClusterClient kafka,
      String name,
      LocalServerStatusProvider servers,
      Consumer<String> onFailure) {
    Metadata.Response.Topic topic = kafka.topic(name);
    Set<Integer> leaders = new TreeSet<>();
    topic.partitions().stream()
        .filter(p -> p.leaderId() >= 0)
        .forEach(p -> leaders.add(p.leaderId()));

    List<Metadata.Response.Topic> topics = List.of(topic);
    Map<PartitionId, Long> starts = kafka.leaders(topics).offsets(TopicCalls.EARLIEST, onFailure);
    Map<PartitionId, Long> ends = kafka.leaders(topics).offsets(TopicCalls.LATEST, onFailure);
    Map<PartitionId, Long> sizes =
        LogDirUsage.fetch(kafka, leaders, topics, onFailure).partitionSizes();

    Map<PartitionId, PartitionTiers> tiers =
        PartitionTiers.fetch(
            kafka,
            topic,
            starts,
            ends,
            // A broker has shown the local size only to a user who may describe the cluster.
            id -> sizes.containsKey(id) ? servers.remoteBytes(id.topic(), id.partition()) : null,
            onFailure);
    List<Metadata.Response.Partition> sorted =
        topic.partitions().stream()
            .sorted(Comparator.comparingInt(Metadata.Response.Partition::partitionIndex))
            .toList();
    return new DescribedTopic(
        name,
        topic.topicId().equals(Uuid.ZERO) ? null : topic.topicId().toString(),
        topic.isInternal() || InternalTopics.contains(servers, name),
        PartitionHealth.of(topic),
        ends.entrySet().stream()
            .mapToLong(end -> end.getValue() - starts.getOrDefault(end.getKey(), end.getValue()))
            .sum(),
        sizes.values().stream().reduce(Long::sum).orElse(null),
        !tiers.isEmpty(),
        total(tiers.values(), PartitionTiers::uploadLag),
        total(tiers.values(), PartitionTiers::remoteSizeBytes),
        sorted.stream()
            .map(partition -> {
              PartitionId id = new PartitionId(name, partition.partitionIndex());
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
            })
            .toList());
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
