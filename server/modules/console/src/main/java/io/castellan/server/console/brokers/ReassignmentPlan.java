package io.castellan.server.console.brokers;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.console.brokers.ReassignmentPlanner.Move;
import io.castellan.server.console.client.KafkaClusterClient;
import io.castellan.server.console.client.LogDirUsage;
import io.castellan.server.console.client.PartitionId;
import io.castellan.server.console.common.ConsoleException;
import io.castellan.server.console.common.ListPage;
import io.castellan.server.console.common.NumberAndTimeFormatter;
import io.castellan.server.console.web.OpenApiDescription;
import io.castellan.server.console.web.UserSession;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A proposed partition reassignment, with one result page of the partitions that it would move.
 *
 * @param warnings messages about cluster data that could not be fetched
 */
public record ReassignmentPlan(
    @OpenApiDescription("Identifies these moves; pass it to execute them") String planId,
    int replicasToCopy,
    @OpenApiDescription("Null if the size of a partition is unknown") @Nullable Long bytesToCopy,
    @OpenApiDescription(
            "Partitions that the plan leaves out because they have no leader to copy from")
        int leaderlessPartitions,
    List<BrokerChange> brokers,
    ListPage<PlannedMove> moves,
    List<String> warnings) {

  /**
   * The parameters of a request for a reassignment plan: the brokers to drain or the topic to
   * change, if any, and the result page.
   */
  public record PlanGoal(
      @OpenApiDescription("The brokers to drain; none to balance the cluster") List<Integer> drain,
      @OpenApiDescription("The topic whose replication factor is to change") @Nullable String topic,
      @Nullable Integer replicationFactor,
      @Nullable Integer page,
      @Nullable Integer pageSize) {
    public PlanGoal {
      if ((topic == null) != (replicationFactor == null) || (topic != null && !drain.isEmpty())) {
        throw ConsoleException.badRequest(
            "topic and replicationFactor go together, and not with drain.");
      }
    }

    /** Returns what the plan is to do, such as {@code drain broker 3}. */
    public String purpose() {
      if (topic != null) {
        return "set the replication factor of topic " + topic + " to " + replicationFactor;
      }
      return drain.isEmpty()
          ? "balance the cluster"
          : "drain broker " + NumberAndTimeFormatter.list(drain);
    }
  }

  /** The load of a broker before and after the reassignment. */
  public record BrokerChange(
      int id,
      @Nullable String rack,
      int replicasBefore,
      int replicasAfter,
      int preferredLeadersBefore,
      int preferredLeadersAfter) {}

  /**
   * The planned reassignment of one partition. The first broker in each replica list is the
   * preferred leader.
   */
  public record PlannedMove(
      String topic,
      int partition,
      List<Integer> from,
      List<Integer> to,
      @OpenApiDescription("Empty if replicas are only reordered or removed") List<Integer> adding,
      @Nullable Long bytesToCopy) {}

  static ReassignmentPlan fetch(UserSession session, PlanGoal input) {
    KafkaClusterClient kafka = session.kafka();
    ClusterReplicaAssignment cluster = fetchStableAssignment(kafka);
    List<Move> moves = propose(kafka, cluster, input);
    Set<String> warnings = new LinkedHashSet<>();
    Map<PartitionId, Long> sizes =
        LogDirUsage.fetch(kafka, cluster.liveBrokers().keySet(), null, warnings::add)
            .partitionSizes();
    List<PlannedMove> planned =
        moves.stream().map(move -> describe(move, sizes.get(move.partition()))).toList();
    List<Long> knownBytes =
        planned.stream().map(PlannedMove::bytesToCopy).filter(Objects::nonNull).toList();
    return new ReassignmentPlan(
        idOf(moves),
        planned.stream().mapToInt(move -> move.adding().size()).sum(),
        knownBytes.size() < planned.size() ? null : knownBytes.stream().reduce(0L, Long::sum),
        (int)
            cluster.partitions().entrySet().stream()
                .filter(p -> input.topic() == null || p.getKey().topic().equals(input.topic()))
                .filter(p -> p.getValue().leaderId() < 0)
                .count(),
        brokerChanges(cluster, moves),
        ListPage.of(planned, input.page(), input.pageSize()),
        List.copyOf(warnings));
  }

  /**
   * Fetches the replica assignment. Fails while a reassignment is in progress, because the metadata
   * then lists both the old and the new replicas.
   */
  static ClusterReplicaAssignment fetchStableAssignment(KafkaClusterClient kafka) {
    if (!ReassignmentProgress.fetchMoves(kafka).isEmpty()) {
      throw ConsoleException.conflict(
          "A reassignment is in progress. Wait until it completes, or cancel it.");
    }
    return ClusterReplicaAssignment.fetch(kafka);
  }

  static List<Move> propose(
      KafkaClusterClient kafka, ClusterReplicaAssignment cluster, PlanGoal goal) {
    if (goal.topic() != null && goal.replicationFactor() != null) {
      return ReplicationPlan.propose(kafka, cluster, goal.topic(), goal.replicationFactor());
    }
    Set<Integer> drained = Set.copyOf(goal.drain());
    drained.forEach(cluster::requireKnown);
    List<ReassignmentPlanner.Broker> targets = new ArrayList<>();
    for (int id : cluster.brokerIds()) {
      Metadata.Response.Broker broker = cluster.liveBrokers().get(id);
      if (drained.contains(id)) {
        continue;
      }
      if (broker == null) {
        throw ConsoleException.conflict(
            "Broker %d is down, so a reassignment that keeps its replicas could not complete."
                    .formatted(id)
                + " Start it, or select it to be drained.");
      }
      targets.add(new ReassignmentPlanner.Broker(id, broker.rack()));
    }
    Map<PartitionId, List<Integer>> assignment = cluster.replicas();
    cluster
        .partitions()
        .forEach(
            (id, partition) -> {
              if (partition.leaderId() < 0) {
                assignment.remove(id);
              }
            });
    return drained.isEmpty()
        ? ReassignmentPlanner.balance(targets, assignment)
        : ReassignmentPlanner.drain(targets, assignment);
  }

  /**
   * Returns the id of a reassignment plan: a hash of the current and target replicas of every
   * partition that the plan moves.
   */
  static String idOf(List<Move> moves) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      moves.forEach(move -> digest.update(move.toString().getBytes(StandardCharsets.UTF_8)));
      return HexFormat.of().formatHex(digest.digest(), 0, 16);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private static PlannedMove describe(Move move, @Nullable Long sizeBytes) {
    List<Integer> adding = move.adding();
    Long bytes = adding.isEmpty() ? Long.valueOf(0) : sizeBytes;
    return new PlannedMove(
        move.partition().topic(),
        move.partition().partition(),
        move.from(),
        move.to(),
        adding,
        bytes == null ? null : bytes * adding.size());
  }

  private static List<BrokerChange> brokerChanges(
      ClusterReplicaAssignment cluster, List<Move> moves) {
    Map<PartitionId, List<Integer>> before = cluster.replicas();
    Map<PartitionId, List<Integer>> after = new HashMap<>(before);
    moves.forEach(move -> after.put(move.partition(), move.to()));
    Map<Integer, Integer> replicasBefore =
        ClusterReplicaAssignment.countByBroker(before.values(), r -> r);
    Map<Integer, Integer> replicasAfter =
        ClusterReplicaAssignment.countByBroker(after.values(), r -> r);
    Map<Integer, Integer> leadersBefore =
        ClusterReplicaAssignment.countByBroker(before.values(), r -> r.subList(0, 1));
    Map<Integer, Integer> leadersAfter =
        ClusterReplicaAssignment.countByBroker(after.values(), r -> r.subList(0, 1));
    List<BrokerChange> changes = new ArrayList<>();
    for (int id : cluster.brokerIds()) {
      Metadata.Response.Broker broker = cluster.liveBrokers().get(id);
      changes.add(
          new BrokerChange(
              id,
              broker == null ? null : broker.rack(),
              replicasBefore.getOrDefault(id, 0),
              replicasAfter.getOrDefault(id, 0),
              leadersBefore.getOrDefault(id, 0),
              leadersAfter.getOrDefault(id, 0)));
    }
    return changes;
  }
}
