package io.castellan.compat.bench;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.ZkAndBrokerProcesses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * Runs the benchmark. The arguments are {@link BenchmarkPhase} names; with none, all phases run.
 * Progress goes to standard error and the result table to standard output.
 *
 * <p>Castellan is started with {@code bin/castellan}, or with the script in the {@code
 * castellan.command} system property. The Apache servers are started by the harness with the JVM
 * options of their scripts.
 */
public final class BenchmarkMain {
  private static final int STARTS = 3;
  private static final int ROUNDS = 2;
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(8);
  private static final int WARM_UP_GETS = 200_000;
  private static final int GETS = 200_000;
  private static final int GET_RATE = 20_000;
  private static final int WARM_UP_CREATES = 120_000;
  private static final int CREATES = 40_000;
  private static final int CREATE_RATE = 4_000;

  /** The JVM options of bin/zkServer.sh: a 1000 MB heap and otherwise the JVM's defaults. */
  static final List<String> ZOOKEEPER_JVM = List.of("-Xmx1000m");

  /** The JVM options of bin/kafka-run-class.sh and kafka-server-start.sh. */
  static final List<String> KAFKA_JVM =
      List.of(
          "-Xmx1G",
          "-Xms1G",
          "-server",
          "-XX:+UseG1GC",
          "-XX:MaxGCPauseMillis=20",
          "-XX:InitiatingHeapOccupancyPercent=35",
          "-XX:+ExplicitGCInvokesConcurrent",
          "-XX:MaxInlineLevel=15",
          "-Djava.awt.headless=true");

  private final BenchmarkLoadGenerator loadGenerator;
  private final List<BenchmarkResult> rows = new ArrayList<>();
  private int rootCounter;

  private BenchmarkMain(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  /** Runs the given phases. Exits with status 2 for an unknown phase name. */
  public static void main(String[] args) {
    Set<BenchmarkPhase> phases = EnumSet.noneOf(BenchmarkPhase.class);
    for (String arg : args) {
      try {
        phases.add(BenchmarkPhase.valueOf(arg.toUpperCase(Locale.ROOT)));
      } catch (IllegalArgumentException e) {
        System.err.println("Unknown phase: " + arg + ". The phases are " + phaseNames());
        System.exit(2);
      }
    }
    if (phases.isEmpty()) {
      phases.addAll(BenchmarkPhase.all());
    }
    buildAndUseScript();
    // Extend the test harness's timeouts, because some servers need a long time to load or shut
    // down.
    System.setProperty("castellan.patience", "10");
    try (BenchmarkLoadGenerator loadGenerator = new BenchmarkLoadGenerator()) {
      new BenchmarkMain(loadGenerator).run(phases);
    }
  }

  /**
   * Runs {@code bin/castellan build}, so that building the server and its class data sharing
   * archive is not part of any measurement. It then sets {@code castellan.command}, which makes the
   * test harness start Castellan with {@code bin/castellan}. Does nothing if that system property
   * is already set.
   */
  private static void buildAndUseScript() {
    if (System.getProperty("castellan.command") != null) {
      return;
    }
    String script = CastellanProcessLauncher.home().resolve("bin").resolve("castellan").toString();
    try {
      int status = new ProcessBuilder(script, "build").inheritIO().start().waitFor();
      if (status != 0) {
        throw new IllegalStateException(script + " build failed with exit code " + status);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while running " + script + " build", e);
    }
    System.setProperty("castellan.command", script);
  }

  private static String phaseNames() {
    return Arrays.stream(BenchmarkPhase.values())
        .map(phase -> phase.name().toLowerCase(Locale.ROOT))
        .collect(Collectors.joining(", "));
  }

  private void run(Set<BenchmarkPhase> phases) {
    if (phases.contains(BenchmarkPhase.START)) {
      measureStartupTime();
    }
    if (phases.stream().anyMatch(BenchmarkPhase::usesSharedServers)) {
      runSharedServerPhases(phases);
    }
    if (phases.stream().anyMatch(BenchmarkPhase::isSingleBrokerPhase)) {
      try (SingleBrokerBenchmark brokers = new SingleBrokerBenchmark(loadGenerator, this::add)) {
        brokers.run(phases);
      }
    }
    if (phases.contains(BenchmarkPhase.LATENCY)) {
      new EndToEndLatencyBenchmark(loadGenerator).run(this::add);
    }
    if (phases.stream().anyMatch(BenchmarkPhase::isCoordinatorPhase)) {
      try (GroupAndTxnCoordinatorBenchmark coordinators =
          new GroupAndTxnCoordinatorBenchmark(loadGenerator)) {
        coordinators.run(phases, this::add);
      }
    }
    if (phases.contains(BenchmarkPhase.OFFSETS)) {
      new CommittedOffsetLoadingBenchmark(loadGenerator).run(this::add);
    }
    if (phases.contains(BenchmarkPhase.REPLICATE)) {
      new ReplicationBenchmark(loadGenerator).run(this::add);
    }
    if (phases.contains(BenchmarkPhase.QUIET)) {
      add(new IdleClusterBenchmark(loadGenerator).run());
    }
    if (phases.contains(BenchmarkPhase.GAP)) {
      new PartitionLeaderFailoverBenchmark(loadGenerator).run(this::add);
    }
    if (phases.contains(BenchmarkPhase.FAILOVER)) {
      new LargeClusterBenchmark(loadGenerator).run(this::add);
    }
    if (phases.contains(BenchmarkPhase.ENSEMBLE)) {
      new ZkEnsembleBenchmark(loadGenerator).measureUnderLoad(this::add);
    }
    if (phases.contains(BenchmarkPhase.ELECTION)) {
      add(ZkEnsembleBenchmark.measureElections());
    }
    ManyPartitionsBenchmark manyPartitions = new ManyPartitionsBenchmark(loadGenerator);
    if (phases.contains(BenchmarkPhase.PARTITIONS)) {
      add(manyPartitions.measureCreation());
    }
    if (phases.contains(BenchmarkPhase.RESTART)) {
      add(manyPartitions.measureRestart());
    }
    if (phases.contains(BenchmarkPhase.MANY)) {
      manyPartitions.startupAndMemory().forEach(this::add);
    }
    if (phases.contains(BenchmarkPhase.COLD)) {
      new CatchUpReadInterferenceBenchmark(loadGenerator).run(this::add);
    }
    LargeDataTreeBenchmark largeTrees = new LargeDataTreeBenchmark(loadGenerator);
    if (phases.contains(BenchmarkPhase.SNAPSHOT)) {
      add(largeTrees.measureWritesDuringSnapshots());
    }
    if (phases.contains(BenchmarkPhase.TREE)) {
      largeTrees.measureHeapAndRestart().forEach(this::add);
    }
    if (phases.contains(BenchmarkPhase.WATCH)) {
      add(largeTrees.measureHeapPerWatch());
    }
    System.out.println(BenchmarkResult.HEADER);
    rows.forEach(System.out::println);
  }

  private void runSharedServerPhases(Set<BenchmarkPhase> phases) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench");
        ZkAndBrokerProcesses apacheServers = startApache(workspace);
        ZkAndBrokerProcesses castellanServers = startCastellan(workspace)) {
      BenchmarkTarget apache = new BenchmarkTarget("apache", apacheServers);
      BenchmarkTarget castellan = new BenchmarkTarget("castellan", castellanServers);
      for (BenchmarkPhase phase : phases) {
        switch (phase) {
          case START -> {
            // Nothing to do here: the startup benchmark has already run, on its own server
            // processes.
          }
          case MEMORY -> measureIdleMemory(apache, castellan);
          case GET -> {
            measureCpuPerOperation(apache, castellan, "get", WARM_UP_GETS, GETS, GET_RATE, 0.4);
            measureThroughput(apache, castellan, "get", GETS);
          }
          case CREATE -> {
            measureCpuPerOperation(
                apache, castellan, "create", WARM_UP_CREATES, CREATES, CREATE_RATE, 0.45);
            measureThroughput(apache, castellan, "create", CREATES);
          }
          case SET ->
              measureCpuPerOperation(
                  apache, castellan, "set", WARM_UP_CREATES, CREATES, CREATE_RATE, 0.45);
          case ALONE -> measureSequentialGetLatency(apache, castellan);
          case PRODUCE, SMALL, ACKSALL, CONSUME, IDLE -> {
            // Nothing to do here: SingleBrokerBenchmark runs these Kafka benchmarks later.
          }
          case LATENCY, REPLICATE, QUIET, GAP, FAILOVER, PARTITIONS, RESTART, MANY, COLD -> {
            // Nothing to do here: these Kafka benchmarks run later and start their own servers.
          }
          case COMMITS, TRANSACTIONS, REBALANCE, OFFSETS -> {
            // Nothing to do here: the group and transaction coordinator benchmarks run later and
            // start their own servers.
          }
          case SNAPSHOT, TREE, WATCH, ENSEMBLE, ELECTION -> {
            // Nothing to do here: these ZooKeeper benchmarks run later and start their own servers.
          }
        }
      }
    }
  }

  static ZkAndBrokerProcesses startApache(TempServerDirectories workspace) {
    return startApache(workspace.directory("apache"));
  }

  static ZkAndBrokerProcesses startApache(Path directory) {
    return ZkAndBrokerProcesses.apache(
        ApacheRelease.KAFKA_3_4_1, directory, List.of(), ZOOKEEPER_JVM, KAFKA_JVM);
  }

  static ZkAndBrokerProcesses startApacheKraft(Path directory) {
    return ZkAndBrokerProcesses.kraft(ApacheRelease.KAFKA_4_4_0, directory, KAFKA_JVM);
  }

  static ZkAndBrokerProcesses startCastellan(TempServerDirectories workspace) {
    return startCastellan(workspace.directory("castellan"));
  }

  static ZkAndBrokerProcesses startCastellan(Path directory) {
    return ZkAndBrokerProcesses.castellan(directory, List.of(), List.of());
  }

  /**
   * Measures startup time. The best of several alternating starts is used, because noise only adds
   * time.
   */
  private void measureStartupTime() {
    double apache = Double.MAX_VALUE;
    double castellan = Double.MAX_VALUE;
    for (int i = 0; i < STARTS; i++) {
      try (TempServerDirectories workspace = new TempServerDirectories("bench-start")) {
        try (ZkAndBrokerProcesses servers = startApache(workspace)) {
          apache = Math.min(apache, BenchmarkTarget.seconds(servers.startTime()));
        }
        try (ZkAndBrokerProcesses servers = startCastellan(workspace)) {
          castellan = Math.min(castellan, BenchmarkTarget.seconds(servers.startTime()));
        }
      }
    }
    add(BenchmarkResult.atMost("startup until both protocols respond, s", apache, castellan, 0.35));
  }

  private void measureIdleMemory(BenchmarkTarget apache, BenchmarkTarget castellan) {
    sleep(IDLE_PERIOD);
    add(
        BenchmarkResult.atMost(
            "resident memory when idle, MiB", apache.residentMib(), castellan.residentMib(), 0.25));
  }

  /** Sleeps for the given duration, leaving the servers idle. */
  static void sleep(Duration duration) {
    sleepUntil(System.nanoTime() + duration.toNanos());
  }

  /** Sleeps until the given {@link System#nanoTime} value. */
  static void sleepUntil(long until) {
    for (long now = System.nanoTime(); now < until; now = System.nanoTime()) {
      LockSupport.parkNanos(until - now);
    }
  }

  private void measureCpuPerOperation(
      BenchmarkTarget apache,
      BenchmarkTarget castellan,
      String operation,
      int warmUp,
      int count,
      int rate,
      double goal) {
    for (BenchmarkTarget target : List.of(apache, castellan)) {
      requireSuccess(loadGenerator.runZnodeLoad(target, operation, warmUp, 0, nextRoot()));
    }
    compareMinimum(
        "ZooKeeper " + operation + ", server CPU µs/op at " + rate + "/s",
        goal,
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
        1.5,
        apache,
        castellan,
        target ->
            Double.parseDouble(
                requireSuccess(loadGenerator.runZnodeLoad(target, operation, count, 0, nextRoot()))
                    .out()
                    .strip()));
  }

  private void measureSequentialGetLatency(BenchmarkTarget apache, BenchmarkTarget castellan) {
    for (BenchmarkTarget target : List.of(apache, castellan)) {
      timeGets(target, WARM_UP_GETS / 10);
    }
    compareMinimum(
        "ZooKeeper sequential get, p50 µs",
        0.8,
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
      double goal,
      BenchmarkTarget apache,
      BenchmarkTarget castellan,
      ToDoubleFunction<BenchmarkTarget> measure) {
    double apacheMin = Double.MAX_VALUE;
    double castellanMin = Double.MAX_VALUE;
    for (int i = 0; i < ROUNDS; i++) {
      apacheMin = Math.min(apacheMin, measure.applyAsDouble(apache));
      castellanMin = Math.min(castellanMin, measure.applyAsDouble(castellan));
    }
    add(BenchmarkResult.atMost(description, apacheMin, castellanMin, goal));
  }

  /**
   * Measures Apache and Castellan alternately for several rounds, and reports the highest value
   * measured for each server.
   */
  private void compareMaximum(
      String description,
      double goal,
      BenchmarkTarget apache,
      BenchmarkTarget castellan,
      ToDoubleFunction<BenchmarkTarget> measure) {
    double apacheMax = 0;
    double castellanMax = 0;
    for (int i = 0; i < ROUNDS; i++) {
      apacheMax = Math.max(apacheMax, measure.applyAsDouble(apache));
      castellanMax = Math.max(castellanMax, measure.applyAsDouble(castellan));
    }
    add(BenchmarkResult.atLeast(description, apacheMax, castellanMax, goal));
  }

  private void add(BenchmarkResult row) {
    rows.add(row);
    logProgress(row.toString());
  }

  static CliToolResult requireSuccess(CliToolResult run) {
    if (run.exitCode() != 0) {
      throw new IllegalStateException("Load generator failed: " + run);
    }
    return run;
  }

  private static void logProgress(String line) {
    System.err.println(line);
  }
}
