package io.castellan.compat.bench;

import io.castellan.compat.harness.ToolRun;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Measures producing with acks=all to three brokers with a replication factor of 3. */
final class Replication {
  private static final int PARTITIONS = 3;
  private static final int WARM_UP_RECORDS = 200_000;
  private static final int RECORDS = 300_000;

  /** JIT compilation in all three brokers affects the first few rounds. */
  private static final int ROUNDS = 5;

  private static final Duration REST = Duration.ofSeconds(8);
  private static final List<String> LINES =
      List.of("default.replication.factor=3", "min.insync.replicas=2");

  /**
   * The results for one cluster. CPU cost and throughput are the best of several rounds.
   *
   * @param atRestMib resident memory before any client connected
   */
  private record Measured(
      double atRestMib, double cpuSecondsPerGb, double megabytesPerSecond, EndToEnd.Tail latency) {}

  private final Loads loads;

  Replication(Loads loads) {
    this.loads = loads;
  }

  void run(Consumer<Row> rows) {
    Measured stock = measure(true);
    Measured ours = measure(false);
    rows.accept(Row.atMost("idle memory of 3 brokers, MiB", stock.atRestMib, ours.atRestMib, 0.25));
    rows.accept(
        Row.atMost(
            "produce acks=all, 3 replicas, CPU s/GB",
            stock.cpuSecondsPerGb,
            ours.cpuSecondsPerGb,
            0.5));
    rows.accept(
        Row.atLeast(
            "produce acks=all, 3 replicas, MB/s",
            stock.megabytesPerSecond,
            ours.megabytesPerSecond,
            1.5));
    rows.accept(
        Row.atMost(
            "end to end at 2,000/s, 3 replicas, p99 µs",
            stock.latency.p99Micros(),
            ours.latency.p99Micros(),
            0.4));
    rows.accept(EndToEnd.ofMachine(stock.latency, ours.latency));
  }

  private Measured measure(boolean stock) {
    try (Trio trio = new Trio(stock, "replication", LINES)) {
      Bench.rest(REST);
      double atRestMib = trio.residentMib();
      String bootstrap = trio.bootstrap();
      Bench.check(loads.createTopic(bootstrap, "replicated", PARTITIONS));
      produce(bootstrap, WARM_UP_RECORDS);
      double leastCpu = Double.MAX_VALUE;
      double mostMegabytes = 0;
      for (int round = 0; round < ROUNDS; round++) {
        Duration before = trio.cpu();
        ToolRun run = produce(bootstrap, RECORDS);
        double gigabytes = RECORDS * (double) Loads.RECORD_SIZE / 1e9;
        leastCpu = Math.min(leastCpu, Subject.seconds(trio.cpu().minus(before)) / gigabytes);
        mostMegabytes = Math.max(mostMegabytes, BrokerPhases.megabytesPerSecond(run));
      }
      return new Measured(
          atRestMib, leastCpu, mostMegabytes, new EndToEnd(loads).of(bootstrap, "all"));
    }
  }

  private ToolRun produce(String bootstrap, int records) {
    return Bench.check(loads.produce(bootstrap, "replicated", records, Loads.RECORD_SIZE, "all"));
  }
}
