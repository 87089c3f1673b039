package io.castellan.compat.bench;

import io.castellan.compat.client.WatchFanOutClient;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.PortAllocator;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.TempServerDirectories;
import java.nio.file.Path;
import java.util.List;

/**
 * Measures how long the last of 300 watchers waits for its event, on a server that has just
 * started. The figure is the median of the first five changes.
 */
final class WatchFanOutBenchmark {
  private static final int SESSIONS = 300;
  private static final int CHANGES = 5;

  private WatchFanOutBenchmark() {}

  static void measure(BenchmarkRun run) {
    run.add(
        new BenchmarkResult("last of 300 watch events, ms", lastEventMs(true), lastEventMs(false)));
  }

  /** Starts a client JVM as well as the server, so that neither server gets a warmer client. */
  private static double lastEventMs(boolean apache) {
    int port = PortAllocator.free();
    try (TempServerDirectories workspace = new TempServerDirectories("bench-fanout");
        ServerProcess server = start(apache, workspace.directory("zookeeper"), port);
        ApacheCliToolRunner client = ApacheCliToolRunner.forLoad(ApacheRelease.ZOOKEEPER_3_9_6)) {
      String millis =
          BenchmarkLoadGenerator.run(
              client,
              WatchFanOutClient.class,
              "127.0.0.1:" + port,
              Integer.toString(SESSIONS),
              Integer.toString(CHANGES));
      server.kill();
      return millis.lines().mapToDouble(Double::parseDouble).sorted().toArray()[CHANGES / 2];
    }
  }

  private static ServerProcess start(boolean apache, Path directory, int port) {
    return apache
        ? ApacheServerLauncher.zooKeeper(
            ApacheRelease.ZOOKEEPER_3_9_6, directory, port, List.of(), BenchmarkMain.ZOOKEEPER_JVM)
        : CastellanProcessLauncher.zooKeeper(directory, port, List.of(), List.of());
  }
}
