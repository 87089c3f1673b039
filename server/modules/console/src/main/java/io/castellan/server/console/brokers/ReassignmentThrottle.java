package io.castellan.server.console.brokers;

import static io.castellan.server.balance.MoveThrottle.RATE_KEYS;
import static io.castellan.server.balance.MoveThrottle.REPLICA_KEYS;

import io.castellan.server.balance.MoveThrottle;
import io.castellan.server.balance.core.Move;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.ConfigAdmin;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.Collection;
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
    List<String> throttled =
        kafka.configs().topicValues(names, REPLICA_KEYS).entrySet().stream()
            .filter(topic -> !topic.getValue().equals(UNSET))
            .map(Map.Entry::getKey)
            .toList();
    return new ReassignmentThrottle(
        fetchRates(kafka, cluster.liveBrokers().keySet(), onFailure), throttled);
  }

  static List<BrokerRate> fetchRates(
      KafkaClusterClient kafka, Set<Integer> brokerIds, Consumer<String> onFailure) {
    Map<Integer, KafkaCall<?, DescribedConfig>> calls = new TreeMap<>();
    brokerIds.forEach(
        id -> calls.put(id, ConfigCalls.describe(ConfigTarget.broker(id), RATE_KEYS)));
    List<BrokerRate> rates = new ArrayList<>();
    kafka
        .sendToEach(calls, onFailure)
        .forEach((id, config) -> {
          if (config.error().failed()) {
            onFailure.accept(config.error().describe("read replication throttles"));
          }
          List<DescribedConfig.Entry> set = config.own();
          if (!set.isEmpty()) {
            rates.add(new BrokerRate(id, lowestRate(set)));
          }
        });
    return rates;
  }

  private static @Nullable Long lowestRate(List<DescribedConfig.Entry> configs) {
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
    Map<String, List<Move>> byTopic = MoveThrottle.copiesByTopic(moves);
    Set<Integer> involved = new TreeSet<>();
    for (Move move : byTopic.values().stream().flatMap(List::stream).toList()) {
      involved.addAll(move.from());
      involved.addAll(move.to());
    }
    involved.retainAll(liveBrokers);
    Map<String, List<String>> lists = new TreeMap<>();
    byTopic.forEach((topic, ofTopic) ->
        lists.put(
            topic, List.of(replicaList(ofTopic, Move::from), replicaList(ofTopic, Move::adding))));
    alter(kafka, lists, involved, Long.toString(bytesPerSecond));
  }

  private static String replicaList(List<Move> moves, Function<Move, List<Integer>> brokerIds) {
    return moves.stream()
        .flatMap(move ->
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
              throw OperationException.conflict("The throttle was not removed. " + failure);
            });
    alter(
        kafka,
        throttle.topics().stream().collect(Collectors.toMap(name -> name, name -> UNSET)),
        throttle.brokers().stream().map(BrokerRate::broker).toList(),
        "");
  }

  private static void alter(
      KafkaClusterClient kafka,
      Map<String, List<String>> lists,
      Collection<Integer> brokers,
      String rate) {
    ConfigAdmin configs = kafka.configs();
    configs.alterTopics(REPLICA_KEYS, lists);
    brokers.forEach(
        id -> configs.alterBroker(id, Map.of(RATE_KEYS.get(0), rate, RATE_KEYS.get(1), rate)));
  }
}
