package io.castellan.compat.bench;

import io.castellan.compat.client.GroupCoordinatorLoadBenchmarkClient;
import io.castellan.compat.client.GroupOffsetTestDataWriter;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Measures how long the group coordinator takes to load committed offsets after a restart, in
 * Castellan and Apache Kafka 3.4.1. The two cases are a million distinct offsets, and millions of
 * commits to a few offsets.
 */
final class OffsetLoadingBenchmark {
  private static final int RESTARTS = 3;
  private static final int PARTITIONS = 1_000;
  private static final int GROUPS = 1_000;

  /** The number of partition offsets that one group commits before the broker is killed. */
  private static final int COMMITS = Integer.getInteger("castellan.bench.commits", 2_000_000);

  /** Disables the log cleaner, so that the result does not depend on when it last ran. */
  private static final List<String> CLEANER_DISABLED = List.of("log.cleaner.enable=false");

  private final BenchmarkLoadGenerator loadGenerator;

  OffsetLoadingBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  /**
   * Measures how long the group coordinator takes to load a million distinct offsets, and to load
   * millions of commits to a few offsets. To exclude the rest of the broker's startup, the
   * benchmark subtracts a baseline: the restart time with the same groups but only a few committed
   * offsets.
   */
  void run(Consumer<BenchmarkResult> rows) {
    rows.accept(
        new BenchmarkResult(
            "loading 1,000,000 offsets, s",
            loadSeconds("apache", BenchmarkMain::startApache),
            loadSeconds("castellan", BenchmarkMain::startCastellan)));
    rows.accept(
        new BenchmarkResult(
            String.format(Locale.ROOT, "loading %,d commits after kill -9, s", COMMITS),
            loadSecondsAfterKill("apache", OffsetLoadingBenchmark::startApache),
            loadSecondsAfterKill(
                "castellan", ManyPartitionsBenchmark.restartableCastellan(CLEANER_DISABLED))));
  }

  private static SingleBroker startApache(Path directory) {
    return SingleBroker.apacheInParallel(
        ApacheRelease.KAFKA_3_4_1,
        directory,
        CLEANER_DISABLED,
        BenchmarkMain.ZOOKEEPER_JVM,
        BenchmarkMain.KAFKA_JVM);
  }

  private double loadSeconds(String name, Function<Path, SingleBroker> start) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-offsets")) {
      Path directory = workspace.directory(name);
      try (SingleBroker servers = start.apply(directory)) {
        loadGenerator.timeCreation(new BenchmarkTarget(name, servers), "t", PARTITIONS);
        commitOffsets(servers, 1, GROUPS, 1);
      }
      double baselineSeconds = restartSeconds(directory, start, GROUPS, servers -> {});
      try (SingleBroker servers = start.apply(directory)) {
        commitOffsets(servers, PARTITIONS, GROUPS, 1);
      }
      return restartSeconds(directory, start, GROUPS, servers -> {}) - baselineSeconds;
    }
  }

  private double loadSecondsAfterKill(String name, Function<Path, SingleBroker> start) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-commits")) {
      Path directory = workspace.directory(name);
      try (SingleBroker servers = start.apply(directory)) {
        loadGenerator.timeCreation(new BenchmarkTarget(name, servers), "t", PARTITIONS);
        commitOffsets(servers, PARTITIONS, 1, 1);
        ManyPartitionsBenchmark.kill(servers);
      }
      double baselineSeconds = restartSeconds(directory, start, 1, ManyPartitionsBenchmark::kill);
      try (SingleBroker servers = start.apply(directory)) {
        commitOffsets(servers, PARTITIONS, 1, COMMITS / PARTITIONS);
        ManyPartitionsBenchmark.kill(servers);
      }
      return restartSeconds(directory, start, 1, ManyPartitionsBenchmark::kill) - baselineSeconds;
    }
  }

  private void commitOffsets(SingleBroker servers, int partitions, int groups, int times) {
    loadGenerator.runKafkaClient(
        GroupOffsetTestDataWriter.class,
        servers.bootstrap(),
        "t",
        Integer.toString(partitions),
        Integer.toString(groups),
        Integer.toString(times));
  }

  /**
   * Restarts the servers several times, and returns the shortest time in seconds from process start
   * until every group can fetch a committed offset.
   *
   * @param stopServers an action that runs after each measurement. It either kills the servers to
   *     simulate a crash, or does nothing so that they are then shut down cleanly
   */
  private double restartSeconds(
      Path directory,
      Function<Path, SingleBroker> start,
      int groups,
      Consumer<SingleBroker> stopServers) {
    double minSeconds = Double.MAX_VALUE;
    for (int i = 0; i < RESTARTS; i++) {
      try (SingleBroker servers = start.apply(directory)) {
        double seconds =
            BenchmarkTarget.seconds(servers.startTime())
                + Double.parseDouble(
                    loadGenerator.runKafkaClient(
                        GroupCoordinatorLoadBenchmarkClient.class,
                        servers.bootstrap(),
                        "t",
                        Integer.toString(groups)));
        minSeconds = Math.min(minSeconds, seconds);
        stopServers.accept(servers);
      }
    }
    return minSeconds;
  }
}
