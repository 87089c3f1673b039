package io.castellan.server.console.brokers;

import io.castellan.server.balance.BalancePlan;
import io.castellan.server.balance.BalanceState;
import io.castellan.server.balance.MoveThrottle;
import io.castellan.server.balance.ReassignmentCalls;
import io.castellan.server.balance.RunCanceller;
import io.castellan.server.balance.core.Move;
import io.castellan.server.console.web.NoParameters;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
          @Nullable Double throttleMibPerSecond,
      @OpenApiDescription(
              "Whether the console starts the moves in batches, and then removes its throttle")
          boolean batched) {
    PlanExecution {
      if (batched && topic != null) {
        throw OperationException.badRequest("batched is only for plans that balance or drain.");
      }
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
      throw OperationException.badRequest("The throttle must be from 0.001 to 1,000,000 MiB/s.");
    }
  }

  private static long toBytes(double mib) {
    return Math.round(mib * BYTES_PER_MIB);
  }

  static String execute(
      UserSession session, PlanExecution input, ShownPlans shown, BackgroundRun run) {
    // Check the permission first. Otherwise a user with only AlterConfigs could set the throttle,
    // fail to start the reassignment, and leave the throttle set.
    if (!session.clusterPermissions().alter()) {
      throw OperationException.forbidden("A reassignment needs Alter permission on the cluster.");
    }
    KafkaClusterClient kafka = session.kafka();
    BalanceState state = BalanceCalls.state(kafka);
    BalancePlan plan =
        shown.recall(
            input.planId(),
            input.goal().purpose(),
            ReassignmentPlan.propose(kafka, state, input.goal()));
    Double throttle = input.throttleMibPerSecond();
    if (input.batched()) {
      run.start(kafka.cluster(), plan, throttle == null ? MoveThrottle.NONE : toBytes(throttle));
      return "Started the " + plan.goal() + ".";
    } else if (state.unfinished() != null) {
      throw OperationException.conflict(
          "The " + state.unfinished() + " is unfinished. Continue it in batches, or cancel it.");
    }
    // Only a run can follow and cancel moves between disks. No reassignment depends on them.
    List<Move> steps = plan.moves().stream().flatMap(move -> move.steps().stream()).toList();
    List<Move> moves = steps.stream().filter(Move::reassigns).toList();
    if (steps.isEmpty()) {
      return "The plan has no moves.";
    } else if (moves.isEmpty()) {
      throw OperationException.conflict(
          "The plan only moves replicas between disks. Execute it in batches.");
    }
    if (throttle != null) {
      ReassignmentThrottle.apply(
          kafka, moves, plan.cluster().brokers().keySet(), toBytes(throttle));
    }
    check(ReassignmentCalls.start(kafka.cluster(), moves), moves.size());
    return "Started the reassignment of "
        + NumberAndTimeFormatter.count(moves.size(), "partition")
        + (moves.size() < steps.size()
            ? ". The moves between disks were left out, because they run only in batches."
            : ".");
  }

  static String cancel(UserSession session, NoParameters input) {
    KafkaClusterClient kafka = session.kafka();
    if (BalanceCalls.state(kafka).unfinished() != null) {
      List<String> notices = new ArrayList<>();
      RunCanceller.cancel(kafka.cluster(), notices::add);
      return String.join(" ", notices);
    }
    List<Move> moves = fetchOngoing(kafka);
    check(ReassignmentCalls.cancel(kafka.cluster(), moves), moves.size());
    String cancelled =
        "Cancelled the reassignment of "
            + NumberAndTimeFormatter.count(moves.size(), "partition")
            + ".";
    try {
      ReassignmentThrottle.remove(kafka);
      return cancelled;
    } catch (OperationException e) {
      return cancelled + " " + e.getMessage();
    }
  }

  static String setThrottle(UserSession session, ThrottleRate input) {
    KafkaClusterClient kafka = session.kafka();
    long rate = toBytes(input.throttleMibPerSecond());
    if (BalanceCalls.state(kafka).unfinished() == null) {
      ReassignmentThrottle.apply(
          kafka, fetchOngoing(kafka), Set.copyOf(kafka.cluster().liveBrokers()), rate);
    } else if (!new MoveThrottle(kafka.cluster()).setRate(rate).isEmpty()) {
      throw OperationException.conflict(
          "Some brokers keep a throttle that another tool has set. Remove that first.");
    }
    return "Set the throttle to " + NumberAndTimeFormatter.bytes(rate) + "/s.";
  }

  static String removeThrottle(UserSession session, NoParameters input) {
    if (BalanceCalls.state(session.kafka()).unfinished() != null) {
      new MoveThrottle(session.kafka().cluster())
          .setRate(MoveThrottle.NONE); // Or the run restores it.
    }
    ReassignmentThrottle.remove(session.kafka());
    return "Removed the replication throttle.";
  }

  private static List<Move> fetchOngoing(KafkaClusterClient kafka) {
    List<Move> moves = ReassignmentCalls.ongoing(kafka.cluster());
    if (moves.isEmpty()) {
      throw OperationException.conflict("No reassignment is in progress.");
    }
    return moves;
  }

  static String electPreferredLeaders(UserSession session, NoParameters input) {
    KafkaClusterClient kafka = session.kafka();
    List<PartitionId> partitions = ClusterReplicaAssignment.fetch(kafka).electablePartitions();
    if (partitions.isEmpty()) {
      return "Every preferred leader that is in sync already leads its partition.";
    }
    check(ReassignmentCalls.electPreferred(kafka.cluster(), partitions), partitions.size());
    var topics = partitions.stream().map(PartitionId::topic).distinct().toList();
    kafka
        .briefBarrier()
        .await(
            MetadataCalls.topics(topics, false),
            metadata -> ClusterReplicaAssignment.of(metadata).electablePartitions().isEmpty());
    return "Elected the preferred leader of "
        + NumberAndTimeFormatter.count(partitions.size(), "partition")
        + ".";
  }

  private static void check(Map<PartitionId, ClusterException> failures, int partitions) {
    if (!failures.isEmpty()) {
      throw OperationException.conflict(
          "%s The request failed for %d of %s."
              .formatted(
                  failures.values().iterator().next().getMessage(),
                  failures.size(),
                  NumberAndTimeFormatter.count(partitions, "partition")));
    }
  }
}
