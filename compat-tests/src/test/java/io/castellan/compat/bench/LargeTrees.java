package io.castellan.compat.bench;

import io.castellan.compat.client.LeaveWatches;
import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.harness.Workspace;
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
final class LargeTrees {
  private static final List<String> HEAP = List.of("-Xmx3g");
  private static final Duration SNAPSHOT_LIMIT = Duration.ofMinutes(2);

  /** A size between that of an empty server's snapshot and that of the large tree's snapshot. */
  private static final long LARGE_BYTES = 50_000_000;

  private static final int NODES = 2_000_000;
  private static final int RESTARTS = 2;
  private static final int SNAPSHOT_NODES = 1_000_000;
  private static final int WRITE_RATE = 500;
  private static final int WARM_UP_WRITES = 5_000;
  private static final int WRITES = 15_000;
  private static final int WATCHES = 1_000_000;

  /** Makes both servers take a snapshot every 3,000 to 6,000 transactions. */
  private static final String SNAP_COUNT = "snapCount=6000";

  private final Loads loads;

  LargeTrees(Loads loads) {
    this.loads = loads;
  }

  /**
   * The cost of a large data tree.
   *
   * @param bytesPerZnode heap bytes per znode with 100 bytes of data
   * @param restartSeconds the time from process start to the first response, when loading a
   *     snapshot
   */
  private record Needs(double bytesPerZnode, double restartSeconds) {}

  /** Measures heap usage and restart time with two million znodes of 100 bytes. */
  List<Row> tree() {
    Needs stock = needs(false);
    Needs ours = needs(true);
    return List.of(
        Row.atMost(
            "ZooKeeper, heap bytes per 100-byte znode",
            stock.bytesPerZnode,
            ours.bytesPerZnode,
            0.5),
        Row.atMost(
            "ZooKeeper, restart with 2,000,000 znodes, s",
            stock.restartSeconds,
            ours.restartSeconds,
            0.4));
  }

  private Needs needs(boolean ours) {
    try (Workspace workspace = new Workspace("bench-tree")) {
      Path directory = workspace.directory(ours ? "castellan" : "apache");
      int port = Ports.free();
      double bytes;
      try (ServerProcess server = start(ours, directory, port)) {
        long before = LiveHeap.bytes(server);
        loads.fillLargeTree(address(port), "/tree", NODES);
        bytes = (double) (LiveHeap.bytes(server) - before) / NODES;
      }
      // The first restart replays the transaction log and writes the snapshot that later restarts
      // load.
      try (ServerProcess server = start(ours, directory, port)) {
        Waiting.until(
            "a snapshot of the data tree from process " + server.pid(),
            SNAPSHOT_LIMIT,
            () -> largeSnapshots(directory) > 0);
      }
      double seconds = Double.MAX_VALUE;
      for (int i = 0; i < RESTARTS; i++) {
        try (ServerProcess server = start(ours, directory, port)) {
          seconds = Math.min(seconds, Subject.seconds(server.startTime()));
        }
      }
      return new Needs(bytes, seconds);
    }
  }

  /** Measures write latency while the server takes snapshots of a million znodes. */
  Row snapshot() {
    return Row.atMost(
        "ZooKeeper set during snapshots, p99.9 µs",
        writesDuringSnapshots(false),
        writesDuringSnapshots(true),
        0.5);
  }

  private double writesDuringSnapshots(boolean ours) {
    try (Workspace workspace = new Workspace("bench-snapshot")) {
      Path directory = workspace.directory(ours ? "castellan" : "apache");
      int port = Ports.free();
      try (ServerProcess server = start(ours, directory, port, SNAP_COUNT)) {
        loads.fillLargeTree(address(port), "/tree", SNAPSHOT_NODES);
        loads.timeZnodes(address(port), "set", WARM_UP_WRITES, WRITE_RATE, "/warm-up");
        long before = largeSnapshots(directory);
        String percentiles = loads.timeZnodes(address(port), "set", WRITES, WRITE_RATE, "/timed");
        if (largeSnapshots(directory) == before) {
          throw new IllegalStateException(
              "No snapshot was taken during the timed writes by process " + server.pid());
        }
        return Double.parseDouble(percentiles.split(" ", -1)[2]);
      }
    }
  }

  /** Measures heap usage per watch, with a million watches on distinct paths. */
  Row watches() {
    return Row.atMost(
        "ZooKeeper, heap bytes per watch", bytesPerWatch(false), bytesPerWatch(true), 1);
  }

  private static double bytesPerWatch(boolean ours) {
    try (Workspace workspace = new Workspace("bench-watch")) {
      int port = Ports.free();
      // Use a dedicated runner, because the session lasts as long as the runner's JVM.
      try (ServerProcess server = start(ours, workspace.directory("server"), port);
          ToolRunner client = ToolRunner.forLoad(StockRelease.ZOOKEEPER_3_9_6)) {
        long before = LiveHeap.bytes(server);
        Loads.run(client, LeaveWatches.class, address(port), Integer.toString(WATCHES));
        return (double) (LiveHeap.bytes(server) - before) / WATCHES;
      }
    }
  }

  private static ServerProcess start(boolean ours, Path directory, int port, String... lines) {
    return ours
        ? CastellanProcess.zooKeeper(directory, port, List.of(lines), HEAP)
        : StockServers.zooKeeper(
            StockRelease.ZOOKEEPER_3_9_6, directory, port, List.of(lines), HEAP);
  }

  private static String address(int port) {
    return "127.0.0.1:" + port;
  }

  /**
   * Counts the completed snapshots of the large tree. An incomplete snapshot has a different name
   * or is still below the size threshold.
   */
  private static long largeSnapshots(Path directory) {
    try (Stream<Path> files = Files.list(directory.resolve("data").resolve("version-2"))) {
      return files
          .filter(file -> file.getFileName().toString().matches("snapshot\\.[0-9a-f]+"))
          .filter(file -> file.toFile().length() > LARGE_BYTES)
          .count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
