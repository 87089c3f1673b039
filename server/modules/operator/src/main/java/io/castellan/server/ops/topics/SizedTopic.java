package io.castellan.server.ops.topics;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.LogDirUsage;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A topic with the space that it takes on the brokers' disks, which is null if none reports it.
 *
 * @param sizeBytes of one replica of each partition
 * @param diskBytes of all replicas
 */
public record SizedTopic(
    @JsonUnwrapped ListedTopic topic, @Nullable Long sizeBytes, @Nullable Long diskBytes) {

  /**
   * Returns the topics with their sizes, largest first.
   *
   * @param onFailure receives each reason why sizes are missing
   */
  public static List<SizedTopic> fetch(
      KafkaClusterClient kafka, List<ListedTopic> topics, Consumer<String> onFailure) {
    var usage = LogDirUsage.fetch(kafka, kafka.cluster().liveBrokers(), null, onFailure);
    if (usage.byBroker().values().stream().allMatch(List::isEmpty)) {
      onFailure.accept("No broker shows its sizes. They need Describe permission on the cluster.");
    }
    Map<String, Long> sizes = new HashMap<>();
    usage.partitionSizes().forEach((id, bytes) -> sizes.merge(id.topic(), bytes, Long::sum));
    Map<String, Long> disks = new HashMap<>();
    usage.byBroker().values().stream()
        .flatMap(List::stream)
        .flatMap(directory -> directory.topics().stream())
        .forEach(topic ->
            topic
                .partitions()
                .forEach(replica -> disks.merge(topic.name(), replica.partitionSize(), Long::sum)));
    return topics.stream()
        .sorted(Comparator.comparingLong(topic -> -disks.getOrDefault(topic.name(), -1L)))
        .map(topic -> new SizedTopic(topic, sizes.get(topic.name()), disks.get(topic.name())))
        .toList();
  }
}
