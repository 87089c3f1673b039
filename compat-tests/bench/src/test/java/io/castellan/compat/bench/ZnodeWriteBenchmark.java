package io.castellan.compat.bench;

import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Measures setData on one ZooKeeper server: one at a time, as locks send it, then pipelined. */
final class ZnodeWriteBenchmark {
  private static final int SEQUENTIAL_WRITES = 5_000;
  private static final int PIPELINED_WRITES = 100_000;

  private final BenchmarkLoadGenerator load;
  private int roots;

  private ZnodeWriteBenchmark(BenchmarkLoadGenerator load) {
    this.load = load;
  }

  static void measure(BenchmarkRun run) {
    ZnodeWriteBenchmark benchmark = new ZnodeWriteBenchmark(run.loadGenerator());
    run.add(benchmark.measure(true), benchmark.measure(false));
  }

  private Map<String, Double> measure(boolean apache) {
    int port = FreePorts.free();
    String connect = "127.0.0.1:" + port;
    String name = apache ? "apache" : "castellan";
    Map<String, Double> figures = new LinkedHashMap<>();
    try (TempServerDirectories workspace = new TempServerDirectories("bench-writes");
        TestServer server =
            BenchmarkMain.startZooKeeper(apache, workspace.directory("zookeeper"), port)) {
      List<Double> p99 = new ArrayList<>();
      WarmUp sequential =
          WarmUp.of(
              name + ", sequential",
              List.of(server),
              () -> {
                String micros = load.timeZnodes(connect, "set", SEQUENTIAL_WRITES, 0, nextRoot());
                p99.add(Double.parseDouble(micros.split(" ", -1)[1]));
              });
      figures.put(
          "sequential setData, CPU µs", sequential.steadySeconds() * 1e6 / SEQUENTIAL_WRITES);
      figures.put("sequential setData, p99 µs", WarmUp.steadyMedian(p99));
      figures.put("sequential setData, warm-up CPU s", sequential.extraSeconds());
      WarmUp pipelined =
          WarmUp.of(
              name + ", pipelined",
              List.of(server),
              () ->
                  BenchmarkMain.requireSuccess(
                      load.runZnodeLoad(connect, "set", PIPELINED_WRITES, 0, nextRoot())));
      figures.put("pipelined setData, CPU µs", pipelined.steadySeconds() * 1e6 / PIPELINED_WRITES);
      figures.put("pipelined setData, warm-up CPU s", pipelined.extraSeconds());
      server.kill();
    }
    return figures;
  }

  private String nextRoot() {
    return "/writes-" + ++roots;
  }
}
