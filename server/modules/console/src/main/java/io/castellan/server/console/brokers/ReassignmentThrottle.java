package io.castellan.server.console.brokers;

import static io.castellan.server.balance.MoveThrottle.RATE_KEYS;
import static io.castellan.server.balance.MoveThrottle.REPLICA_KEYS;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.server.balance.core.Move;
import io.castellan.server.console.client.KafkaClusterClient;
import io.castellan.server.console.client.KafkaErrorTranslator;
import io.castellan.server.console.client.MetadataPropagationWaiter;
import io.castellan.server.console.common.ConsoleException;
import io.castellan.server.console.web.OpenApiDescription;
import io.castellan.server.kafkaclient.BulkConfigRequests;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The replication throttle of a cluster (KIP-73): a rate on brokers, and lists of throttled
 * replicas on topics. The web console sets the same configs as kafka-reassign-partitions.sh, so
 * each tool can remove a throttle that the other has set.
 */
public record ReassignmentThrottle(
    List<BrokerRate> brokers,
    @OpenApiDescription("The topics that list throttled replicas") List<String> topics) {

  private static final List<String> UNSET = List.of("", "");
  private static final byte DYNAMIC_BROKER_SOURCE = 2;
  private static final int TOPICS_PER_REQUEST = 1_000;

  /** The replication throttle rate of one broker. */
  public record BrokerRate(
      int broker,
      @OpenApiDescription(
              "The lower of the leader and follower rates; null if the broker hides them")
          @Nullable Long bytesPerSecond) {}

  /** Returns whether any broker or topic has a replication throttle config. */
  public boolean exists() {
    return !brokers.isEmpty() || !topics.isEmpty();
  }

  /**
   * Fetches the replication throttle configs of the live brokers and of the topics. Resources that
   * the user may not describe are omitted.
   */
  static ReassignmentThrottle fetch(
      KafkaClusterClient kafka, ClusterReplicaAssignment cluster, Consumer<String> onFailure) {
    List<String> names =
        cluster.partitions().keySet().stream().map(PartitionId::topic).distinct().toList();
    List<String> throttled = new ArrayList<>();
    for (List<String> batch : batches(names)) {
      for (DescribeConfigs.Response.Result topic :
          kafka
              .sendToAnyBroker(
                  BulkConfigRequests.describe(BulkConfigRequests.TOPIC, batch, REPLICA_KEYS))
              .results()) {
        if (topic.configs().stream().anyMatch(c -> c.value() != null && !c.value().isEmpty())) {
          throttled.add(topic.resourceName());
        }
      }
    }
    return new ReassignmentThrottle(
        fetchRates(kafka, cluster.liveBrokers().keySet(), onFailure), throttled);
  }

  static List<BrokerRate> fetchRates(
      KafkaClusterClient kafka, Set<Integer> brokerIds, Consumer<String> onFailure) {
    Map<Integer, KafkaCall<?, DescribeConfigs.Response>> calls = new TreeMap<>();
    brokerIds.forEach(id -> calls.put(id, BulkConfigRequests.describeBroker(id, RATE_KEYS)));
    List<BrokerRate> rates = new ArrayList<>();
    kafka
        .sendToEach(calls, onFailure)
        .forEach(
            (id, response) -> {
              DescribeConfigs.Response.Result result = response.results().get(0);
              if (result.errorCode() != ErrorCode.NONE.code()) {
                onFailure.accept(
                    ClusterException.describe(
                        result.errorCode(), result.errorMessage(), "read replication throttles"));
              }
              List<DescribeConfigs.Response.ResourceResult> set =
                  result.configs().stream()
                      .filter(config -> config.configSource() == DYNAMIC_BROKER_SOURCE)
                      .toList();
              if (!set.isEmpty()) {
                rates.add(new BrokerRate(id, lowestRate(set)));
              }
            });
    return rates;
  }

  private static @Nullable Long lowestRate(List<DescribeConfigs.Response.ResourceResult> configs) {
    return configs.stream()
        .map(config -> String.valueOf(config.value()).strip())
        .filter(value -> value.matches("\\d{1,18}"))
        .map(Long::valueOf)
        .min(Long::compare)
        .orElse(null);
  }

  /**
   * Sets a replication throttle for the reassignments that copy data. Existing replicas are
   * throttled as leaders, and new replicas as followers. Brokers that are down are skipped, because
   * their config cannot be changed.
   */
  static void apply(
      KafkaClusterClient kafka, List<Move> moves, Set<Integer> liveBrokers, long bytesPerSecond) {
    Map<String, List<Move>> byTopic = new TreeMap<>();
    Set<Integer> involved = new TreeSet<>();
    for (Move move : moves) {
      if (!move.adding().isEmpty()) {
        byTopic.computeIfAbsent(move.partition().topic(), topic -> new ArrayList<>()).add(move);
        involved.addAll(move.from());
        involved.addAll(move.to());
      }
    }
    involved.retainAll(liveBrokers);
    Map<String, List<String>> lists = new TreeMap<>();
    byTopic.forEach(
        (topic, ofTopic) ->
            lists.put(
                topic,
                List.of(replicaList(ofTopic, Move::from), replicaList(ofTopic, Move::adding))));
    alterTopics(kafka, lists);
    String rate = Long.toString(bytesPerSecond);
    involved.forEach(id -> alterBroker(kafka, id, List.of(rate, rate)));
    // Wait until the brokers report the throttle rate. A broker that has not applied it yet would
    // replicate at full speed.
    MetadataPropagationWaiter.await(
        () ->
            fetchRates(kafka, involved, failure -> {}).stream()
                    .filter(r -> r.bytesPerSecond() == null || r.bytesPerSecond() == bytesPerSecond)
                    .count()
                == involved.size());
  }

  private static String replicaList(List<Move> moves, Function<Move, List<Integer>> brokerIds) {
    return moves.stream()
        .flatMap(
            move ->
                brokerIds.apply(move).stream().map(id -> move.partition().partition() + ":" + id))
        .sorted()
        .collect(Collectors.joining(","));
  }

  /** Removes the throttle from all live brokers and all topics. */
  static void remove(KafkaClusterClient kafka) {
    ClusterReplicaAssignment cluster = ClusterReplicaAssignment.fetch(kafka);
    ReassignmentThrottle throttle =
        fetch(
            kafka,
            cluster,
            failure -> {
              throw ConsoleException.conflict("The throttle was not removed. " + failure);
            });
    throttle.brokers().forEach(rate -> alterBroker(kafka, rate.broker(), UNSET));
    alterTopics(
        kafka, throttle.topics().stream().collect(Collectors.toMap(name -> name, name -> UNSET)));
    MetadataPropagationWaiter.await(() -> !fetch(kafka, cluster, failure -> {}).exists());
  }

  private static void alterBroker(KafkaClusterClient kafka, int id, List<String> rates) {
    Map<String, List<String>> values = Map.of(Integer.toString(id), rates);
    check(
        kafka.send(id, BulkConfigRequests.alter(BulkConfigRequests.BROKER, RATE_KEYS, values)),
        "broker");
  }

  private static void alterTopics(KafkaClusterClient kafka, Map<String, List<String>> lists) {
    for (List<String> batch : batches(List.copyOf(lists.keySet()))) {
      Map<String, List<String>> values = new TreeMap<>(lists);
      values.keySet().retainAll(Set.copyOf(batch));
      check(
          kafka.sendToAnyBroker(
              BulkConfigRequests.alter(BulkConfigRequests.TOPIC, REPLICA_KEYS, values)),
          "topic");
    }
  }

  private static void check(IncrementalAlterConfigs.Response response, String resourceType) {
    for (IncrementalAlterConfigs.Response.AlterConfigsResourceResponse result :
        response.responses()) {
      KafkaErrorTranslator.check(
          result.errorCode(),
          result.errorMessage(),
          "change the throttle of " + resourceType + " " + result.resourceName());
    }
  }

  private static List<List<String>> batches(List<String> topics) {
    List<List<String>> batches = new ArrayList<>();
    for (int from = 0; from < topics.size(); from += TOPICS_PER_REQUEST) {
      batches.add(topics.subList(from, Math.min(topics.size(), from + TOPICS_PER_REQUEST)));
    }
    return batches;
  }
}
