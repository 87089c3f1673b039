package io.castellan.server.copy;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The chosen topics of a cluster at one moment.
 *
 * @param failures the topics that exist but could not be described, each with the reason
 * @param unconfigured those of the topics for which the service has no config to tell
 */
public record ClusterTopics(
    String clusterId,
    int brokers,
    SortedMap<String, TopicSpec> topics,
    SortedMap<String, String> failures,
    SortedSet<String> unconfigured) {
  static final int TOPICS_PER_REQUEST = 200;

  /** For a service that does not show its replicas. */
  private static final int USUAL_REPLICAS = 3;

  /** Describes the topics that the user may see, without Kafka's internal ones. */
  public static ClusterTopics describe(ClusterClient client, Predicate<String> chosen) {
    Metadata.Response metadata = client.allMetadata();
    var found =
        new ClusterTopics(
            String.valueOf(metadata.clusterId()),
            metadata.brokers().size(),
            new TreeMap<>(),
            new TreeMap<>(),
            new TreeSet<>());
    for (var topic : metadata.topics()) {
      String name = String.valueOf(topic.name());
      if (!topic.isInternal() && chosen.test(name)) {
        // A partition has further replicas while it moves.
        int replicas =
            hidesReplicas(topic)
                ? USUAL_REPLICAS
                : topic.partitions().stream()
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
    found.unconfigured.addAll(found.topics.keySet());
    try {
      for (List<String> names : RequestBatches.of(found.topics.keySet(), TOPICS_PER_REQUEST)) {
        client.sendToAnyBroker(ConfigCalls.describeTopics(names, null)).forEach(found::configure);
      }
    } catch (ClusterException e) {
      if (e.error() != ErrorCode.UNSUPPORTED_VERSION) {
        throw e;
      }
    }
    // The target's defaults could delete what the source keeps.
    for (TopicSpec topic : found.topics.values()) {
      topic.config().putIfAbsent("cleanup.policy", "delete");
      topic.config().putIfAbsent("retention.ms", "-1");
      topic.config().putIfAbsent("retention.bytes", "-1");
    }
    return found;
  }

  /** Event Hubs gives its partitions a leader and no replicas. */
  static boolean hidesReplicas(Metadata.Response.Topic topic) {
    return topic.partitions().stream().anyMatch(partition -> partition.replicaNodes().isEmpty());
  }

  /** Returns a difference for each topic whose config is unknown. */
  public List<Difference> unknownConfigs() {
    return unconfigured.stream()
        .map(name ->
            Difference.Kind.CONFIG.of(
                name,
                "The source does not tell the config of topic "
                    + name
                    + ". Its copy keeps all records, unless --topic-config says otherwise."))
        .toList();
  }

  private void configure(DescribedConfig result) {
    String name = result.target().name();
    TopicSpec topic = topics.get(name);
    if (topic == null
        || result.error().is(ErrorCode.UNSUPPORTED_VERSION, ErrorCode.INVALID_REQUEST)) {
      return;
    }
    unconfigured.remove(name);
    for (var entry : result.entries()) {
      if (entry.value() != null
          && (entry.source() == ConfigSource.TOPIC || CopiedConfig.PINNED.contains(entry.name()))) {
        topic.config().put(entry.name(), entry.value());
      }
    }
    check(name, result.error().code().code());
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
