package io.castellan.compat.bench;

import io.castellan.compat.harness.CliToolResult;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Measures producing with acks=all to three brokers with a replication factor of 3. */
final class ReplicationBenchmark {
  private static final int PARTITIONS = 3;
  private static final int WARM_UP_RECORDS = 200_000;
  private static final int RECORDS = 300_000;

  /**
   * The number of measured produce rounds. It is high because JIT compilation in all three brokers
   * affects the first few.
   */
  private static final int ROUNDS = 5;

  private static final Duration IDLE_PERIOD = Duration.ofSeconds(8);
  private static final List<String> BROKER_CONFIG =
      List.of("default.replication.factor=3", "min.insync.replicas=2");

  /**
   * The replication benchmark results for one cluster. CPU cost and throughput are the best of
   * several rounds.
   *
   * @param idleMib resident memory before any client connected
   */
  private record Measurements(
      double idleMib,
      double cpuSecondsPerGb,
      double megabytesPerSecond,
      EndToEndLatencyBenchmark.TailLatency latency) {}

  private final BenchmarkLoadGenerator loadGenerator;

  ReplicationBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  void run(Consumer<BenchmarkResult> rows) {
    Measurements apache = measure(true);
    Measurements castellan = measure(false);
    rows.accept(
        new BenchmarkResult("idle memory of 3 brokers, MiB", apache.idleMib, castellan.idleMib));
    rows.accept(
        new BenchmarkResult(
            "produce acks=all, 3 replicas, CPU s/GB",
            apache.cpuSecondsPerGb,
            castellan.cpuSecondsPerGb));
    rows.accept(
        new BenchmarkResult(
            "produce acks=all, 3 replicas, MB/s",
            apache.megabytesPerSecond,
            castellan.megabytesPerSecond));
    rows.accept(
        new BenchmarkResult(
            "end to end at 2,000/s, 3 replicas, p99 µs",
            apache.latency.p99Micros(),
            castellan.latency.p99Micros()));
    rows.accept(EndToEndLatencyBenchmark.baselineResult(apache.latency, castellan.latency));
  }

  private Measurements measure(boolean apache) {
    try (BenchmarkKafkaCluster cluster =
        new BenchmarkKafkaCluster(apache, "replication", BROKER_CONFIG)) {
      BenchmarkMain.sleep(IDLE_PERIOD);
      double idleMib = cluster.residentMib();
      String bootstrap = cluster.bootstrap();
      BenchmarkMain.requireSuccess(loadGenerator.createTopic(bootstrap, "replicated", PARTITIONS));
      produce(bootstrap, WARM_UP_RECORDS);
      double minCpu = Double.MAX_VALUE;
      double maxMegabytes = 0;
      for (int round = 0; round < ROUNDS; round++) {
        Duration before = cluster.cpu();
        CliToolResult run = produce(bootstrap, RECORDS);
        double gigabytes = RECORDS * (double) BenchmarkLoadGenerator.RECORD_SIZE / 1e9;
        minCpu = Math.min(minCpu, BenchmarkTarget.seconds(cluster.cpu().minus(before)) / gigabytes);
        maxMegabytes = Math.max(maxMegabytes, SingleBrokerBenchmark.megabytesPerSecond(run));
      }
      return new Measurements(
          idleMib,
          minCpu,
          maxMegabytes,
          new EndToEndLatencyBenchmark(loadGenerator).measure(bootstrap, "all"));
    }
  }

  private CliToolResult produce(String bootstrap, int records) {
    return BenchmarkMain.requireSuccess(
        loadGenerator.produce(
            bootstrap, "replicated", records, BenchmarkLoadGenerator.RECORD_SIZE, "all"));
  }
}
