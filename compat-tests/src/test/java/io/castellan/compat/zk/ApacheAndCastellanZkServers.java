package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * An Apache ZooKeeper 3.9.6 server and a Castellan server with the same config, for comparing their
 * responses to the same requests.
 */
final class ApacheAndCastellanZkServers implements AutoCloseable {
  private static final int SESSION_TIMEOUT_MS = 3_600_000;

  private final TempServerDirectories workspace;
  private final ServerProcess apache;
  private final ServerProcess castellan;
  private final int apachePort = FreePorts.free();
  private final int castellanPort = FreePorts.free();

  /**
   * Starts both servers with no data.
   *
   * @param name identifies their directories
   * @param lines additional zoo.cfg lines for both
   */
  ApacheAndCastellanZkServers(String name, String... lines) {
    this(name, directory -> {}, lines);
  }

  /**
   * Starts an Apache ZooKeeper server and a Castellan server, after letting the caller write files
   * into their directories.
   *
   * @param prepare receives each server's directory, which is the parent of the {@code data}
   *     directory
   */
  ApacheAndCastellanZkServers(String name, Consumer<Path> prepare, String... lines) {
    this(name, prepare, List.of(lines), List.of());
  }

  /**
   * Starts an Apache ZooKeeper server and a Castellan server with the given system properties.
   *
   * @param flags options for both JVMs, as {@code -Dname=value}
   */
  ApacheAndCastellanZkServers(
      String name, Consumer<Path> prepare, List<String> more, List<String> flags) {
    workspace = new TempServerDirectories(name);
    // Disable fsync, which would dominate the run time; other tests cover durability. Also use a
    // session timeout that is longer than the tests. A session expiry consumes a zxid and would
    // happen at a different point on each server.
    List<String> lines =
        Stream.concat(
                Stream.of(
                    "forceSync=no",
                    "minSessionTimeout=" + SESSION_TIMEOUT_MS,
                    "maxSessionTimeout=" + SESSION_TIMEOUT_MS),
                more.stream())
            .toList();
    List<String> jvm =
        Stream.concat(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS.stream(), flags.stream()).toList();
    Path apacheDirectory = workspace.directory("apache");
    Path castellanDirectory = workspace.directory("castellan");
    prepare.accept(apacheDirectory);
    prepare.accept(castellanDirectory);
    CompletableFuture<ServerProcess> starting =
        CompletableFuture.supplyAsync(
            () ->
                ApacheServerLauncher.zooKeeper(
                    ApacheRelease.ZOOKEEPER_3_9_6, apacheDirectory, apachePort, lines, jvm));
    castellan = CastellanProcessLauncher.zooKeeper(castellanDirectory, castellanPort, lines, jvm);
    apache = starting.join();
  }

  /** The results of running the same action against Apache ZooKeeper and against Castellan. */
  record ResultPair<T>(T apache, T castellan) {}

  /** Runs an action against the client port of each server. */
  <T> ResultPair<T> onBoth(IntFunction<T> action) {
    return new ResultPair<>(action.apply(apachePort), action.apply(castellanPort));
  }

  /**
   * Runs an action against both servers and fails, with context, at the first line that differs.
   */
  void assertSameResults(IntFunction<List<String>> action) {
    ResultPair<List<String>> both = onBoth(action);
    for (int i = 0; i < Math.max(both.apache.size(), both.castellan.size()); i++) {
      if (i >= both.apache.size()
          || i >= both.castellan.size()
          || !both.apache.get(i).equals(both.castellan.get(i))) {
        assertEquals(around(both.apache, i), around(both.castellan, i));
      }
    }
  }

  private static String around(List<String> lines, int at) {
    return String.join(
        "\n",
        lines.subList(
            Math.min(lines.size(), Math.max(0, at - 12)), Math.min(at + 8, lines.size())));
  }

  ResultPair<Long> pids() {
    return new ResultPair<>(apache.pid(), castellan.pid());
  }

  /**
   * Returns the console output that the Apache ZooKeeper and Castellan processes have printed so
   * far.
   */
  ResultPair<String> outputs() {
    return new ResultPair<>(apache.output(), castellan.output());
  }

  /** Stops both servers gracefully, as an init script would. */
  void stop() {
    apache.stop();
    castellan.stop();
  }

  int apachePort() {
    return apachePort;
  }

  int castellanPort() {
    return castellanPort;
  }

  @Override
  public void close() {
    try (workspace;
        apache) {
      castellan.close();
    }
  }
}
