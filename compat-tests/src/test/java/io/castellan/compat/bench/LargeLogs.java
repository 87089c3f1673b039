package io.castellan.compat.bench;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.Workspace;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Measures a single broker with many partitions: creation time, recovery time after a kill, startup
 * time and memory. Each measurement uses its own servers.
 */
final class LargeLogs {
  private static final int NEW_PARTITIONS = 1_000;
  private static final int PARTITIONS = 200;
  private static final int RESTARTS = 2;
  private static final int RECORDS_A_GIB = 1 << 20;

  /** The amount of data written before the broker is killed, in GiB. */
  private static final double GIB =
      Double.parseDouble(System.getProperty("castellan.bench.gib", "1"));

  /** The number of partitions for the {@code many} phase, created in topics of 1,000. */
  private static final int MANY = Integer.getInteger("castellan.bench.partitions", 20_000);

  /**
   * The partition count for Apache Kafka, which keeps a file open per partition and exits if it
   * reaches the open file limit.
   */
  private static final int MANY_OF_STOCK = Math.min(MANY, openFiles() * 3 / 4 / 1_000 * 1_000);

  /** Slightly longer than {@code zookeeper.session.timeout.ms}. */
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(22);

  private final Loads loads;

  LargeLogs(Loads loads) {
    this.loads = loads;
  }

  /** Measures the time to create a topic of 1,000 partitions, until each has a leader. */
  Row creation() {
    return Row.atMost(
        "creation of 1,000 partitions, s",
        creationSeconds("apache", Bench::stock),
        creationSeconds("castellan", Bench::ours),
        0.2);
  }

  private double creationSeconds(String name, Function<Path, Pair> start) {
    try (Workspace workspace = new Workspace("bench-partitions");
        Pair servers = start.apply(workspace.directory(name))) {
      Subject subject = new Subject(name, servers);
      loads.timeCreation(subject, "warm-up", 1);
      return loads.timeCreation(subject, "many", NEW_PARTITIONS);
    }
  }

  /**
   * Measures the time from process start to the first response after a kill -9 of the broker,
   * against the better of two Apache Kafka releases.
   */
  Row restart() {
    double older = restartSeconds("3.4.1", Bench::stock);
    double newer = restartSeconds("4.4.0", Bench::newer);
    return Row.atMost(
        "restart after kill -9, " + GIB + " GiB, s " + (older < newer ? "[3.4.1]" : "[4.4.0]"),
        Math.min(older, newer),
        restartSeconds("castellan", Bench::ours),
        0.4);
  }

  private double restartSeconds(String name, Function<Path, Pair> start) {
    try (Workspace workspace = new Workspace("bench-restart")) {
      Path directory = workspace.directory(name);
      try (Pair servers = start.apply(directory)) {
        Subject subject = new Subject(name, servers);
        loads.timeCreation(subject, "large", PARTITIONS);
        int records = (int) (GIB * RECORDS_A_GIB);
        Bench.check(loads.produce(subject, "large", records, Loads.RECORD_SIZE, "1"));
        kill(servers);
      }
      double seconds = Double.MAX_VALUE;
      for (int i = 1; i <= RESTARTS; i++) {
        try (Pair servers = start.apply(directory)) {
          seconds = Math.min(seconds, Subject.seconds(servers.startTime()));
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
  static void kill(Pair servers) {
    servers.kafka().kill();
    if (servers.zooKeeper() != servers.kafka()) {
      Bench.rest(SESSION_TIMEOUT);
    }
  }

  /** The startup time and memory of a broker with many empty partitions. */
  private record Needs(double startSeconds, double residentMib, double bytesEach) {}

  /**
   * Measures a clean restart with many partitions, until all have leaders, and the memory that they
   * use.
   */
  List<Row> many() {
    Needs stock = needs("apache", Bench::stock, MANY_OF_STOCK);
    Needs ours = needs("castellan", Bench::ours, MANY);
    String partitions =
        String.format("%,d partitions", MANY)
            + (MANY_OF_STOCK < MANY ? String.format(" (Apache: %,d)", MANY_OF_STOCK) : "");
    return List.of(
        Row.atMost(
            "startup with " + partitions + ", s", stock.startSeconds, ours.startSeconds, 0.4),
        Row.atMost("resident memory, " + partitions, stock.residentMib, ours.residentMib, 0.3),
        Row.stated("heap bytes per partition", stock.bytesEach, ours.bytesEach));
  }

  private static int openFiles() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
        ? (int) Math.min(system.getMaxFileDescriptorCount(), Integer.MAX_VALUE / 3)
        : Integer.MAX_VALUE / 3;
  }

  private Needs needs(String name, Function<Path, Pair> start, int partitions) {
    try (Workspace workspace = new Workspace("bench-many")) {
      Path directory = workspace.directory(name);
      long before;
      try (Pair servers = start.apply(directory)) {
        Subject subject = new Subject(name, servers);
        before = LiveHeap.bytes(servers.kafka());
        for (int made = 0; made < partitions; made += NEW_PARTITIONS) {
          loads.timeCreation(subject, "many-" + made, Math.min(NEW_PARTITIONS, partitions - made));
        }
      }
      try (Pair servers = start.apply(directory)) {
        double seconds =
            Subject.seconds(servers.startTime())
                + loads.awaitLeaders(servers.bootstrap(), partitions);
        double resident = new Subject(name, servers).residentMib();
        double each = (double) (LiveHeap.bytes(servers.kafka()) - before) / partitions;
        return new Needs(seconds, resident, each);
      }
    }
  }
}
