package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.PartitionHealth;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Fetches {@code min.insync.replicas} for the topics that have under-replicated partitions. A fully
 * replicated partition accepts writes, because brokers cap the minimum at the replica count.
 */
final class MinIsrLookup {
  private static final String KEY = "min.insync.replicas";

  private static final int MAX_TOPICS = 1_000;

  private MinIsrLookup() {}

  /**
   * Returns {@code min.insync.replicas} by topic. If it cannot be fetched for some topic, an entry
   * is added to {@code skipped}.
   */
  static Map<String, Integer> fetch(
      KafkaClusterClient kafka, Metadata.Response metadata, List<SkippedHealthCheck> skipped) {
    List<String> topics =
        metadata.topics().stream()
            .filter(topic -> smallestIncompleteIsr(topic) < Integer.MAX_VALUE)
            .sorted(Comparator.comparingInt(MinIsrLookup::smallestIncompleteIsr))
            .map(topic -> String.valueOf(topic.name()))
            .toList();
    return fetch(kafka, topics, MAX_TOPICS, skipped);
  }

  /** Does the same for the first {@code limit} of some topics. */
  static Map<String, Integer> fetch(
      KafkaClusterClient kafka, List<String> topics, int limit, List<SkippedHealthCheck> skipped) {
    Map<String, Integer> values = new HashMap<>();
    if (topics.isEmpty()) {
      return values;
    }
    String reason =
        "Only the "
            + NumberAndTimeFormatter.count(limit, "topic")
            + " with the smallest ISR are checked.";
    try {
      for (DescribedConfig config :
          kafka.sendToAnyBroker(
              ConfigCalls.describeTopics(topics.stream().limit(limit).toList(), List.of(KEY)))) {
        if (config.error().failed()) {
          reason = config.error().describe("describe their config");
        }
        config
            .value(KEY)
            .ifPresent(
                value -> values.put(config.target().name(), Integer.parseInt(value.strip())));
      }
    } catch (OperationException e) {
      reason = e.getMessage();
    }
    if (values.size() < topics.size()) {
      skipped.add(
          new SkippedHealthCheck(
              KEY + " of " + NumberAndTimeFormatter.count(topics.size() - values.size(), "topic"),
              reason,
              ClusterProblemKind.UNDER_MIN_ISR));
    }
    return values;
  }

  private static int smallestIncompleteIsr(Metadata.Response.Topic topic) {
    return topic.partitions().stream()
        .filter(partition -> PartitionHealth.of(partition) == PartitionHealth.UNDER_REPLICATED)
        .mapToInt(partition -> partition.isrNodes().size())
        .min()
        .orElse(Integer.MAX_VALUE);
  }
}
