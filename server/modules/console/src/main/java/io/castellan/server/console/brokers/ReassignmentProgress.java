package io.castellan.server.console.brokers;

import static io.castellan.server.console.client.KafkaClusterClient.ADMIN_TIMEOUT_MS;

import io.castellan.kafka.protocol.message.ListPartitionReassignments;
import io.castellan.server.console.brokers.ReassignmentPlanner.Move;
import io.castellan.server.console.client.KafkaClusterClient;
import io.castellan.server.console.client.KafkaErrorTranslator;
import io.castellan.server.console.client.LogDirUsage;
import io.castellan.server.console.client.PartitionId;
import io.castellan.server.console.common.ListPage;
import io.castellan.server.console.web.OpenApiDescription;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.ArrayList;
import java.util.Comparator;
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
    List<String> warnings) {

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

  static ReassignmentProgress fetch(UserSession session, ProgressPage input) {
    KafkaClusterClient kafka = session.kafka();
    List<Move> moves = fetchMoves(kafka);
    ClusterReplicaAssignment cluster = ClusterReplicaAssignment.fetch(kafka);
    Set<String> warnings = new LinkedHashSet<>();
    Set<Integer> brokers = moves.isEmpty() ? Set.of() : cluster.liveBrokers().keySet();
    LogDirUsage usage = LogDirUsage.fetch(kafka, brokers, null, warnings::add);
    Map<PartitionId, Long> sizes = usage.partitionSizes();
    Map<Integer, Map<PartitionId, Long>> sizesByBroker = new HashMap<>();
    usage
        .byBroker()
        .forEach(
            (id, directories) ->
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
        List.copyOf(warnings));
  }

  /** Returns the reassignments in progress, sorted by partition. */
  static List<Move> fetchMoves(KafkaClusterClient kafka) {
    ListPartitionReassignments.Response response =
        kafka.sendToController(
            KafkaCall.of(
                new ListPartitionReassignments.Request(ADMIN_TIMEOUT_MS, null),
                ListPartitionReassignments.Response.class));
    KafkaErrorTranslator.check(response.errorCode(), response.errorMessage(), "list reassignments");
    List<Move> moves = new ArrayList<>();
    for (ListPartitionReassignments.Response.OngoingTopicReassignment topic : response.topics()) {
      for (ListPartitionReassignments.Response.OngoingPartitionReassignment partition :
          topic.partitions()) {
        moves.add(
            new Move(
                new PartitionId(topic.name(), partition.partitionIndex()),
                without(partition.replicas(), partition.addingReplicas()),
                without(partition.replicas(), partition.removingReplicas())));
      }
    }
    moves.sort(Comparator.comparing(Move::partition));
    return moves;
  }

  private static List<Integer> without(List<Integer> replicas, List<Integer> excluded) {
    return replicas.stream().filter(replica -> !excluded.contains(replica)).toList();
  }
}
