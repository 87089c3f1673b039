package io.castellan.compat.bench;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Measures the CPU usage of three brokers that host thousands of idle partitions. */
final class QuietCluster {
  private static final int TOPICS = 10;
  private static final int PARTITIONS = 3_000;

  /**
   * The time allowed for all replicas to take their roles and for the resulting background work to
   * finish.
   */
  private static final Duration SETTLING = Duration.ofSeconds(90);

  private static final Duration MEASURED = Duration.ofSeconds(30);
  private static final List<String> LINES = List.of("default.replication.factor=3");

  private final Loads loads;

  QuietCluster(Loads loads) {
    this.loads = loads;
  }

  Row run() {
    return Row.atMost(
        String.format(Locale.ROOT, "%,d idle partitions, 3 replicas, CPU ms/s", PARTITIONS),
        cpuMillisPerSecond(true),
        cpuMillisPerSecond(false),
        0.25);
  }

  private double cpuMillisPerSecond(boolean stock) {
    try (Trio trio = new Trio(stock, "quiet", LINES)) {
      for (int i = 0; i < TOPICS; i++) {
        Bench.check(loads.createTopic(trio.bootstrap(), "quiet-" + i, PARTITIONS / TOPICS));
      }
      loads.awaitLeaders(trio.bootstrap(), PARTITIONS);
      Bench.rest(SETTLING);
      Duration before = trio.cpu();
      Bench.rest(MEASURED);
      return Subject.seconds(trio.cpu().minus(before)) * 1e3 / MEASURED.toSeconds();
    }
  }
}
