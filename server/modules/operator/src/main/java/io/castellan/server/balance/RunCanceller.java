package io.castellan.server.balance;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.Move;
import io.castellan.server.balance.core.PlanException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.PartitionCalls;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Undoes a run's moves in progress, and removes its throttle. */
public final class RunCanceller {
  private RunCanceller() {}

  /**
   * Ends the unfinished run, wherever it runs. Without one, it only removes leftover throttles.
   *
   * @throws PlanException if the cluster refuses to undo a move
   */
  public static void cancel(ClusterClient client, Consumer<String> notices) {
    BalanceState state = BalanceState.fetch(client);
    BalanceGoal goal = state.unfinished();
    if (goal == null) {
      new MoveThrottle(client).remove();
      return;
    }
    ReassignmentCalls.cancel(client, List.of()); // Fails without the permission.
    BalanceState.Claim claim = state.take(client, goal, true);
    List<String> refusals = undo(client, List.of(), notices);
    if (!refusals.isEmpty()) {
      throw new PlanException(describe(goal, refusals));
    }
    BalanceState.fetch(client).release(client, claim);
    notices.accept("Cancelled the " + goal + ".");
  }

  static String describe(BalanceGoal goal, List<String> refusals) {
    return "The %s is not cancelled, because the cluster refused to undo %s. %s The throttle stays. Cancel it again."
        .formatted(goal, count(refusals.size(), "move"), refusals.get(0));
  }

  /**
   * Returns the cluster's refusals. After one, the throttle stays, because its records tell the
   * next attempt which moves are the run's.
   *
   * @param known the moves that the caller has started, which it knows better than the records do
   */
  static List<String> undo(ClusterClient client, List<Move> known, Consumer<String> notices) {
    MoveThrottle throttle = new MoveThrottle(client);
    List<Move> own = new ArrayList<>(ReassignmentCalls.ongoing(client));
    Map<PartitionId, List<Integer>> targets = new HashMap<>();
    Stream.concat(throttle.owned(own).stream(), known.stream())
        .forEach(move -> targets.put(move.partition(), move.to()));
    own.removeIf(move -> !move.to().equals(targets.get(move.partition())));

    Map<PartitionId, List<Integer>> isrs = isrs(client, own);
    for (Move move : List.copyOf(own)) {
      if (!move.isSafeToCancel(isrs.getOrDefault(move.partition(), List.of()))) {
        own.remove(move);
        notices.accept(
            "The move of "
                + move.partition()
                + " goes on, because its new replica is in sync and an old one is not.");
      }
    }
    Collection<ClusterException> failures = ReassignmentCalls.cancel(client, own).values();
    List<String> refusals = new ArrayList<>();
    failures.stream()
        .filter(failure -> failure.error() != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
        .forEach(failure -> refusals.add(failure.getMessage()));
    int undone = own.size() - failures.size() + undoDiskMoves(client, notices, refusals::add);
    if (!refusals.isEmpty()) {
      return refusals;
    }
    throttle.remove();
    if (undone > 0) {
      notices.accept(
          "Undid "
              + count(undone, "move")
              + " in progress, and removed the throttle. Completed moves stay.");
    }
    return refusals;
  }

  /** Sends each replica to the directory that it is in, and returns how many were moving. */
  private static int undoDiskMoves(
      ClusterClient client, Consumer<String> notices, Consumer<String> onRefusal) {
    Map<Integer, List<PartitionId>> byBroker =
        BalanceState.fetch(client).records().stream()
            .filter(record -> record.kind() == MoveRecord.Kind.DISK_MOVE)
            .collect(
                Collectors.groupingBy(
                    record -> record.brokers().first(),
                    Collectors.mapping(MoveRecord::partition, Collectors.toList())));
    int undone = 0;
    for (var each : byBroker.entrySet()) {
      int broker = each.getKey();
      if (client.liveBrokers().contains(broker)) {
        undone += stayPut(client, broker, each.getValue(), repeated -> {});
        // A move that completed just before that request is now on its way back.
        stayPut(client, broker, each.getValue(), onRefusal);
      } else {
        notices.accept(
            "Broker "
                + broker
                + " is down. It completes the moves between its disks when it returns.");
      }
    }
    return undone;
  }

  private static int stayPut(
      ClusterClient client, int broker, List<PartitionId> partitions, Consumer<String> onRefusal) {
    BrokerDisks disks = new BrokerDisks(client.send(broker, PartitionCalls.logDirs(partitions)));
    Map<PartitionId, String> paths = new HashMap<>();
    Set<PartitionId> moving = new HashSet<>();
    for (PartitionId id : partitions) {
      ClusterLoad.Location location = disks.location(id);
      if (location != null) {
        paths.put(id, location.current());
        if (location.isMoving()) {
          moving.add(id);
        }
      }
    }
    ReassignmentCalls.setDirectories(client, broker, paths)
        .forEach((id, failure) -> {
          if (moving.remove(id)) {
            onRefusal.accept(failure.getMessage());
          }
        });
    return moving.size();
  }

  private static Map<PartitionId, List<Integer>> isrs(ClusterClient client, List<Move> moves) {
    Map<PartitionId, List<Integer>> isrs = new HashMap<>();
    for (var topic :
        client
            .metadata(moves.stream().map(move -> move.partition().topic()).distinct().toList())
            .topics()) {
      for (var partition : topic.partitions()) {
        isrs.put(
            new PartitionId(String.valueOf(topic.name()), partition.partitionIndex()),
            partition.isrNodes());
      }
    }
    return isrs;
  }
}
