package io.castellan.server.balance;

import static io.castellan.server.kafkaclient.ClusterClient.ADMIN_TIMEOUT_MS;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignablePartition;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignableTopic;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.kafka.protocol.message.ListPartitionReassignments;
import io.castellan.server.balance.core.Move;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Lists, starts and cancels reassignments (KIP-455), and elects preferred leaders. A request can
 * succeed in part, so each returns the failures of its partitions.
 */
public final class ReassignmentCalls {
  private static final byte PREFERRED_ELECTION = 0;

  private ReassignmentCalls() {}

  /** Returns the reassignments in progress, sorted by partition. */
  public static List<Move> ongoing(ClusterClient client) {
    var request = new ListPartitionReassignments.Request(ADMIN_TIMEOUT_MS, null);
    var response =
        client.sendToController(KafkaCall.of(request, ListPartitionReassignments.Response.class));
    ClusterException.check(response.errorCode(), response.errorMessage(), "list reassignments");
    List<Move> moves = new ArrayList<>();
    for (var topic : response.topics()) {
      for (var partition : topic.partitions()) {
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

  public static Map<PartitionId, ClusterException> start(ClusterClient client, List<Move> moves) {
    return alter(client, moves, false);
  }

  public static Map<PartitionId, ClusterException> cancel(ClusterClient client, List<Move> moves) {
    return alter(client, moves, true);
  }

  private static Map<PartitionId, ClusterException> alter(
      ClusterClient client, List<Move> moves, boolean cancel) {
    Map<PartitionId, Move> byId = new TreeMap<>();
    moves.forEach(move -> byId.put(move.partition(), move));
    var topics =
        PartitionId.byTopic(
            byId,
            (index, move) -> new ReassignablePartition(index, cancel ? null : move.to()),
            ReassignableTopic::new);
    var request = new AlterPartitionReassignments.Request(ADMIN_TIMEOUT_MS, true, topics);
    var response =
        client.sendToController(KafkaCall.of(request, AlterPartitionReassignments.Response.class));
    String attempt = (cancel ? "cancel" : "start") + " the reassignment";
    ClusterException.check(response.errorCode(), response.errorMessage(), attempt);
    Map<PartitionId, ClusterException> failures = new TreeMap<>();
    for (var topic : response.responses()) {
      for (var each : topic.partitions()) {
        add(
            failures,
            new PartitionId(topic.name(), each.partitionIndex()),
            each.errorCode(),
            each.errorMessage(),
            attempt);
      }
    }
    return failures;
  }

  public static Map<PartitionId, ClusterException> electPreferred(
      ClusterClient client, List<PartitionId> partitions) {
    Map<PartitionId, PartitionId> byId = new TreeMap<>();
    partitions.forEach(id -> byId.put(id, id));
    var topics =
        PartitionId.byTopic(byId, (index, id) -> index, ElectLeaders.Request.TopicPartitions::new);
    var request = new ElectLeaders.Request(PREFERRED_ELECTION, topics, ADMIN_TIMEOUT_MS);
    var response = client.sendToController(KafkaCall.of(request, ElectLeaders.Response.class));
    ClusterException.check(response.errorCode(), null, "elect preferred leaders");
    Map<PartitionId, ClusterException> failures = new TreeMap<>();
    for (var topic : response.replicaElectionResults()) {
      for (var each : topic.partitionResult()) {
        add(
            failures,
            new PartitionId(topic.topic(), each.partitionId()),
            each.errorCode(),
            each.errorMessage(),
            "elect the preferred leader");
      }
    }
    return failures;
  }

  private static void add(
      Map<PartitionId, ClusterException> failures,
      PartitionId id,
      short errorCode,
      @Nullable String message,
      String attempt) {
    ErrorCode error = ErrorCode.forCode(errorCode);
    if (error != ErrorCode.NONE
        && error != ErrorCode.NO_REASSIGNMENT_IN_PROGRESS
        && error != ErrorCode.ELECTION_NOT_NEEDED) {
      failures.put(
          id,
          new ClusterException(
              error, ClusterException.describe(errorCode, message, attempt + " of " + id)));
    }
  }
}
