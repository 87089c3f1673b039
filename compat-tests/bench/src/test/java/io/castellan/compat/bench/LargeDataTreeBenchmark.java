package io.castellan.compat.bench;

import io.castellan.compat.client.ExistsWatchBenchmarkClient;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures a standalone ZooKeeper server with millions of znodes. One server runs at a time, with a
 * heap large enough for Apache ZooKeeper's data tree.
 */
final class LargeDataTreeBenchmark {
  private static final List<String> HEAP = List.of("-Xmx3g");
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The file size above which a snapshot is assumed to contain the large data tree. An empty
   * server's snapshot is smaller.
   */
  private static final long MIN_LARGE_SNAPSHOT_BYTES = 50_000_000;

  private static final int NODES = 2_000_000;
  private static final int RESTARTS = 2;
  private static final int SNAPSHOT_NODES = 1_000_000;
  private static final int WRITE_RATE = 500;
  private static final int WARM_UP_WRITES = 5_000;
  private static final int WRITES = 15_000;
  private static final int WATCHES = 1_000_000;

  /**
   * The zoo.cfg line that makes Apache ZooKeeper and Castellan take a snapshot every 3,000 to 6,000
   * transactions.
   */
  private static final String SNAP_COUNT = "snapCount=6000";

  private final BenchmarkLoadGenerator loadGenerator;

  LargeDataTreeBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  /**
   * The cost of a large data tree.
   *
   * @param bytesPerZnode heap bytes per znode with 100 bytes of data
   * @param restartSeconds the time from process start to the first response, when loading a
   *     snapshot
   */
  private record Footprint(double bytesPerZnode, double restartSeconds) {}

  /** Measures heap usage and restart time with two million znodes of 100 bytes. */
  List<BenchmarkResult> measureHeapAndRestart() {
    Footprint apache = measureFootprint(true);
    Footprint castellan = measureFootprint(false);
    return List.of(
        new BenchmarkResult(
            "ZooKeeper, heap bytes per 100-byte znode",
            apache.bytesPerZnode,
            castellan.bytesPerZnode),
        new BenchmarkResult(
            "ZooKeeper, restart with 2,000,000 znodes, s",
            apache.restartSeconds,
            castellan.restartSeconds));
  }

  private Footprint measureFootprint(boolean apache) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-tree")) {
      Path directory = workspace.directory(apache ? "apache" : "castellan");
      int port = FreePorts.free();
      double bytes;
      try (TestServer server = start(apache, directory, port)) {
        long before = LiveHeapMeter.bytes(server);
        loadGenerator.fillLargeTree(address(port), "/tree", NODES);
        bytes = (double) (LiveHeapMeter.bytes(server) - before) / NODES;
      }
      // The first restart replays the transaction log and writes the snapshot that later restarts
      // load.
      try (TestServer server = start(apache, directory, port)) {
        Await.until(
            "a snapshot of the data tree from process " + server.pid(),
            SNAPSHOT_TIMEOUT,
            () -> countLargeSnapshots(directory) > 0);
      }
      double seconds = Double.MAX_VALUE;
      for (int i = 0; i < RESTARTS; i++) {
        try (TestServer server = start(apache, directory, port)) {
          seconds = Math.min(seconds, BenchmarkTarget.seconds(server.startTime()));
        }
      }
      return new Footprint(bytes, seconds);
    }
  }

  /** Measures write latency while the server takes snapshots of a million znodes. */
  BenchmarkResult measureWritesDuringSnapshots() {
    return new BenchmarkResult(
        "ZooKeeper set during snapshots, p99.9 µs",
        writesDuringSnapshots(true),
        writesDuringSnapshots(false));
  }

  private double writesDuringSnapshots(boolean apache) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-snapshot")) {
      Path directory = workspace.directory(apache ? "apache" : "castellan");
      int port = FreePorts.free();
      try (TestServer server = start(apache, directory, port, SNAP_COUNT)) {
        loadGenerator.fillLargeTree(address(port), "/tree", SNAPSHOT_NODES);
        loadGenerator.timeZnodes(address(port), "set", WARM_UP_WRITES, WRITE_RATE, "/warm-up");
        long before = countLargeSnapshots(directory);
        String percentiles =
            loadGenerator.timeZnodes(address(port), "set", WRITES, WRITE_RATE, "/timed");
        if (countLargeSnapshots(directory) == before) {
          throw new IllegalStateException(
              "No snapshot was taken during the timed writes by process " + server.pid());
        }
        return Double.parseDouble(percentiles.split(" ", -1)[2]);
      }
    }
  }

  /** Measures heap usage per watch, with a million watches on distinct paths. */
  BenchmarkResult measureHeapPerWatch() {
    return new BenchmarkResult(
        "ZooKeeper, heap bytes per watch", bytesPerWatch(true), bytesPerWatch(false));
  }

  private static double bytesPerWatch(boolean apache) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-watch")) {
      int port = FreePorts.free();
      // Run the client in its own JVM, because its ZooKeeper session and watches last as long as
      // that JVM.
      try (TestServer server = start(apache, workspace.directory("server"), port);
          ApacheCliToolRunner client = ApacheCliToolRunner.forLoad(ApacheRelease.ZOOKEEPER_3_9_6)) {
        long before = LiveHeapMeter.bytes(server);
        BenchmarkLoadGenerator.run(
            client, ExistsWatchBenchmarkClient.class, address(port), Integer.toString(WATCHES));
        return (double) (LiveHeapMeter.bytes(server) - before) / WATCHES;
      }
    }
  }

  private static TestServer start(boolean apache, Path directory, int port, String... lines) {
    return apache
        ? ApacheServerLauncher.zooKeeper(
            ApacheRelease.ZOOKEEPER_3_9_6, directory, port, List.of(lines), HEAP)
        : CastellanLauncher.zooKeeper(directory, port, List.of(lines), HEAP);
  }

  private static String address(int port) {
    return "127.0.0.1:" + port;
  }

  /**
   * Counts the completed snapshots that contain the benchmark's large data tree. Snapshots that are
   * still being written are not counted, because they have a different file name or are below the
   * size threshold.
   */
  private static long countLargeSnapshots(Path directory) {
    try (Stream<Path> files = Files.list(directory.resolve("data").resolve("version-2"))) {
      return files
          .filter(file -> file.getFileName().toString().matches("snapshot\\.[0-9a-f]+"))
          .filter(file -> file.toFile().length() > MIN_LARGE_SNAPSHOT_BYTES)
          .count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
