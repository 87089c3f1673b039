package io.castellan.compat.bench;

import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;

/**
 * Compares one Castellan process with Apache ZooKeeper and Apache Kafka running as a pair: startup
 * time, idle memory, and ZooKeeper's getData, create and setData operations.
 */
final class StartupMemoryAndZnodeBenchmark {
  private static final int STARTS = 3;
  private static final int ROUNDS = 2;
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(8);
  private static final int WARM_UP_GETS = 200_000;
  private static final int GETS = 200_000;
  private static final int GET_RATE = 20_000;
  private static final int WARM_UP_CREATES = 120_000;
  private static final int CREATES = 40_000;
  private static final int CREATE_RATE = 4_000;

  private final BenchmarkLoadGenerator loadGenerator;
  private final Consumer<BenchmarkResult> rows;
  private int rootCounter;

  StartupMemoryAndZnodeBenchmark(
      BenchmarkLoadGenerator loadGenerator, Consumer<BenchmarkResult> rows) {
    this.loadGenerator = loadGenerator;
    this.rows = rows;
  }

  /** Runs the selected memory and ZooKeeper phases, all on the same server processes. */
  void measureRunningServers(Set<BenchmarkPhase> phases) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench");
        SingleBroker apacheServers = BenchmarkMain.startApache(workspace);
        SingleBroker castellanServers = BenchmarkMain.startCastellan(workspace)) {
      BenchmarkTarget apache = new BenchmarkTarget("apache", apacheServers);
      BenchmarkTarget castellan = new BenchmarkTarget("castellan", castellanServers);
      if (phases.contains(BenchmarkPhase.MEMORY)) {
        measureIdleMemory(apache, castellan);
      }
      if (phases.contains(BenchmarkPhase.GET)) {
        measureCpuPerOperation(apache, castellan, "get", WARM_UP_GETS, GETS, GET_RATE);
        measureThroughput(apache, castellan, "get", GETS);
      }
      if (phases.contains(BenchmarkPhase.CREATE)) {
        measureCpuPerOperation(apache, castellan, "create", WARM_UP_CREATES, CREATES, CREATE_RATE);
        measureThroughput(apache, castellan, "create", CREATES);
      }
      if (phases.contains(BenchmarkPhase.SET)) {
        measureCpuPerOperation(apache, castellan, "set", WARM_UP_CREATES, CREATES, CREATE_RATE);
      }
      if (phases.contains(BenchmarkPhase.ALONE)) {
        measureSequentialGetLatency(apache, castellan);
      }
    }
  }

  /**
   * Measures startup time. The best of several alternating starts is used, because noise only adds
   * time.
   */
  void measureStartupTime() {
    double apache = Double.MAX_VALUE;
    double castellan = Double.MAX_VALUE;
    for (int i = 0; i < STARTS; i++) {
      try (TempServerDirectories workspace = new TempServerDirectories("bench-start")) {
        try (SingleBroker servers = BenchmarkMain.startApache(workspace)) {
          apache = Math.min(apache, BenchmarkTarget.seconds(servers.startTime()));
        }
        try (SingleBroker servers = BenchmarkMain.startCastellan(workspace)) {
          castellan = Math.min(castellan, BenchmarkTarget.seconds(servers.startTime()));
        }
      }
    }
    rows.accept(new BenchmarkResult("startup until both protocols respond, s", apache, castellan));
  }

  private void measureIdleMemory(BenchmarkTarget apache, BenchmarkTarget castellan) {
    BenchmarkMain.sleep(IDLE_PERIOD);
    rows.accept(
        new BenchmarkResult(
            "resident memory when idle, MiB", apache.residentMib(), castellan.residentMib()));
  }

  private void measureCpuPerOperation(
      BenchmarkTarget apache,
      BenchmarkTarget castellan,
      String operation,
      int warmUp,
      int count,
      int rate) {
    for (BenchmarkTarget target : List.of(apache, castellan)) {
      BenchmarkMain.requireSuccess(
          loadGenerator.runZnodeLoad(target, operation, warmUp, 0, nextRoot()));
    }
    compareMinimum(
        "ZooKeeper " + operation + ", server CPU µs/op at " + rate + "/s",
        apache,
        castellan,
        target ->
            target.cpuSeconds(
                    () -> loadGenerator.runZnodeLoad(target, operation, count, rate, nextRoot()))
                * 1e6
                / count);
  }

  private void measureThroughput(
      BenchmarkTarget apache, BenchmarkTarget castellan, String operation, int count) {
    compareMaximum(
        "ZooKeeper " + operation + ", op/s",
        apache,
        castellan,
        target ->
            Double.parseDouble(
                BenchmarkMain.requireSuccess(
                        loadGenerator.runZnodeLoad(target, operation, count, 0, nextRoot()))
                    .out()
                    .strip()));
  }

  private void measureSequentialGetLatency(BenchmarkTarget apache, BenchmarkTarget castellan) {
    for (BenchmarkTarget target : List.of(apache, castellan)) {
      timeGets(target, WARM_UP_GETS / 10);
    }
    compareMinimum(
        "ZooKeeper sequential get, p50 µs",
        apache,
        castellan,
        target -> Double.parseDouble(timeGets(target, GETS / 10).split(" ", -1)[0]));
  }

  private String timeGets(BenchmarkTarget target, int count) {
    return loadGenerator.timeZnodes(target.servers().connect(), "get", count, 0, nextRoot());
  }

  private String nextRoot() {
    return "/bench-" + ++rootCounter;
  }

  /**
   * Measures Apache and Castellan alternately for several rounds and reports the minimum of each,
   * because noise can only increase a measured cost.
   */
  private void compareMinimum(
      String description,
      BenchmarkTarget apache,
      BenchmarkTarget castellan,
      ToDoubleFunction<BenchmarkTarget> measure) {
    double apacheMin = Double.MAX_VALUE;
    double castellanMin = Double.MAX_VALUE;
    for (int i = 0; i < ROUNDS; i++) {
      apacheMin = Math.min(apacheMin, measure.applyAsDouble(apache));
      castellanMin = Math.min(castellanMin, measure.applyAsDouble(castellan));
    }
    rows.accept(new BenchmarkResult(description, apacheMin, castellanMin));
  }

  /**
   * Measures Apache and Castellan alternately for several rounds, and reports the highest value
   * measured for each server.
   */
  private void compareMaximum(
      String description,
      BenchmarkTarget apache,
      BenchmarkTarget castellan,
      ToDoubleFunction<BenchmarkTarget> measure) {
    double apacheMax = 0;
    double castellanMax = 0;
    for (int i = 0; i < ROUNDS; i++) {
      apacheMax = Math.max(apacheMax, measure.applyAsDouble(apache));
      castellanMax = Math.max(castellanMax, measure.applyAsDouble(castellan));
    }
    rows.accept(new BenchmarkResult(description, apacheMax, castellanMax));
  }
}
