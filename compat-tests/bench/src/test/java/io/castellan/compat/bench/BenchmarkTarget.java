package io.castellan.compat.bench;

import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TestServer;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A running system under test: Castellan or the Apache servers.
 *
 * @param name the name used in progress output
 * @param servers the ZooKeeper and Kafka processes, which may be the same process
 */
record BenchmarkTarget(String name, SingleBroker servers) {
  /** A broker counts as idle if it uses at most one 10 ms clock tick in this time. */
  private static final Duration IDLE_WINDOW = Duration.ofMillis(100);

  private static final int MAX_IDLE_WINDOWS = 30;

  /** Waits a few seconds at most for the servers to finish compiling and collecting garbage. */
  void awaitIdle() {
    for (int i = 0; i < MAX_IDLE_WINDOWS; i++) {
      if (cpuSecondsOf(() -> BenchmarkMain.sleep(IDLE_WINDOW)) <= 0.01) {
        return;
      }
    }
  }

  /** Returns the CPU seconds that the server processes used while {@code load} ran. */
  double cpuSeconds(Supplier<CliToolResult> load) {
    return cpuSecondsOf(() -> {
      CliToolResult run = load.get();
      if (run.exitCode() != 0) {
        throw new IllegalStateException("Load against " + name + " failed: " + run);
      }
    });
  }

  /**
   * Returns the CPU seconds that the server processes used while {@code load} ran. The load reports
   * failure by throwing an exception.
   */
  double cpuSecondsOf(Runnable load) {
    Duration before = cpu();
    load.run();
    return seconds(cpu().minus(before));
  }

  private Duration cpu() {
    return processes().map(p -> p.usage().cpu()).reduce(Duration.ZERO, Duration::plus);
  }

  /** Returns the total resident memory of the server processes. */
  double residentMib() {
    return processes().mapToLong(p -> p.usage().residentBytes()).sum() / 1048576.0;
  }

  private Stream<TestServer> processes() {
    return Stream.of(servers.zooKeeper(), servers.kafka()).distinct();
  }

  static double seconds(Duration duration) {
    return duration.toMillis() / 1000.0;
  }
}
