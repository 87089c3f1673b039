package io.castellan.compat.bench;

import io.castellan.compat.client.PartitionLeaderFailoverBenchmarkClient;
import java.util.List;
import java.util.function.Consumer;

/**
 * Measures how long a producer stalls when its partition leader is killed, on three brokers with
 * default timeouts.
 */
final class LeaderFailoverBenchmark {
  private static final String TOPIC = "replicated";
  private static final int PARTITIONS = 3;

  /** The broker to kill. Broker 0 is the controller, whose failure is a different scenario. */
  private static final int KILLED_BROKER_ID = 2;

  private static final List<String> BROKER_CONFIG =
      List.of("default.replication.factor=3", "min.insync.replicas=2");

  private final BenchmarkLoadGenerator loadGenerator;

  LeaderFailoverBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  void run(Consumer<BenchmarkResult> rows) {
    double apache = gapSeconds(true);
    double castellan = gapSeconds(false);
    rows.accept(new BenchmarkResult("producer stall after leader kill -9, s", apache, castellan));
  }

  /**
   * Returns the seconds from killing the partition leader to the producer's next acknowledgement.
   * No record may fail in the meantime.
   */
  private double gapSeconds(boolean apache) {
    try (BenchmarkKafkaCluster cluster =
        new BenchmarkKafkaCluster(apache, "killed", BROKER_CONFIG)) {
      BenchmarkMain.requireSuccess(
          loadGenerator.createTopic(cluster.bootstrap(), TOPIC, PARTITIONS));
      return Double.parseDouble(
          loadGenerator.runKafkaClient(
              PartitionLeaderFailoverBenchmarkClient.class,
              cluster.bootstrap(),
              TOPIC,
              Integer.toString(KILLED_BROKER_ID),
              Long.toString(cluster.broker(KILLED_BROKER_ID).pid())));
    }
  }
}
