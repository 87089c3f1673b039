package io.castellan.compat.bench;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * Runs the benchmark. The arguments are described by {@link BenchmarkOptions}. Progress goes to
 * standard error and the result table to standard output.
 *
 * <p>Castellan is started with {@code bin/castellan}, or with the script in the {@code
 * castellan.command} system property. The Apache servers are started by the harness with the JVM
 * options of their scripts.
 */
public final class BenchmarkMain {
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

  private BenchmarkMain() {}

  /** Runs the given phases. Exits with status 2 for invalid arguments. */
  public static void main(String[] args) {
    // Some servers need a long time to load or shut down. Await reads this when it is first used.
    System.setProperty("castellan.patience", "10");
    Await.pollEvenly();
    BenchmarkOptions options;
    try {
      options = BenchmarkOptions.parse(List.of(args));
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      System.exit(2);
      return;
    }
    buildAndUseScript();
    // The clients that run in this process would log configs and retries between the results.
    System.setProperty("castellan.log.level", "ERROR");
    List<BenchmarkRun> runs = new ArrayList<>();
    try (BenchmarkLoadGenerator loadGenerator = new BenchmarkLoadGenerator()) {
      for (int i = 0; i < options.runs(); i++) {
        BenchmarkRun run = new BenchmarkRun(options, loadGenerator);
        options.phases().stream()
            .map(BenchmarkPhase::runner)
            .distinct()
            .forEach(runner -> runner.measure(run));
        runs.add(run);
      }
    }
    printTable(BenchmarkResult.HEADER, runs, BenchmarkRun::results, BenchmarkResult::median);
    printTable(
        ProductionLoadBenchmarkRow.HEADER,
        runs,
        BenchmarkRun::productionResults,
        ProductionLoadBenchmarkRow::median);
    printTable(ScaleResult.HEADER, runs, BenchmarkRun::scaleResults, ScaleResult::median);
  }

  /** Prints each row's median over the runs, which all have the same rows in the same order. */
  private static <T> void printTable(
      String header,
      List<BenchmarkRun> runs,
      Function<BenchmarkRun, List<T>> rows,
      Function<List<T>, T> median) {
    int count = rows.apply(runs.get(0)).size();
    if (count > 0) {
      System.out.println(header);
    }
    for (int i = 0; i < count; i++) {
      int row = i;
      System.out.println(median.apply(runs.stream().map(run -> rows.apply(run).get(row)).toList()));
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
    String script = CastellanLauncher.home().resolve("bin").resolve("castellan").toString();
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

  static SingleBroker startApache(TempServerDirectories workspace) {
    return startApache(workspace.directory("apache"));
  }

  static SingleBroker startApache(Path directory) {
    return SingleBroker.apacheInParallel(
        ApacheRelease.KAFKA_3_4_1, directory, List.of(), ZOOKEEPER_JVM, KAFKA_JVM);
  }

  static SingleBroker startApacheKraft(Path directory) {
    return SingleBroker.kraft(ApacheRelease.KAFKA_4_4_0, directory, KAFKA_JVM);
  }

  static SingleBroker startCastellan(TempServerDirectories workspace) {
    return startCastellan(workspace.directory("castellan"));
  }

  static SingleBroker startCastellan(Path directory) {
    return SingleBroker.castellan(directory, List.of(), List.of());
  }

  /** Starts a standalone ZooKeeper server. */
  static TestServer startZooKeeper(boolean apache, Path directory, int port) {
    return apache
        ? ApacheServerLauncher.zooKeeper(
            ApacheRelease.ZOOKEEPER_3_9_6, directory, port, List.of(), ZOOKEEPER_JVM)
        : CastellanLauncher.zooKeeper(directory, port, List.of(), List.of());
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

  static CliToolResult requireSuccess(CliToolResult run) {
    if (run.exitCode() != 0) {
      throw new IllegalStateException("Load generator failed: " + run);
    }
    return run;
  }
}
