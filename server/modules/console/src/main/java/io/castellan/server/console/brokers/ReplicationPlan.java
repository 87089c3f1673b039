package io.castellan.server.console.brokers;

import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.Move;
import io.castellan.server.balance.core.ReassignmentPlanner;
import io.castellan.server.console.web.FileDownloadResponse;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;

/** Plans a change of a topic's replication factor. */
final class ReplicationPlan {
  private static final int RECOMMENDED_REPLICAS = 3;
  private static final String MIN_ISR = "min.insync.replicas";

  private ReplicationPlan() {}

  record Selection(String topic) {}

  /**
   * Returns the moves for the topic's partitions that have a leader.
   *
   * @throws OperationException if they could not complete, or would leave too few replicas for
   *     writes
   */
  static List<Move> propose(
      KafkaClusterClient kafka, ClusterLoad cluster, String topic, int factor) {
    kafka.topic(topic); // Says why a topic is missing.
    int live = cluster.brokers().size();
    if (factor < 1 || factor > live) {
      throw OperationException.badRequest(
          "The replication factor must be at least 1, and the cluster has "
              + NumberAndTimeFormatter.count(live, "live broker")
              + ".");
    }
    List<Move> moves = ReassignmentPlanner.resize(cluster, topic, factor);
    for (Move move : moves) {
      for (int id : move.to()) {
        if (!cluster.brokers().containsKey(id)) {
          throw OperationException.conflict(
              "Broker "
                  + id
                  + " is down and has a replica of "
                  + move.partition()
                  + ", so the reassignment could not complete. Start it, or drain it first.");
        }
      }
    }
    if (moves.stream().anyMatch(move -> move.adding().isEmpty())) {
      checkMinIsr(kafka, topic, factor);
    }
    return moves;
  }

  private static void checkMinIsr(KafkaClusterClient kafka, String topic, int factor) {
    String minIsr = kafka.configs().value(ConfigTarget.topic(topic), MIN_ISR);
    if (!minIsr.isEmpty() && Integer.parseInt(minIsr.strip()) > factor) {
      throw OperationException.conflict(
          "Topic "
              + topic
              + " has "
              + MIN_ISR
              + "="
              + minIsr
              + ", which is more than the new replication factor. Lower it first.");
    }
  }

  /** Writes a file for {@code kafka-reassign-partitions.sh} that gives a topic three replicas. */
  static FileDownloadResponse download(UserSession session, Selection input) {
    String topic = session.kafka().topic(input.topic()).name();
    ClusterLoad cluster = ClusterReplicaAssignment.fetch(session.kafka()).withoutSizes();
    // The topic exists, so its name needs no escaping.
    String json =
        ReassignmentPlanner.resize(
                cluster, input.topic(), Math.min(RECOMMENDED_REPLICAS, cluster.brokers().size()))
            .stream()
            .filter(move -> !move.adding().isEmpty())
            .map(move ->
                "  {\"topic\": \"%s\", \"partition\": %s, \"replicas\": %s}"
                    .formatted(topic, move.partition().partition(), move.to()))
            .collect(Collectors.joining(",\n", "{\"version\": 1, \"partitions\": [\n", "\n]}\n"));
    return new FileDownloadResponse(
        topic + ".json", "application/json", json.getBytes(StandardCharsets.UTF_8));
  }
}
