package io.castellan.server.balance;

import static io.castellan.server.kafkaclient.ClusterClient.ADMIN_TIMEOUT_MS;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.balance.core.Move;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Lists, starts and cancels reassignments (KIP-455) and moves between disks (KIP-113), and elects
 * preferred leaders. A request can succeed in part, so each returns the failures of its partitions.
 */
public final class ReassignmentCalls {
  /** Apache's KRaft controller refuses a request that changes more than 10,000 partitions. */
  private static final int ELECTIONS_PER_REQUEST = 1_000;

  private ReassignmentCalls() {}

  /** Returns the reassignments in progress, sorted by partition. */
  public static List<Move> ongoing(ClusterClient client) {
    return client
        .sendToController(PartitionCalls.reassignments(ADMIN_TIMEOUT_MS))
        .orThrow("list reassignments")
        .stream()
        .map(move -> new Move(move.partition(), move.from(), move.to()))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  /**
   * Starts {@link Move#steps}. A broker learns a new replica's directory before it gets the
   * replica.
   */
  public static Map<PartitionId, ClusterException> start(ClusterClient client, List<Move> moves) {
    Map<Integer, Map<PartitionId, String>> paths = new TreeMap<>();
    for (Move move : moves) {
      move.directories()
          .forEach((id, path) ->
              paths.computeIfAbsent(id, key -> new TreeMap<>()).put(move.partition(), path));
    }
    Map<PartitionId, ClusterException> failures = new TreeMap<>();
    paths.forEach((id, own) -> failures.putAll(setDirectories(client, id, own)));
    failures.putAll(
        alter(
            client,
            moves.stream()
                .filter(move -> move.reassigns() && !failures.containsKey(move.partition()))
                .toList(),
            false));
    return failures;
  }

  static Map<PartitionId, ClusterException> setDirectories(
      ClusterClient client, int broker, Map<PartitionId, String> paths) {
    Map<PartitionId, AdminError> results =
        new TreeMap<>(client.send(broker, PartitionCalls.alterLogDirs(paths)));
    results
        .values()
        .removeIf(e -> e.is(ErrorCode.REPLICA_NOT_AVAILABLE, ErrorCode.NOT_LEADER_OR_FOLLOWER));
    return failures(results, "set broker " + broker + "'s log directory");
  }

  public static Map<PartitionId, ClusterException> cancel(ClusterClient client, List<Move> moves) {
    return alter(client, moves, true);
  }

  private static Map<PartitionId, ClusterException> alter(
      ClusterClient client, List<Move> moves, boolean cancel) {
    Map<PartitionId, Optional<List<Integer>>> replicas = new TreeMap<>();
    moves.forEach(
        m -> replicas.put(m.partition(), cancel ? Optional.empty() : Optional.of(m.to())));
    String attempt = (cancel ? "cancel" : "start") + " the reassignment";
    var result = client.sendToController(PartitionCalls.reassign(replicas, ADMIN_TIMEOUT_MS));
    return failures(result.orThrow(attempt), attempt);
  }

  public static Map<PartitionId, ClusterException> electPreferred(
      ClusterClient client, List<PartitionId> partitions) {
    Map<PartitionId, AdminError> results = new TreeMap<>();
    for (List<PartitionId> batch : RequestBatches.of(partitions, ELECTIONS_PER_REQUEST)) {
      var result = client.sendToController(PartitionCalls.electPreferred(batch, ADMIN_TIMEOUT_MS));
      results.putAll(result.orThrow("elect preferred leaders"));
    }
    return failures(results, "elect the preferred leader");
  }

  private static Map<PartitionId, ClusterException> failures(
      Map<PartitionId, AdminError> results, String attempt) {
    Map<PartitionId, ClusterException> failures = new TreeMap<>();
    results.forEach((id, e) -> {
      if (!e.is(
          ErrorCode.NONE, ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, ErrorCode.ELECTION_NOT_NEEDED)) {
        failures.put(id, new ClusterException(e.code(), e.describe(attempt + " of " + id)));
      }
    });
    return failures;
  }
}
