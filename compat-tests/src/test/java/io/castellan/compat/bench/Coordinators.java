package io.castellan.compat.bench;

import io.castellan.compat.client.CommitOffsets;
import io.castellan.compat.client.TimeTransactions;
import io.castellan.compat.harness.Workspace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.DoubleBinaryOperator;
import java.util.function.ToDoubleFunction;

/** Compares the group and transaction coordinators of Castellan and Apache Kafka 3.4.1. */
final class Coordinators implements AutoCloseable {
  private static final int ROUNDS = 3;
  private static final int COMMITTING_GROUPS = 8;
  private static final int COMMITS = 20_000;
  private static final int TRANSACTIONS = 1_000;
  private static final int RECORDS = 100;
  private static final int MEMBERS = 300;
  private static final int REBALANCES = 100;

  /** JIT compilation affects the first few rounds on both sides. */
  private static final int REBALANCE_ROUNDS = 12;

  private final Loads loads;
  private final Workspace workspace = new Workspace("bench-coordinators");
  private final Subject stock;
  private final Subject ours;

  /** Starts both sets of servers, and creates a test topic and the offsets topic on each. */
  Coordinators(Loads loads) {
    this.loads = loads;
    this.stock = new Subject("apache", Bench.stock(workspace));
    this.ours = new Subject("castellan", Bench.ours(workspace));
    for (Subject subject : List.of(stock, ours)) {
      Bench.check(loads.createTopic(subject, "t"));
      loads.client(CommitOffsets.class, subject.servers().bootstrap(), "t", "1", "1");
    }
  }

  void run(Set<Phase> phases, Consumer<Row> rows) {
    if (phases.contains(Phase.COMMITS)) {
      double[] least =
          best(
              ROUNDS,
              Math::min,
              subject -> subject.cpuSecondsOf(() -> commit(subject)) * 1e6 / COMMITS);
      rows.accept(Row.atMost("offset commit, server CPU µs", least[0], least[1], 0.5));
    }
    if (phases.contains(Phase.TRANSACTIONS)) {
      double[] most = best(ROUNDS, Math::max, this::transactions);
      rows.accept(Row.atLeast("transactions of 100 records, per second", most[0], most[1], 1.5));
    }
    if (phases.contains(Phase.REBALANCE)) {
      Map<Subject, Double> soonest = new HashMap<>();
      double[] least =
          best(
              REBALANCE_ROUNDS,
              Math::min,
              subject ->
                  subject.cpuSecondsOf(
                      () -> soonest.merge(subject, rebalance(subject), Math::min)));
      double toMillis = 1e3 / REBALANCES;
      rows.accept(
          Row.atMost(
              "rebalance of 300 members, server CPU ms",
              least[0] * toMillis,
              least[1] * toMillis,
              0.5));
      rows.accept(
          Row.stated(
              "rebalance of 300 members, elapsed ms",
              soonest.getOrDefault(stock, 0.0),
              soonest.getOrDefault(ours, 0.0)));
    }
  }

  /** Runs several single-consumer groups, each of which commits offsets sequentially. */
  private void commit(Subject subject) {
    loads.client(
        CommitOffsets.class,
        subject.servers().bootstrap(),
        "t",
        Integer.toString(COMMITTING_GROUPS),
        Integer.toString(COMMITS));
  }

  private double transactions(Subject subject) {
    return Double.parseDouble(
        loads.client(
            TimeTransactions.class,
            subject.servers().bootstrap(),
            "t",
            Integer.toString(TRANSACTIONS),
            Integer.toString(RECORDS)));
  }

  /**
   * Runs many rebalances and returns the duration of the fastest in milliseconds, since each is
   * short.
   */
  private static double rebalance(Subject subject) {
    String group = "crowd-" + System.nanoTime();
    try (ClassicMembers members =
        new ClassicMembers(subject.servers().kafkaPort(), group, MEMBERS)) {
      double least = Double.MAX_VALUE;
      for (int i = 0; i < REBALANCES; i++) {
        least = Math.min(least, members.rebalance() * 1_000);
      }
      return least;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the best values for Apache Kafka and Castellan, measured alternately. The first round
   * is a warm-up and is discarded.
   */
  private double[] best(
      int rounds, DoubleBinaryOperator better, ToDoubleFunction<Subject> measure) {
    double[] best = new double[2];
    for (int round = 0; round <= rounds; round++) {
      double[] now = {measure.applyAsDouble(stock), measure.applyAsDouble(ours)};
      for (int i = 0; i < now.length; i++) {
        best[i] = round <= 1 ? now[i] : better.applyAsDouble(best[i], now[i]);
      }
    }
    return best;
  }

  @Override
  public void close() {
    try (workspace) {
      stock.servers().close();
      ours.servers().close();
    }
  }
}
