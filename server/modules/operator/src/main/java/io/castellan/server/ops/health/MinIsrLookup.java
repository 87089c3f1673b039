package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.ops.OperationException;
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
  private static final byte TOPIC_RESOURCE = 2;
  private static final int MAX_TOPICS = 1_000;

  private MinIsrLookup() {}

  /**
   * Returns {@code min.insync.replicas} by topic. If it cannot be fetched for some topic, an entry
   * is added to {@code skipped}.
   */
  static Map<String, Integer> fetch(
      KafkaClusterClient kafka, Metadata.Response metadata, List<SkippedHealthCheck> skipped) {
    List<DescribeConfigs.Request.Resource> resources =
        metadata.topics().stream()
            .filter(topic -> smallestIncompleteIsr(topic) < Integer.MAX_VALUE)
            .sorted(Comparator.comparingInt(MinIsrLookup::smallestIncompleteIsr))
            .map(
                topic ->
                    new DescribeConfigs.Request.Resource(
                        TOPIC_RESOURCE, String.valueOf(topic.name()), List.of(KEY)))
            .toList();
    Map<String, Integer> values = new HashMap<>();
    if (resources.isEmpty()) {
      return values;
    }
    String reason =
        "Only the "
            + NumberAndTimeFormatter.count(MAX_TOPICS, "topic")
            + " with the smallest ISR are checked.";
    DescribeConfigs.Request request =
        new DescribeConfigs.Request(resources.stream().limit(MAX_TOPICS).toList(), false, false);
    try {
      for (DescribeConfigs.Response.Result result :
          kafka.sendToAnyBroker(KafkaCall.of(request, DescribeConfigs.Response.class)).results()) {
        if (result.errorCode() != 0) {
          reason = ClusterException.describe(result.errorCode(), null, "describe their config");
        }
        for (DescribeConfigs.Response.ResourceResult config : result.configs()) {
          if (config.name().equals(KEY) && config.value() != null) {
            values.put(result.resourceName(), Integer.parseInt(config.value().strip()));
          }
        }
      }
    } catch (OperationException e) {
      reason = e.getMessage();
    }
    if (values.size() < resources.size()) {
      skipped.add(
          new SkippedHealthCheck(
              KEY
                  + " of "
                  + NumberAndTimeFormatter.count(resources.size() - values.size(), "topic"),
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
