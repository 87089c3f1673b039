package io.castellan.server.console.brokers;

import io.castellan.server.balance.BalanceGoal;
import io.castellan.server.balance.ReassignmentCalls;
import io.castellan.server.balance.core.Move;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.LogDirUsage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The partition reassignments in progress, whichever tool started them, and the replication
 * throttle.
 *
 * @param warnings messages about data that could not be fetched
 */
public record ReassignmentProgress(
    ListPage<OngoingMove> partitions,
    long remainingBytes,
    ReassignmentThrottle throttle,
    @OpenApiDescription("The live brokers and those that have replicas") List<Integer> brokers,
    @OpenApiDescription("Partitions whose preferred leader is in sync but is not the leader")
        int electablePartitions,
    List<String> warnings,
    @OpenApiDescription("The batched run that is in progress or was interrupted")
        @Nullable UnfinishedRun unfinished,
    @OpenApiDescription("The progress or the outcome of this console's last batched run")
        @Nullable String runStatus) {

  /** A batched run, whichever console or command started it. */
  public record UnfinishedRun(String purpose, List<Integer> drain, boolean runsHere) {}

  /** The pagination parameters for listing the partitions that are being reassigned. */
  public record ProgressPage(@Nullable Integer page, @Nullable Integer pageSize) {}

  /**
   * A partition that is being reassigned. {@code copiedBytes} and {@code totalBytes} are summed
   * over the replicas being added.
   */
  public record OngoingMove(
      String topic,
      int partition,
      List<Integer> from,
      List<Integer> to,
      long copiedBytes,
      long totalBytes) {}

  static ReassignmentProgress fetch(UserSession session, ProgressPage input, BackgroundRun run) {
    KafkaClusterClient kafka = session.kafka();
    List<Move> moves = ReassignmentCalls.ongoing(kafka.cluster());
    BalanceGoal goal = BalanceCalls.state(kafka).unfinished();
    ClusterReplicaAssignment cluster = ClusterReplicaAssignment.fetch(kafka);
    Set<String> warnings = new LinkedHashSet<>();
    Set<Integer> brokers = moves.isEmpty() ? Set.of() : cluster.liveBrokers().keySet();
    LogDirUsage usage = LogDirUsage.fetch(kafka, brokers, null, warnings::add);
    Map<PartitionId, Long> sizes = usage.partitionSizes();
    Map<Integer, Map<PartitionId, Long>> sizesByBroker = new HashMap<>();
    usage
        .byBroker()
        .forEach((id, directories) ->
            sizesByBroker.put(id, new LogDirUsage(Map.of(id, directories)).partitionSizes()));

    List<OngoingMove> ongoing = new ArrayList<>();
    for (Move move : moves) {
      PartitionId id = move.partition();
      long copied =
          move.adding().stream()
              .mapToLong(
                  broker -> sizesByBroker.getOrDefault(broker, Map.of()).getOrDefault(id, 0L))
              .sum();
      long total = sizes.getOrDefault(id, 0L) * move.adding().size();
      ongoing.add(
          new OngoingMove(id.topic(), id.partition(), move.from(), move.to(), copied, total));
    }
    return new ReassignmentProgress(
        ListPage.of(ongoing, input.page(), input.pageSize()),
        ongoing.stream().mapToLong(move -> move.totalBytes() - move.copiedBytes()).sum(),
        ReassignmentThrottle.fetch(kafka, cluster, warnings::add),
        List.copyOf(cluster.brokerIds()),
        cluster.electablePartitions().size(),
        List.copyOf(warnings),
        goal == null
            ? null
            : new UnfinishedRun(
                goal.toString(),
                goal.kind() == BalanceGoal.Kind.DRAIN ? List.copyOf(goal.brokers()) : List.of(),
                run.isRunning()),
        run.status());
  }
}
