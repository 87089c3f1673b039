package io.castellan.compat.bench;

import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/** Measures how long the last of 300 watchers waits for its event, on a new and a warm server. */
final class WatchFanOutBenchmark {
  private static final int SESSIONS = 300;
  private static final int FIRST_CHANGES = 5;
  private static final int WARM_CHANGES = 500;

  private WatchFanOutBenchmark() {}

  static void measure(BenchmarkRun run) {
    // Otherwise the first server would get a slower client than the second.
    var _ = measure(false);
    run.add(measure(true), measure(false));
  }

  private static Map<String, Double> measure(boolean apache) {
    int port = FreePorts.free();
    Map<String, Double> figures = new LinkedHashMap<>();
    try (TempServerDirectories workspace = new TempServerDirectories("bench-fanout");
        TestServer server =
            BenchmarkMain.startZooKeeper(apache, workspace.directory("zookeeper"), port);
        RawWatchers watchers = new RawWatchers(port, SESSIONS)) {
      figures.put("last of 300 watch events, new server, ms", medianMs(watchers, FIRST_CHANGES));
      medianMs(watchers, WARM_CHANGES);
      figures.put("last of 300 watch events, ms", medianMs(watchers, WARM_CHANGES));
      server.kill();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return figures;
  }

  private static double medianMs(RawWatchers watchers, int changes) throws IOException {
    double[] millis = new double[changes];
    for (int i = 0; i < changes; i++) {
      millis[i] = watchers.change();
    }
    Arrays.sort(millis);
    return millis[changes / 2];
  }
}
