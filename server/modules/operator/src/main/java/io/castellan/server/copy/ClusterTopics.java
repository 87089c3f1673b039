package io.castellan.server.copy;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The chosen topics of a cluster at one moment.
 *
 * @param failures the topics that exist but could not be described, each with the reason
 */
public record ClusterTopics(
    String clusterId,
    int brokers,
    SortedMap<String, TopicSpec> topics,
    SortedMap<String, String> failures) {
  static final int TOPICS_PER_REQUEST = 200;

  /** Describes the topics that the user may see, without Kafka's internal ones. */
  public static ClusterTopics describe(ClusterClient client, Predicate<String> chosen) {
    Metadata.Response metadata = client.allMetadata();
    var found =
        new ClusterTopics(
            String.valueOf(metadata.clusterId()),
            metadata.brokers().size(),
            new TreeMap<>(),
            new TreeMap<>());
    for (var topic : metadata.topics()) {
      String name = String.valueOf(topic.name());
      if (!topic.isInternal() && chosen.test(name)) {
        // A partition has further replicas while it moves.
        int replicas =
            topic.partitions().stream()
                .mapToInt(partition -> partition.replicaNodes().size())
                .min()
                .orElse(1);
        found.topics.put(
            name,
            new TopicSpec(
                TopicSpec.originOf(metadata.clusterId(), name, topic.topicId()),
                topic.partitions().size(),
                replicas,
                new TreeMap<>()));
        found.check(name, topic.errorCode());
      }
    }
    for (List<String> names : RequestBatches.of(found.topics.keySet(), TOPICS_PER_REQUEST)) {
      for (var result : client.sendToAnyBroker(ConfigCalls.describeTopics(names, null))) {
        Map<String, String> config =
            requireNonNull(found.topics.get(result.target().name())).config();
        for (var entry : result.entries()) {
          if (entry.value() != null
              && (entry.source() == ConfigSource.TOPIC
                  || CopiedConfig.PINNED.contains(entry.name()))) {
            config.put(entry.name(), entry.value());
          }
        }
        found.check(result.target().name(), result.error().code().code());
      }
    }
    return found;
  }

  private void check(String name, short errorCode) {
    if (errorCode != ErrorCode.NONE.code()) {
      topics.remove(name);
      failures.put(
          name,
          ClusterException.describe(
              errorCode,
              null,
              "describe the config of topic " + name + " in cluster " + clusterId));
    }
  }
}
