package io.castellan.server.console.brokers;

import io.castellan.server.balance.BalancePlan;
import io.castellan.server.balance.core.Move;
import io.castellan.server.failure.OperationException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The plans that were shown last. Sizes and traffic change all the time, so a plan that is computed
 * again for its execution would seldom be the one that the user has reviewed. Thread-safe.
 */
final class ShownPlans {
  private static final int MAX_PLANS = 4;

  /** A plan's id, with what must not change until it is executed. */
  private record Key(String planId, String purpose, String layout) {}

  private final Map<Key, List<Move>> moves = new LinkedHashMap<>();

  /** Remembers a plan, and returns its id. */
  synchronized String add(BalancePlan plan, String purpose) {
    String id = hash(plan.moves().stream());
    moves.put(key(id, purpose, plan), plan.moves());
    if (moves.size() > MAX_PLANS) {
      moves.remove(moves.keySet().iterator().next());
    }
    return id;
  }

  /** Returns the plan that has this id, if the cluster's layout is still that of a current plan. */
  synchronized BalancePlan recall(String id, String purpose, BalancePlan current) {
    List<Move> shown =
        id.equals(hash(current.moves().stream()))
            ? current.moves()
            : moves.get(key(id, purpose, current));
    if (shown == null) {
      throw OperationException.conflict(
          "The assignment or the brokers have changed since this plan was proposed. Nothing was"
              + " moved. Request the plan again and review it.");
    }
    return current.withMoves(shown);
  }

  private static Key key(String id, String purpose, BalancePlan plan) {
    Stream<String> brokers =
        plan.cluster().brokers().values().stream()
            .map(b -> b.id() + " " + b.open() + " " + b.rack());
    Stream<String> partitions =
        plan.cluster().partitions().entrySet().stream()
            .map(p -> p.getKey() + " " + p.getValue().replicas());
    return new Key(id, purpose, hash(Stream.concat(brokers, partitions)));
  }

  private static String hash(Stream<?> values) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      values.forEach(value -> digest.update(value.toString().getBytes(StandardCharsets.UTF_8)));
      return HexFormat.of().formatHex(digest.digest(), 0, 16);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
