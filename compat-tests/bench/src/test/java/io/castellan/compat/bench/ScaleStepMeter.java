package io.castellan.compat.bench;

import io.castellan.compat.harness.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Measures the steps of a {@link ScaleScenario} at one size. */
final class ScaleStepMeter {
  /** The limit for one step. The benchmark multiplies it by {@code castellan.patience}. */
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The position of cutime among the fields after the command name in /proc/PID/stat. */
  private static final int EXITED_CHILDREN_USER_TICKS = 13;

  private static final double TICKS_PER_SECOND = 100;

  /** The server processes that a scale benchmark scenario measures. */
  interface Servers {
    /**
     * Returns the most recently started process of each server, even if that process has exited.
     */
    List<TestServer> processes();

    /** Returns the server whose memory is reported. */
    TestServer measuredServer() throws IOException;
  }

  /**
   * One step of a scale benchmark scenario. It returns when the servers have finished all the work
   * that it causes.
   */
  interface Step {
    void run() throws IOException;
  }

  private final String progressPrefix;
  private final Map<String, ScaleResult.Cost> costs = new LinkedHashMap<>();

  ScaleStepMeter(String progressPrefix) {
    this.progressPrefix = progressPrefix;
  }

  /** Runs a step, records its cost and prints it as progress. */
  void measure(String name, Servers servers, Step step) throws IOException {
    double cpuBefore = cpuSeconds(servers);
    long startNanos = System.nanoTime();
    step.run();
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    double cpuSeconds = cpuSeconds(servers) - cpuBefore;
    TestServer server = servers.measuredServer();
    // Read the resident memory first. Measuring the live heap forces a full garbage collection,
    // which may shrink the process.
    long residentBytes = server.usage().residentBytes();
    long heapBytes = LiveHeapMeter.bytes(server);
    costs.put(name, new ScaleResult.Cost(seconds, cpuSeconds, heapBytes, residentBytes));
    System.err.printf(
        Locale.ROOT,
        "%s, %s: %.2f s, CPU %.2f s, live heap %d MiB, resident %d MiB%n",
        progressPrefix,
        name,
        seconds,
        cpuSeconds,
        heapBytes >> 20,
        residentBytes >> 20);
  }

  /** Returns the costs by step name, in the order of the steps. */
  Map<String, ScaleResult.Cost> costs() {
    return costs;
  }

  /**
   * Returns the CPU time of the running servers plus that of this JVM's exited child processes, so
   * that a server that stops during a step counts until its exit.
   */
  private static double cpuSeconds(Servers servers) throws IOException {
    String stat = Files.readString(Path.of("/proc/self/stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    long exitedTicks =
        Long.parseLong(fields[EXITED_CHILDREN_USER_TICKS])
            + Long.parseLong(fields[EXITED_CHILDREN_USER_TICKS + 1]);
    return exitedTicks / TICKS_PER_SECOND
        + servers.processes().stream()
            .filter(TestServer::isAlive)
            .mapToDouble(server -> BenchmarkTarget.seconds(server.usage().cpu()))
            .sum();
  }
}
