package io.castellan.compat.bench;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.FreePorts;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Measures a single broker with many partitions: creation time, recovery time after a kill, startup
 * time and memory. Each measurement uses its own servers.
 */
final class ManyPartitionsBenchmark {
  private static final int NEW_PARTITIONS = 1_000;
  private static final int PARTITIONS = 200;
  private static final int RESTARTS = 2;
  private static final int RECORDS_PER_GIB = 1 << 20;

  /** The amount of data written before the broker is killed, in GiB. */
  private static final double GIB =
      Double.parseDouble(System.getProperty("castellan.bench.gib", "1"));

  /**
   * The number of partitions for the benchmark of a single broker with many partitions. They are
   * created as topics of 1,000 partitions each.
   */
  private static final int MAX_PARTITIONS =
      Integer.getInteger("castellan.bench.partitions", 20_000);

  /**
   * The number of partitions to use with Apache Kafka. It is kept below the open file limit,
   * because Apache Kafka keeps a file open per partition and exits when it reaches that limit.
   */
  private static final int MAX_APACHE_PARTITIONS =
      Math.min(MAX_PARTITIONS, maxOpenFiles() * 3 / 4 / 1_000 * 1_000);

  /**
   * The time to wait for a killed broker's ZooKeeper session to expire: slightly longer than {@code
   * zookeeper.session.timeout.ms}.
   */
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(22);

  private final BenchmarkLoadGenerator loadGenerator;

  ManyPartitionsBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  /** Measures the time to create a topic of 1,000 partitions, until each has a leader. */
  BenchmarkResult measureCreation() {
    return new BenchmarkResult(
        "creation of 1,000 partitions, s",
        creationSeconds("apache", BenchmarkMain::startApache),
        creationSeconds("castellan", BenchmarkMain::startCastellan));
  }

  private double creationSeconds(String name, Function<Path, SingleBroker> start) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-partitions");
        SingleBroker servers = start.apply(workspace.directory(name))) {
      BenchmarkTarget target = new BenchmarkTarget(name, servers);
      loadGenerator.timeCreation(target, "warm-up", 1);
      return loadGenerator.timeCreation(target, "many", NEW_PARTITIONS);
    }
  }

  /**
   * Measures the time from process start to the first response when a broker restarts after a kill
   * -9. Castellan is compared with the faster of Apache Kafka 3.4.1 and 4.4.0.
   */
  BenchmarkResult measureRestart() {
    double older = restartSeconds("3.4.1", BenchmarkMain::startApache);
    double newer = restartSeconds("4.4.0", BenchmarkMain::startApacheKraft);
    return new BenchmarkResult(
        "restart after kill -9, " + GIB + " GiB, s " + (older < newer ? "[3.4.1]" : "[4.4.0]"),
        Math.min(older, newer),
        restartSeconds("castellan", restartableCastellan(List.of())));
  }

  /**
   * Returns a function that starts Castellan on the same ports each time. A killed broker that
   * restarts with another address waits for its old ZooKeeper session to expire.
   */
  static Function<Path, SingleBroker> restartableCastellan(List<String> brokerLines) {
    int zooKeeperPort = FreePorts.free();
    int kafkaPort = FreePorts.free();
    return directory ->
        SingleBroker.castellan(directory, zooKeeperPort, kafkaPort, brokerLines, List.of());
  }

  private double restartSeconds(String name, Function<Path, SingleBroker> start) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-restart")) {
      Path directory = workspace.directory(name);
      try (SingleBroker servers = start.apply(directory)) {
        BenchmarkTarget target = new BenchmarkTarget(name, servers);
        loadGenerator.timeCreation(target, "large", PARTITIONS);
        int records = (int) (GIB * RECORDS_PER_GIB);
        BenchmarkMain.requireSuccess(
            loadGenerator.produce(
                target, "large", records, BenchmarkLoadGenerator.RECORD_SIZE, "1"));
        kill(servers);
      }
      double seconds = Double.MAX_VALUE;
      for (int i = 1; i <= RESTARTS; i++) {
        try (SingleBroker servers = start.apply(directory)) {
          seconds = Math.min(seconds, BenchmarkTarget.seconds(servers.startTime()));
          if (i < RESTARTS) {
            kill(servers);
          } else {
            servers.kafka().kill();
          }
        }
      }
      return seconds;
    }
  }

  /**
   * Kills the broker. If ZooKeeper is a separate process, also waits for the broker's session to
   * expire, because Apache Kafka does not start while its old registration exists.
   */
  static void kill(SingleBroker servers) {
    servers.kafka().kill();
    if (servers.zooKeeper() != servers.kafka()) {
      BenchmarkMain.sleep(SESSION_TIMEOUT);
    }
  }

  /** The startup time and memory of a broker with many empty partitions. */
  private record Footprint(double startSeconds, double residentMib, double heapBytesPerPartition) {}

  /**
   * Restarts a broker that has many partitions. Measures the time until all partitions have
   * leaders, and the broker's memory usage.
   */
  List<BenchmarkResult> startupAndMemory() {
    Footprint apache =
        measureFootprint("apache", BenchmarkMain::startApache, MAX_APACHE_PARTITIONS);
    Footprint castellan =
        measureFootprint("castellan", BenchmarkMain::startCastellan, MAX_PARTITIONS);
    String partitions =
        String.format("%,d partitions", MAX_PARTITIONS)
            + (MAX_APACHE_PARTITIONS < MAX_PARTITIONS
                ? String.format(" (Apache: %,d)", MAX_APACHE_PARTITIONS)
                : "");
    return List.of(
        new BenchmarkResult(
            "startup with " + partitions + ", s", apache.startSeconds, castellan.startSeconds),
        new BenchmarkResult(
            "resident memory, " + partitions, apache.residentMib, castellan.residentMib),
        new BenchmarkResult(
            "heap bytes per partition",
            apache.heapBytesPerPartition,
            castellan.heapBytesPerPartition));
  }

  private static int maxOpenFiles() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
        ? (int) Math.min(system.getMaxFileDescriptorCount(), Integer.MAX_VALUE / 3)
        : Integer.MAX_VALUE / 3;
  }

  private Footprint measureFootprint(
      String name, Function<Path, SingleBroker> start, int partitions) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-many")) {
      Path directory = workspace.directory(name);
      long before;
      try (SingleBroker servers = start.apply(directory)) {
        BenchmarkTarget target = new BenchmarkTarget(name, servers);
        before = LiveHeapMeter.bytes(servers.kafka());
        for (int created = 0; created < partitions; created += NEW_PARTITIONS) {
          loadGenerator.timeCreation(
              target, "many-" + created, Math.min(NEW_PARTITIONS, partitions - created));
        }
      }
      try (SingleBroker servers = start.apply(directory)) {
        double seconds =
            BenchmarkTarget.seconds(servers.startTime())
                + loadGenerator.awaitLeaders(servers.bootstrap(), partitions);
        double resident = new BenchmarkTarget(name, servers).residentMib();
        double heapBytesPerPartition =
            (double) (LiveHeapMeter.bytes(servers.kafka()) - before) / partitions;
        return new Footprint(seconds, resident, heapBytesPerPartition);
      }
    }
  }
}
