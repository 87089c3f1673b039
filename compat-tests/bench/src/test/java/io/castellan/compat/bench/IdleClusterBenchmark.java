package io.castellan.compat.bench;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Measures the CPU usage of three brokers that host thousands of idle partitions. */
final class IdleClusterBenchmark {
  private static final int TOPICS = 10;
  private static final int PARTITIONS = 3_000;

  /**
   * The time to wait before measuring, so that every replica has become a leader or follower and
   * the brokers' background work has finished.
   */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(90);

  private static final Duration MEASUREMENT_TIME = Duration.ofSeconds(30);
  private static final List<String> BROKER_CONFIG = List.of("default.replication.factor=3");

  private final BenchmarkLoadGenerator loadGenerator;

  IdleClusterBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  BenchmarkResult run() {
    return new BenchmarkResult(
        String.format(Locale.ROOT, "%,d idle partitions, 3 replicas, CPU ms/s", PARTITIONS),
        cpuMillisPerSecond(true),
        cpuMillisPerSecond(false));
  }

  private double cpuMillisPerSecond(boolean apache) {
    try (BenchmarkKafkaCluster cluster =
        new BenchmarkKafkaCluster(apache, "quiet", BROKER_CONFIG)) {
      for (int i = 0; i < TOPICS; i++) {
        BenchmarkMain.requireSuccess(
            loadGenerator.createTopic(cluster.bootstrap(), "quiet-" + i, PARTITIONS / TOPICS));
      }
      loadGenerator.awaitLeaders(cluster.bootstrap(), PARTITIONS);
      BenchmarkMain.sleep(SETTLE_TIME);
      Duration before = cluster.cpu();
      BenchmarkMain.sleep(MEASUREMENT_TIME);
      return BenchmarkTarget.seconds(cluster.cpu().minus(before))
          * 1e3
          / MEASUREMENT_TIME.toSeconds();
    }
  }
}
