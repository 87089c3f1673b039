package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.ops.client.PartitionHealth;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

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
   * is added to {@code skipped}. A topic that was deleted meanwhile is just left out.
   */
  static MinIsrValues fetch(BrokerSurvey survey, List<SkippedHealthCheck> skipped) {
    List<String> topics =
        survey.metadata().topics().stream()
            .filter(topic -> smallestIncompleteIsr(topic) < Integer.MAX_VALUE)
            .sorted(Comparator.comparingInt(MinIsrLookup::smallestIncompleteIsr))
            .map(topic -> String.valueOf(topic.name()))
            .toList();
    return fetch(survey, topics, MAX_TOPICS, skipped);
  }

  /** Does the same for the first {@code limit} of some topics. */
  static MinIsrValues fetch(
      BrokerSurvey survey, List<String> topics, int limit, List<SkippedHealthCheck> skipped) {
    Map<String, Integer> values = new HashMap<>();
    Set<String> inheriting = new TreeSet<>();
    if (topics.isEmpty()) {
      return new MinIsrValues(values, inheriting, Map.of());
    }
    int deleted = 0;
    String reason =
        "Only the "
            + NumberAndTimeFormatter.count(limit, "topic")
            + " with the smallest ISR are checked.";
    try {
      for (DescribedConfig config :
          survey
              .kafka()
              .sendToAnyBroker(
                  ConfigCalls.describeTopics(
                      topics.stream().limit(limit).toList(), List.of(KEY)))) {
        if (config.error().is(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)) {
          deleted++;
        } else if (config.error().failed()) {
          reason = config.error().describe("describe their config");
        }
        value(config).ifPresent(value -> values.put(config.target().name(), value));
        if (inherits(config)) {
          inheriting.add(config.target().name());
        }
      }
    } catch (OperationException e) {
      reason = e.getMessage();
    }
    int unknown = topics.size() - deleted - values.size();
    if (unknown > 0) {
      skipped.add(
          new SkippedHealthCheck(
              KEY + " of " + NumberAndTimeFormatter.count(unknown, "topic"),
              reason,
              ClusterProblemKind.UNDER_MIN_ISR));
    }
    return new MinIsrValues(values, inheriting, byBroker(survey, inheriting, skipped));
  }

  /** Asks each broker about one inheriting topic, which needs no permission on the cluster. */
  private static Map<Integer, Integer> byBroker(
      BrokerSurvey survey, Set<String> inheriting, List<SkippedHealthCheck> skipped) {
    Map<Integer, Integer> values = new HashMap<>();
    if (inheriting.isEmpty() || survey.brokers().size() < 2) {
      return values;
    }
    var call = ConfigCalls.describe(ConfigTarget.topic(inheriting.iterator().next()), List.of(KEY));
    try {
      BrokerSurveyor.askAll(survey.kafka(), survey.responding(), id -> call, false)
          .forEach((id, config) -> {
            if (inherits(config)) {
              value(config).ifPresent(value -> values.put(id, value));
            }
          });
    } catch (OperationException e) {
      skipped.add(
          new SkippedHealthCheck(
              KEY + " of each broker",
              String.valueOf(e.getMessage()),
              ClusterProblemKind.UNDER_MIN_ISR));
    }
    return values;
  }

  private static Optional<Integer> value(DescribedConfig config) {
    return config.value(KEY).map(value -> Integer.valueOf(value.strip()));
  }

  private static boolean inherits(DescribedConfig config) {
    return config.value(KEY).isPresent()
        && config.own().stream().noneMatch(entry -> entry.name().equals(KEY));
  }

  private static int smallestIncompleteIsr(Metadata.Response.Topic topic) {
    return topic.partitions().stream()
        .filter(partition -> PartitionHealth.of(partition) == PartitionHealth.UNDER_REPLICATED)
        .mapToInt(partition -> partition.isrNodes().size())
        .min()
        .orElse(Integer.MAX_VALUE);
  }
}
