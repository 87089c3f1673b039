package io.castellan.compat.bench;

import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.Workspace;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Measures the time from a record's scheduled send time to its consumption. Only one server runs at
 * a time, because idle servers would wake up more often than the one being measured.
 */
final class EndToEnd {
  private static final int RATE = 2_000;
  private static final int ROUNDS = 3;
  private static final int SECONDS = 40;

  /**
   * During this time the client's JIT compilation takes CPU from both the client and the server.
   */
  private static final int WARM_UP_SECONDS = 28;

  private final Loads loads;

  /**
   * The median tail latencies over several rounds. The best round is not used, because a server's
   * own pauses are part of its latency.
   *
   * @param machineP99Micros the p99 of a {@link BareRelay} run immediately afterwards
   */
  record Tail(double p99Micros, double p999Micros, double machineP99Micros) {}

  EndToEnd(Loads loads) {
    this.loads = loads;
  }

  /** Compares Castellan with the better of two Apache Kafka releases, using acks=1. */
  void run(Consumer<Row> rows) {
    Tail older = alone(Bench::stock);
    Tail newer = alone(Bench::newer);
    Tail ours = alone(Bench::ours);
    boolean olderIsBetter = older.p99Micros <= newer.p99Micros;
    Tail stock = olderIsBetter ? older : newer;
    rows.accept(
        Row.atMost(
            "end to end at 2,000/s, p99 µs " + (olderIsBetter ? "[3.4.1]" : "[4.4.0]"),
            stock.p99Micros,
            ours.p99Micros,
            0.4));
    rows.accept(Row.stated("end to end, p99.9 µs", stock.p999Micros, ours.p999Micros));
    rows.accept(ofMachine(stock, ours));
  }

  /**
   * Returns the machine's baseline latency at the time of each measurement, which no server can
   * beat.
   */
  static Row ofMachine(Tail stock, Tail ours) {
    return Row.stated("loopback baseline, p99 µs", stock.machineP99Micros, ours.machineP99Micros);
  }

  private Tail alone(Function<Path, Pair> start) {
    try (Workspace workspace = new Workspace("bench-latency");
        Pair servers = start.apply(workspace.directory("servers"))) {
      return of(servers.bootstrap(), "1");
    }
  }

  /** Measures the cluster at the bootstrap address, using a new topic. */
  Tail of(String bootstrap, String acks) {
    Bench.check(loads.createTopic(bootstrap, "latency", 1));
    round(bootstrap, acks); // warm-up round
    double[][] rounds = new double[ROUNDS][];
    Arrays.setAll(rounds, round -> round(bootstrap, acks));
    return new Tail(
        median(rounds, round -> round[1]),
        median(rounds, round -> round[2]),
        BareRelay.p99(RATE, SECONDS - WARM_UP_SECONDS));
  }

  private double[] round(String bootstrap, String acks) {
    String percentiles =
        Bench.check(loads.latency(bootstrap, "latency", RATE, SECONDS, WARM_UP_SECONDS, acks))
            .out()
            .strip();
    return Arrays.stream(percentiles.split(" ", -1)).mapToDouble(Double::parseDouble).toArray();
  }

  private static double median(double[][] rounds, ToDoubleFunction<double[]> value) {
    return Arrays.stream(rounds).mapToDouble(value).sorted().toArray()[ROUNDS / 2];
  }
}
