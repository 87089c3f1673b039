package io.castellan.compat.bench;

import io.castellan.compat.harness.Workspace;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.stream.DoubleStream;

/**
 * Runs the same loads against a three-server Apache ZooKeeper ensemble and then a Castellan
 * ensemble. They run separately because six servers would compete for the machine. Sessions are
 * spread over all three servers, with at least two of every four on followers.
 */
final class Ensembles {
  /** Enough rounds for JIT compilation to finish, so that peak throughput is measured. */
  private static final int ROUNDS = 5;

  private static final int WRITES = 40_000;
  private static final int READS = 200_000;
  private static final int WRITE_RATE = 2_000;

  /** A rate at which the servers are nearly idle, so that disk latency dominates on both sides. */
  private static final int LOW_RATE = 1_000;

  private static final int TIMED_SECONDS = 10;

  /** A single disk stall decides the p99.9, so one round is not enough. */
  private static final int TIMED_ROUNDS = 3;

  private static final int ELECTIONS = 7;

  /** Makes each server take about seven snapshots of the existing data during the timed writes. */
  private static final String OFTEN = "snapCount=3000";

  private final Loads loads;
  private int roots;

  Ensembles(Loads loads) {
    this.loads = loads;
  }

  /**
   * The best throughput over several rounds, the CPU cost and the latency percentiles of one
   * ensemble.
   */
  private record Measured(
      double creates,
      double sets,
      double gets,
      double cpuMicros,
      double p999,
      double p999AtLowRate,
      double p999OfDisk,
      double p999DuringSnapshots) {}

  /** Measures throughput, CPU cost and write latency of both ensembles. */
  void underLoad(Consumer<Row> rows) {
    Measured stock = measure(true);
    Measured ours = measure(false);
    rows.accept(Row.atLeast("3 servers, create, op/s", stock.creates, ours.creates, 2));
    rows.accept(Row.atLeast("3 servers, set, op/s", stock.sets, ours.sets, 2));
    rows.accept(Row.atLeast("3 servers, get, op/s", stock.gets, ours.gets, 1.5));
    rows.accept(
        Row.atMost(
            "3 servers, total CPU µs/write at " + WRITE_RATE + "/s",
            stock.cpuMicros,
            ours.cpuMicros,
            0.5));
    String set = "3 servers, set at " + WRITE_RATE + "/s";
    rows.accept(Row.atMost(set + ", p99.9 µs", stock.p999, ours.p999, 0.5));
    rows.accept(
        Row.atMost(
            set + " during snapshots, p99.9 µs",
            stock.p999DuringSnapshots,
            ours.p999DuringSnapshots,
            0.5));
    String low = " at " + LOW_RATE + "/s, p99.9 µs";
    rows.accept(Row.atMost("3 servers, set" + low, stock.p999AtLowRate, ours.p999AtLowRate, 0.5));
    rows.accept(Row.stated("disk baseline, fsync" + low, stock.p999OfDisk, ours.p999OfDisk));
  }

  private Measured measure(boolean stock) {
    try (Workspace workspace = new Workspace("bench-ensemble");
        ThreeServers servers = new ThreeServers(stock, workspace)) {
      String connect = servers.connect();
      load(connect, "create", WRITES, 0);
      load(connect, "set", WRITES, 0);
      double creates = most(connect, "create", WRITES);
      double sets = most(connect, "set", WRITES);
      load(connect, "get", READS, 0);
      double gets = most(connect, "get", READS);
      double cpuMicros = cpuMicros(servers, connect);
      double p999AtLowRate = p999(servers, LOW_RATE);
      double p999OfDisk =
          median(() -> DiskForces.p999(workspace, LOW_RATE, TIMED_SECONDS), TIMED_ROUNDS);
      double p999 = p999(servers, WRITE_RATE);
      servers.restart(OFTEN);
      load(servers.connect(), "set", WRITES, 0);
      return new Measured(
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
        Bench.check(loads.znodes(connect, operation, count, rate, "/bench-" + ++roots))
            .out()
            .strip());
  }

  private double most(String connect, String operation, int count) {
    double most = 0;
    for (int round = 0; round < ROUNDS; round++) {
      most = Math.max(most, load(connect, operation, count, 0));
    }
    return most;
  }

  private double cpuMicros(ThreeServers servers, String connect) {
    double before = Subject.seconds(servers.cpu());
    load(connect, "set", WRITES / 2, WRITE_RATE);
    return (Subject.seconds(servers.cpu()) - before) * 1e6 / (WRITES / 2.0);
  }

  private double p999(ThreeServers servers, int rate) {
    return median(() -> oneP999(servers, rate), TIMED_ROUNDS);
  }

  private static double median(DoubleSupplier measured, int rounds) {
    return DoubleStream.generate(measured).limit(rounds).sorted().toArray()[rounds / 2];
  }

  private double oneP999(ThreeServers servers, int rate) {
    String percentiles =
        loads.timeZnodes(
            servers.follower(), "set", TIMED_SECONDS * rate, rate, "/timed-" + ++roots);
    return Double.parseDouble(percentiles.split(" ", -1)[2]);
  }

  /** Measures the median time from killing the leader until a new leader is serving. */
  static Row elections() {
    return Row.atMost(
        "3 servers, time to a new leader, ms", medianElection(true), medianElection(false), 0.5);
  }

  private static double medianElection(boolean stock) {
    try (Workspace workspace = new Workspace("bench-election");
        ThreeServers servers = new ThreeServers(stock, workspace)) {
      double[] tookMs =
          DoubleStream.generate(servers::replaceLeader).limit(ELECTIONS).sorted().toArray();
      System.err.println(
          (stock ? "apache" : "castellan") + ", election times, ms: " + rounded(tookMs));
      return tookMs[ELECTIONS / 2];
    }
  }

  private static List<Long> rounded(double[] values) {
    return Arrays.stream(values).mapToObj(Math::round).toList();
  }
}
