package io.castellan.server.console.brokers;

import static io.castellan.server.console.client.KafkaClusterClient.ADMIN_TIMEOUT_MS;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignablePartition;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignableTopic;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.server.console.brokers.ReassignmentPlanner.Move;
import io.castellan.server.console.client.KafkaClusterClient;
import io.castellan.server.console.client.KafkaErrorTranslator;
import io.castellan.server.console.client.MetadataPropagationWaiter;
import io.castellan.server.console.client.PartitionId;
import io.castellan.server.console.common.ConsoleException;
import io.castellan.server.console.common.NumberAndTimeFormatter;
import io.castellan.server.console.web.NoParameters;
import io.castellan.server.console.web.OpenApiDescription;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Starts, throttles and cancels reassignments, and elects preferred leaders. */
final class ReassignmentAdminActions {
  /** The lowest throttle that kafka-reassign-partitions.sh's usage text recommends. */
  private static final long MIN_THROTTLE_BYTES_PER_SECOND = 1_024;

  private static final double BYTES_PER_MIB = 1 << 20;

  private ReassignmentAdminActions() {}

  record PlanExecution(
      @OpenApiDescription("The planId of the proposed plan") String planId,
      @OpenApiDescription("The brokers to drain, as in the request for the plan")
          List<Integer> drain,
      @OpenApiDescription("As in the request for the plan") @Nullable String topic,
      @OpenApiDescription("As in the request for the plan") @Nullable Integer replicationFactor,
      @OpenApiDescription("The rate for each broker; null for no throttle")
          @Nullable Double throttleMibPerSecond) {
    PlanExecution {
      if (throttleMibPerSecond != null) {
        checkThrottle(throttleMibPerSecond);
      }
    }

    ReassignmentPlan.PlanGoal goal() {
      return new ReassignmentPlan.PlanGoal(drain, topic, replicationFactor, null, null);
    }
  }

  record ThrottleRate(@OpenApiDescription("The rate for each broker") double throttleMibPerSecond) {
    ThrottleRate {
      checkThrottle(throttleMibPerSecond);
    }
  }

  private static void checkThrottle(double mibPerSecond) {
    if (toBytes(mibPerSecond) < MIN_THROTTLE_BYTES_PER_SECOND || mibPerSecond > 1_000_000) {
      throw ConsoleException.badRequest("The throttle must be from 0.001 to 1,000,000 MiB/s.");
    }
  }

  private static long toBytes(double mib) {
    return Math.round(mib * BYTES_PER_MIB);
  }

  static String execute(UserSession session, PlanExecution input) {
    // Check the permission first. Otherwise a user with only AlterConfigs could set the throttle,
    // fail to start the reassignment, and leave the throttle set.
    if (!session.clusterPermissions().alter()) {
      throw ConsoleException.forbidden("A reassignment needs Alter permission on the cluster.");
    }
    KafkaClusterClient kafka = session.kafka();
    ClusterReplicaAssignment cluster = ReassignmentPlan.fetchStableAssignment(kafka);
    List<Move> moves = ReassignmentPlan.propose(kafka, cluster, input.goal());
    if (!ReassignmentPlan.idOf(moves).equals(input.planId())) {
      throw ConsoleException.conflict(
          "The assignment or the brokers have changed since this plan was proposed. Nothing was"
              + " moved. Request the plan again and review it.");
    }
    if (moves.isEmpty()) {
      return "The plan has no moves.";
    }
    if (input.throttleMibPerSecond() != null) {
      ReassignmentThrottle.apply(
          kafka, moves, cluster.liveBrokers().keySet(), toBytes(input.throttleMibPerSecond()));
    }
    alter(kafka, moves, false);
    return "Started the reassignment of "
        + NumberAndTimeFormatter.count(moves.size(), "partition")
        + ".";
  }

  static String cancel(UserSession session, NoParameters input) {
    KafkaClusterClient kafka = session.kafka();
    List<Move> moves = fetchOngoing(kafka);
    alter(kafka, moves, true);
    String cancelled =
        "Cancelled the reassignment of "
            + NumberAndTimeFormatter.count(moves.size(), "partition")
            + ".";
    try {
      ReassignmentThrottle.remove(kafka);
      return cancelled;
    } catch (ConsoleException e) {
      return cancelled + " " + e.getMessage();
    }
  }

  static String setThrottle(UserSession session, ThrottleRate input) {
    KafkaClusterClient kafka = session.kafka();
    long rate = toBytes(input.throttleMibPerSecond());
    Set<Integer> live =
        ClusterReplicaAssignment.of(kafka.metadata(List.of())).liveBrokers().keySet();
    ReassignmentThrottle.apply(kafka, fetchOngoing(kafka), live, rate);
    return "Set the throttle to " + NumberAndTimeFormatter.bytes(rate) + "/s.";
  }

  static String removeThrottle(UserSession session, NoParameters input) {
    ReassignmentThrottle.remove(session.kafka());
    return "Removed the replication throttle.";
  }

  private static List<Move> fetchOngoing(KafkaClusterClient kafka) {
    List<Move> moves = ReassignmentProgress.fetchMoves(kafka);
    if (moves.isEmpty()) {
      throw ConsoleException.conflict("No reassignment is in progress.");
    }
    return moves;
  }

  private static void alter(KafkaClusterClient kafka, List<Move> moves, boolean cancel) {
    Map<String, List<ReassignablePartition>> byTopic = new TreeMap<>();
    for (Move move : moves) {
      byTopic
          .computeIfAbsent(move.partition().topic(), topic -> new ArrayList<>())
          .add(new ReassignablePartition(move.partition().partition(), cancel ? null : move.to()));
    }
    List<ReassignableTopic> topics = new ArrayList<>();
    byTopic.forEach((topic, partitions) -> topics.add(new ReassignableTopic(topic, partitions)));
    AlterPartitionReassignments.Response response =
        kafka.sendToController(
            KafkaCall.of(
                new AlterPartitionReassignments.Request(ADMIN_TIMEOUT_MS, true, topics),
                AlterPartitionReassignments.Response.class));
    String attempt = (cancel ? "cancel" : "start") + " the reassignment";
    KafkaErrorTranslator.check(response.errorCode(), response.errorMessage(), attempt);
    PartitionFailures failures =
        new PartitionFailures(attempt, ErrorCode.NO_REASSIGNMENT_IN_PROGRESS);
    for (AlterPartitionReassignments.Response.ReassignableTopicResponse topic :
        response.responses()) {
      topic
          .partitions()
          .forEach(
              p -> failures.add(topic.name(), p.partitionIndex(), p.errorCode(), p.errorMessage()));
    }
    failures.throwIfAny(moves.size());
  }

  static String electPreferredLeaders(UserSession session, NoParameters input) {
    KafkaClusterClient kafka = session.kafka();
    List<PartitionId> partitions = ClusterReplicaAssignment.fetch(kafka).electablePartitions();
    if (partitions.isEmpty()) {
      return "Every preferred leader that is in sync already leads its partition.";
    }
    List<ElectLeaders.Request.TopicPartitions> topics = new ArrayList<>();
    partitions.stream()
        .collect(
            Collectors.groupingBy(
                PartitionId::topic,
                Collectors.mapping(PartitionId::partition, Collectors.toList())))
        .forEach((topic, ids) -> topics.add(new ElectLeaders.Request.TopicPartitions(topic, ids)));
    byte preferred = 0;
    ElectLeaders.Response response =
        kafka.sendToController(
            KafkaCall.of(
                new ElectLeaders.Request(preferred, topics, ADMIN_TIMEOUT_MS),
                ElectLeaders.Response.class));
    KafkaErrorTranslator.check(response.errorCode(), null, "elect preferred leaders");
    PartitionFailures failures =
        new PartitionFailures("elect the preferred leader", ErrorCode.ELECTION_NOT_NEEDED);
    for (ElectLeaders.Response.ReplicaElectionResult topic : response.replicaElectionResults()) {
      topic
          .partitionResult()
          .forEach(
              p -> failures.add(topic.topic(), p.partitionId(), p.errorCode(), p.errorMessage()));
    }
    failures.throwIfAny(partitions.size());
    MetadataPropagationWaiter.await(
        () -> ClusterReplicaAssignment.fetch(kafka).electablePartitions().isEmpty());
    return "Elected the preferred leader of "
        + NumberAndTimeFormatter.count(partitions.size(), "partition")
        + ".";
  }

  /** Collects the per-partition errors of a response, which can succeed in part. */
  private static final class PartitionFailures {
    private final String attempt;
    private final ErrorCode alreadyDone;
    private final List<String> messages = new ArrayList<>();

    PartitionFailures(String attempt, ErrorCode alreadyDone) {
      this.attempt = attempt;
      this.alreadyDone = alreadyDone;
    }

    void add(String topic, int partition, short errorCode, @Nullable String message) {
      if (errorCode != ErrorCode.NONE.code() && errorCode != alreadyDone.code()) {
        messages.add(
            KafkaErrorTranslator.describe(
                errorCode, message, attempt + " of " + topic + "-" + partition));
      }
    }

    void throwIfAny(int partitions) {
      if (!messages.isEmpty()) {
        throw ConsoleException.conflict(
            "%s The request failed for %d of %s."
                .formatted(
                    messages.get(0),
                    messages.size(),
                    NumberAndTimeFormatter.count(partitions, "partition")));
      }
    }
  }
}
