package io.castellan.server.balance;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.balance.core.Move;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Undoes a run's moves in progress, and removes its throttle. */
public final class RunCanceller {
  private RunCanceller() {}

  /** Ends the unfinished run, wherever it runs. Without one, it only removes leftover throttles. */
  public static void cancel(ClusterClient client, Consumer<String> notices) {
    BalanceState state = BalanceState.fetch(client);
    BalanceGoal goal = state.unfinished();
    if (goal == null) {
      new MoveThrottle(client).remove();
      return;
    }
    ReassignmentCalls.cancel(client, List.of()); // Fails without the permission.
    BalanceState.Claim claim = state.take(client, goal, true);
    undo(client, List.of(), notices);
    BalanceState.fetch(client).release(client, claim);
    notices.accept("Cancelled the " + goal + ".");
  }

  /**
   * Takes the moves that the caller has started, which it knows better than the topics' lists do.
   */
  static void undo(ClusterClient client, List<Move> known, Consumer<String> notices) {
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
    failures.forEach(failure -> notices.accept(failure.getMessage()));
    throttle.remove();
    if (!own.isEmpty()) {
      notices.accept(
          "Undid "
              + count(own.size() - failures.size(), "move")
              + " in progress, and removed the throttle. Completed moves stay.");
    }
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
