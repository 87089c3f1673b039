package io.castellan.compat.bench;

import io.castellan.compat.harness.TempServerDirectories;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.stream.DoubleStream;

/**
 * Runs the same workloads against a three-server Apache ZooKeeper ensemble and then a Castellan
 * ensemble. The ensembles run one after the other, because six servers would compete for the
 * machine. The client sessions are spread over all three servers, so at least half of them are
 * connected to followers.
 */
final class ZkEnsembleBenchmark {
  /**
   * The number of throughput rounds: enough for JIT compilation to finish, so that peak throughput
   * is measured.
   */
  private static final int ROUNDS = 5;

  private static final int WRITES = 40_000;
  private static final int READS = 200_000;
  private static final int WRITE_RATE = 2_000;

  /**
   * A rate, in writes per second, at which the servers are nearly idle, so that disk latency
   * dominates in both ensembles.
   */
  private static final int LOW_RATE = 1_000;

  private static final int TIMED_SECONDS = 10;

  /**
   * The number of latency rounds. One is not enough, because a single disk stall decides a round's
   * p99.9.
   */
  private static final int TIMED_ROUNDS = 3;

  private static final int ELECTIONS = 7;

  /**
   * A zoo.cfg line that makes snapshots frequent, so that each server takes about seven while the
   * benchmark measures writes.
   */
  private static final String FREQUENT_SNAPSHOTS = "snapCount=3000";

  private final BenchmarkLoadGenerator loadGenerator;
  private int rootCounter;

  ZkEnsembleBenchmark(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  /**
   * The benchmark results of one ZooKeeper ensemble: throughput (the best of several rounds), CPU
   * cost and latency percentiles.
   */
  private record Measurements(
      double creates,
      double sets,
      double gets,
      double cpuMicros,
      double p999,
      double p999AtLowRate,
      double p999OfDisk,
      double p999DuringSnapshots) {}

  /**
   * Measures the throughput, CPU cost and write latency of an Apache ZooKeeper ensemble and of a
   * Castellan ensemble.
   */
  void measureUnderLoad(Consumer<BenchmarkResult> rows) {
    Measurements apache = measure(true);
    Measurements castellan = measure(false);
    rows.accept(new BenchmarkResult("3 servers, create, op/s", apache.creates, castellan.creates));
    rows.accept(new BenchmarkResult("3 servers, set, op/s", apache.sets, castellan.sets));
    rows.accept(new BenchmarkResult("3 servers, get, op/s", apache.gets, castellan.gets));
    rows.accept(
        new BenchmarkResult(
            "3 servers, total CPU µs/write at " + WRITE_RATE + "/s",
            apache.cpuMicros,
            castellan.cpuMicros));
    String setLabel = "3 servers, set at " + WRITE_RATE + "/s";
    rows.accept(new BenchmarkResult(setLabel + ", p99.9 µs", apache.p999, castellan.p999));
    rows.accept(
        new BenchmarkResult(
            setLabel + " during snapshots, p99.9 µs",
            apache.p999DuringSnapshots,
            castellan.p999DuringSnapshots));
    String lowRateLabel = " at " + LOW_RATE + "/s, p99.9 µs";
    rows.accept(
        new BenchmarkResult(
            "3 servers, set" + lowRateLabel, apache.p999AtLowRate, castellan.p999AtLowRate));
    rows.accept(
        new BenchmarkResult(
            "disk baseline, fsync" + lowRateLabel, apache.p999OfDisk, castellan.p999OfDisk));
  }

  private Measurements measure(boolean apache) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-ensemble");
        BenchmarkZkEnsemble servers = new BenchmarkZkEnsemble(apache, workspace)) {
      String connect = servers.connectString();
      load(connect, "create", WRITES, 0);
      load(connect, "set", WRITES, 0);
      double creates = maxThroughput(connect, "create", WRITES);
      double sets = maxThroughput(connect, "set", WRITES);
      load(connect, "get", READS, 0);
      double gets = maxThroughput(connect, "get", READS);
      double cpuMicros = cpuMicros(servers, connect);
      double p999AtLowRate = p999(servers, LOW_RATE);
      double p999OfDisk =
          median(
              () -> DiskFsyncLatencyBenchmark.p999(workspace, LOW_RATE, TIMED_SECONDS),
              TIMED_ROUNDS);
      double p999 = p999(servers, WRITE_RATE);
      servers.restart(FREQUENT_SNAPSHOTS);
      load(servers.connectString(), "set", WRITES, 0);
      return new Measurements(
          creates,
          sets,
          gets,
          cpuMicros,
          p999,
          p999AtLowRate,
          p999OfDisk,
          p999(servers, WRITE_RATE));
    }
  }

  private double load(String connect, String operation, int count, int rate) {
    return Double.parseDouble(
        BenchmarkMain.requireSuccess(
                loadGenerator.runZnodeLoad(
                    connect, operation, count, rate, "/bench-" + ++rootCounter))
            .out()
            .strip());
  }

  private double maxThroughput(String connect, String operation, int count) {
    double maximum = 0;
    for (int round = 0; round < ROUNDS; round++) {
      maximum = Math.max(maximum, load(connect, operation, count, 0));
    }
    return maximum;
  }

  private double cpuMicros(BenchmarkZkEnsemble servers, String connect) {
    double before = BenchmarkTarget.seconds(servers.cpu());
    load(connect, "set", WRITES / 2, WRITE_RATE);
    return (BenchmarkTarget.seconds(servers.cpu()) - before) * 1e6 / (WRITES / 2.0);
  }

  private double p999(BenchmarkZkEnsemble servers, int rate) {
    return median(() -> p999OfOneRound(servers, rate), TIMED_ROUNDS);
  }

  private static double median(DoubleSupplier measured, int rounds) {
    return DoubleStream.generate(measured).limit(rounds).sorted().toArray()[rounds / 2];
  }

  private double p999OfOneRound(BenchmarkZkEnsemble servers, int rate) {
    String percentiles =
        loadGenerator.timeZnodes(
            servers.followerAddress(),
            "set",
            TIMED_SECONDS * rate,
            rate,
            "/timed-" + ++rootCounter);
    return Double.parseDouble(percentiles.split(" ", -1)[2]);
  }

  /** Measures the median time from killing the leader until a new leader is serving. */
  static BenchmarkResult measureElections() {
    return new BenchmarkResult(
        "3 servers, time to a new leader, ms", medianElection(true), medianElection(false));
  }

  private static double medianElection(boolean apache) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-election");
        BenchmarkZkEnsemble servers = new BenchmarkZkEnsemble(apache, workspace)) {
      double[] tookMs =
          DoubleStream.generate(servers::replaceLeader).limit(ELECTIONS).sorted().toArray();
      System.err.println(
          (apache ? "apache" : "castellan") + ", election times, ms: " + rounded(tookMs));
      return tookMs[ELECTIONS / 2];
    }
  }

  private static List<Long> rounded(double[] values) {
    return Arrays.stream(values).mapToObj(Math::round).toList();
  }
}
