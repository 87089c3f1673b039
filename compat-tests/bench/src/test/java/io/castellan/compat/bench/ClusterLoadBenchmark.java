package io.castellan.compat.bench;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** Runs {@link SteadyLoad} on three combined KRaft nodes, with three replicas of each partition. */
final class ClusterLoadBenchmark {
  private static final int RATE = 300;
  private static final int ROUND_SECONDS = 10;
  private static final int FLOOR_ROUNDS = 6;
  private static final int PEAK_ROUND_SECONDS = 3;
  private static final int MAX_P99_MS = 50;

  /** A rate gets further rounds, because a new rate makes the JIT compiler work again. */
  private static final int ATTEMPTS = 3;

  private static final double RATE_STEP = Math.sqrt(2);

  private ClusterLoadBenchmark() {}

  static void measure(BenchmarkRun run) {
    Map<String, Double> apache = measure(KafkaServer.APACHE_4_4);
    run.add(apache, measure(KafkaServer.CASTELLAN));
    run.add(
        new BenchmarkResult(
            "cluster, CPU µs/record of the I/O alone",
            apache.getOrDefault("cluster, 100 partitions, CPU µs/record", Double.NaN),
            floor()));
  }

  private static double floor() {
    List<Double> rounds = new ArrayList<>();
    try (TempServerDirectories workspace = new TempServerDirectories("bench-floor")) {
      for (int round = 0; round < FLOOR_ROUNDS; round++) {
        rounds.add(
            ClusterFloor.measure(
                workspace.directory("round-" + round), 100, RATE * ROUND_SECONDS, RATE));
      }
    }
    return WarmUp.steadyMedian(rounds);
  }

  private static Map<String, Double> measure(KafkaServer server) {
    Map<String, Double> figures = new LinkedHashMap<>();
    try (TempServerDirectories workspace = new TempServerDirectories("bench-cluster");
        KafkaCluster cluster =
            KafkaCluster.kraft(
                    workspace.directory("cluster"), Voters.STATIC, List.of("min.insync.replicas=2"))
                .add(Roles.COMBINED, 1, 2, 3)) {
      KraftBenchmark.start(cluster, server);
      List<TestServer> nodes = cluster.brokers().stream().map(cluster::process).toList();
      try (SteadyLoad load = start(cluster, 100)) {
        String label = "cluster, 100 partitions, ";
        figures.put(label + "warm-up CPU s", measure(server, nodes, load, label, figures));
        figures.put(
            label + "memory MiB",
            nodes.stream().mapToLong(node -> node.usage().residentBytes()).sum() / 1048576.0);
        figures.put(label + "peak records/s", (double) peakRate(load));
      }
      // The servers have had different peaks, so their warm-up and memory no longer compare.
      try (SteadyLoad load = start(cluster, 1_000)) {
        measure(server, nodes, load, "cluster, 1,000 partitions, ", figures);
      }
    }
    return figures;
  }

  /** Returns a load on a new topic, once its groups have formed. */
  private static SteadyLoad start(KafkaCluster cluster, int partitions) {
    String topic = "steady-" + partitions;
    try (Admin admin = cluster.admin()) {
      admin
          .createTopics(List.of(new NewTopic(topic, partitions, (short) 3)))
          .all()
          .toCompletionStage()
          .toCompletableFuture()
          .join();
      // If Apache Kafka refuses a producer's first batch because it does not lead yet, it may take
      // the second. It then rejects every retry of the first as out of order.
      Map<TopicPartition, OffsetSpec> ends = new LinkedHashMap<>();
      for (int partition = 0; partition < partitions; partition++) {
        ends.put(new TopicPartition(topic, partition), OffsetSpec.latest());
      }
      Await.until(
          "the leaders of " + topic,
          Duration.ofMinutes(1),
          () -> admin.listOffsets(ends).all().get().size() == partitions);
    }
    SteadyLoad load = new SteadyLoad(cluster.bootstrap(), topic);
    load.run(RATE, RATE);
    return load;
  }

  /** Adds the steady figures, and returns the CPU seconds of the warm-up. */
  private static double measure(
      KafkaServer server,
      List<TestServer> nodes,
      SteadyLoad load,
      String label,
      Map<String, Double> figures) {
    int records = RATE * ROUND_SECONDS;
    List<Double> p99 = new ArrayList<>();
    WarmUp rounds = WarmUp.of(server.name(), nodes, () -> p99.add(load.run(records, RATE)));
    figures.put(label + "CPU µs/record", rounds.steadySeconds() * 1e6 / records);
    figures.put(label + "p99 ms", WarmUp.steadyMedian(p99));
    return rounds.extraSeconds();
  }

  /** Raises the rate in steps, and returns the last one that kept the p99 within its limit. */
  private static int peakRate(SteadyLoad load) {
    int kept = 0;
    for (int rate = RATE; keepsUp(load, rate); rate = (int) (rate * RATE_STEP)) {
      kept = rate;
    }
    return kept;
  }

  private static boolean keepsUp(SteadyLoad load, int rate) {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      double p99 = load.run(rate * PEAK_ROUND_SECONDS, rate);
      System.err.println(
          "  " + rate + " records/s: p99 " + BenchmarkResult.formatValue(p99) + " ms");
      if (p99 < MAX_P99_MS) {
        return true;
      }
    }
    return false;
  }
}
