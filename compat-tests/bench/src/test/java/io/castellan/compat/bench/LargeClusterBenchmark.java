package io.castellan.compat.bench;

import io.castellan.compat.client.KafkaFailoverBenchmarkClient;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * Measures three brokers with 10,000 partitions: topic creation, controller failover, and leader
 * failover after a broker other than the controller is killed.
 */
final class LargeClusterBenchmark {
  private static final int PARTITIONS = Integer.getInteger("castellan.bench.partitions", 10_000);
  private static final int REPLICAS = 2;
  private static final List<String> BROKER_CONFIG =
      List.of(
          "default.replication.factor=" + REPLICAS,
          "auto.leader.rebalance.enable=false",
          "controller.socket.timeout.ms=120000");

  /**
   * The times, in seconds, that one cluster took for topic creation, controller failover and leader
   * failover.
   */
  private record Measurements(double creation, double controller, double kill) {}

  private final BenchmarkLoadGenerator loadGenerator;

  LargeClusterBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  void run(Consumer<BenchmarkResult> rows) {
    Measurements castellan = measure(false);
    Measurements apache = measure(true);
    String labelPrefix = String.format(Locale.ROOT, "%,d partitions: ", PARTITIONS);
    rows.accept(
        new BenchmarkResult(labelPrefix + "creation, s", apache.creation, castellan.creation));
    rows.accept(
        new BenchmarkResult(
            labelPrefix + "controller failover, s", apache.controller, castellan.controller));
    rows.accept(
        new BenchmarkResult(labelPrefix + "broker kill -9, s", apache.kill, castellan.kill));
  }

  private Measurements measure(boolean apache) {
    try (BenchmarkKafkaCluster cluster = new BenchmarkKafkaCluster(apache, "many", BROKER_CONFIG)) {
      List<Double> seconds =
          loadGenerator
              .runKafkaClient(
                  KafkaFailoverBenchmarkClient.class,
                  cluster.bootstrap(),
                  Integer.toString(cluster.zooKeeperPort()),
                  Integer.toString(PARTITIONS),
                  Long.toString(cluster.broker(0).pid()),
                  Long.toString(cluster.broker(1).pid()),
                  Long.toString(cluster.broker(2).pid()))
              .lines()
              .map(Double::valueOf)
              .toList();
      return new Measurements(seconds.get(0), seconds.get(1), seconds.get(2));
    }
  }
}
