package io.castellan.compat.bench;

import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.Workspace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;

/**
 * Compares a single Castellan broker with the better of two Apache Kafka releases: 3.4.1 with
 * ZooKeeper, and 4.4.0 in KRaft mode.
 */
final class BrokerPhases implements AutoCloseable {
  private static final int ROUNDS = 2;

  /** Enough rounds for JIT compilation to finish, so that the steady-state cost is measured. */
  private static final int PRODUCE_ROUNDS = 3;

  /** Each round is only about 600 fetches, so JIT compilation takes more rounds. */
  private static final int CONSUME_ROUNDS = 10;

  private static final int WARM_UP_RECORDS = 300_000;
  private static final int RECORDS = 600_000;
  private static final int MORE_CONNECTIONS = 4_000;

  private final Loads loads;
  private final Consumer<Row> rows;
  private final Workspace workspace = new Workspace("bench-brokers");
  private final Subject ours;
  private final List<Subject> all;

  BrokerPhases(Loads loads, Consumer<Row> rows) {
    this.loads = loads;
    this.rows = rows;
    Pair older = Bench.stock(workspace);
    Pair newer = Bench.newer(workspace.directory("4.4.0"));
    this.ours = new Subject("castellan", Bench.ours(workspace));
    this.all = List.of(new Subject("3.4.1", older), new Subject("4.4.0", newer), ours);
  }

  void run(Set<Phase> phases) {
    if (phases.contains(Phase.IDLE)) {
      // runs first, because memory freed after a load would hide the connections' cost
      idle();
    }
    if (phases.contains(Phase.PRODUCE) || phases.contains(Phase.CONSUME)) {
      produce("bench", Loads.RECORD_SIZE, "produce, server CPU s/GB", 0.45);
    }
    if (phases.contains(Phase.SMALL)) {
      produce("small", Loads.SMALL_RECORD_SIZE, "produce 100 bytes, server CPU s/GB", 0.5);
    }
    if (phases.contains(Phase.ACKSALL)) {
      produceAcksAll();
    }
    if (phases.contains(Phase.CONSUME)) {
      consume();
    }
    if (phases.contains(Phase.PRODUCE) || phases.contains(Phase.CONSUME)) {
      row(Math::min, 1, "resident memory under load, MiB", 0.3, Subject::residentMib);
    }
  }

  /**
   * Measures resident memory with idle connections, and also reports the small cost of each
   * additional connection.
   */
  private void idle() {
    double[] each = new double[all.size()];
    row(
        Math::min,
        1,
        "resident memory with 1,000 idle connections, MiB",
        0.3,
        subject -> {
          try (IdleConnections idle = new IdleConnections(subject)) {
            idle.open(1_000);
            double withThousand = subject.residentMib();
            idle.open(MORE_CONNECTIONS);
            each[all.indexOf(subject)] =
                Math.max(0, subject.residentMib() - withThousand) * 1024 / MORE_CONNECTIONS;
            return withThousand;
          }
        });
    rows.accept(
        Row.stated(
            "resident memory per extra connection, KiB", Math.min(each[0], each[1]), each[2]));
  }

  private void produce(String topic, int recordSize, String what, double goal) {
    int warmUp = WARM_UP_RECORDS / 1000 * Loads.RECORD_SIZE / recordSize * 1000;
    int records = RECORDS / 1000 * Loads.RECORD_SIZE / recordSize * 1000;
    for (Subject subject : all) {
      Bench.check(loads.createTopic(subject, topic));
      Bench.check(loads.produce(subject, topic, warmUp, recordSize, "1"));
    }
    row(
        Math::min,
        PRODUCE_ROUNDS,
        what,
        goal,
        subject ->
            subject.cpuSeconds(() -> loads.produce(subject, topic, records, recordSize, "1"))
                / gigabytes(records, recordSize));
  }

  private void produceAcksAll() {
    Path payload = workspace.directory("payload").resolve("record");
    try {
      Files.writeString(payload, "x".repeat(Loads.RECORD_SIZE));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    for (Subject subject : all) {
      Bench.check(loads.createTopic(subject, "acksall"));
      Bench.check(loads.produceLines(subject, "acksall", WARM_UP_RECORDS, payload));
    }
    row(
        Math::max,
        ROUNDS,
        "produce acks=all, MB/s",
        1.5,
        subject ->
            megabytesPerSecond(
                Bench.check(loads.produceLines(subject, "acksall", 2 * RECORDS, payload))));
  }

  /**
   * Parses the throughput from producer-perf-test output, which ends with {@code … records/sec
   * (12.34 MB/sec), …}.
   */
  static double megabytesPerSecond(ToolRun run) {
    String out = run.out();
    int end = out.lastIndexOf(" MB/sec");
    return Double.parseDouble(out.substring(out.lastIndexOf('(', end) + 1, end));
  }

  private void consume() {
    for (Subject subject : all) {
      Bench.check(loads.consume(subject, "bench", WARM_UP_RECORDS));
    }
    row(
        Math::min,
        CONSUME_ROUNDS,
        "consume, server CPU s/GB",
        0.6,
        subject ->
            subject.cpuSeconds(() -> loads.consume(subject, "bench", RECORDS))
                / gigabytes(RECORDS, Loads.RECORD_SIZE));
  }

  /**
   * Measures each target in turn and reports the best of several rounds, because noise only adds to
   * a cost.
   */
  private void row(
      BiFunction<Double, Double, Double> better,
      int rounds,
      String what,
      double goal,
      ToDoubleFunction<Subject> measure) {
    double[] best = new double[all.size()];
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < best.length; i++) {
        double value = measure.applyAsDouble(all.get(i));
        best[i] = round == 0 ? value : better.apply(best[i], value);
      }
    }
    double rival = better.apply(best[0], best[1]);
    String text = what + (rival == best[0] ? " [3.4.1]" : " [4.4.0]");
    rows.accept(
        better.apply(1.0, 2.0) == 1.0
            ? Row.atMost(text, rival, best[2], goal)
            : Row.atLeast(text, rival, best[2], goal));
  }

  private static double gigabytes(int records, int recordSize) {
    return (double) records * recordSize / 1e9;
  }

  @Override
  public void close() {
    try (workspace) {
      all.forEach(subject -> subject.servers().close());
    }
  }
}
