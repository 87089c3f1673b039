package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.Workspace;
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
final class Twins implements AutoCloseable {
  private static final int SESSION_TIMEOUT_MS = 3_600_000;

  private final Workspace workspace;
  private final ServerProcess stock;
  private final ServerProcess ours;
  private final int stockPort = Ports.free();
  private final int ourPort = Ports.free();

  /**
   * Starts both servers with no data.
   *
   * @param name identifies their directories
   * @param lines additional zoo.cfg lines for both
   */
  Twins(String name, String... lines) {
    this(name, directory -> {}, lines);
  }

  /**
   * Starts both servers on prepared files.
   *
   * @param prepare receives each server's directory, which will contain {@code data}
   */
  Twins(String name, Consumer<Path> prepare, String... lines) {
    this(name, prepare, List.of(lines), List.of());
  }

  /**
   * Starts both servers with system properties.
   *
   * @param flags options for both JVMs, as {@code -Dname=value}
   */
  Twins(String name, Consumer<Path> prepare, List<String> more, List<String> flags) {
    workspace = new Workspace(name);
    // Other tests cover durability, and fsyncs would dominate the run time. Sessions must outlive
    // the tests: an expiry would consume a zxid at a different point on each server.
    List<String> lines =
        Stream.concat(
                Stream.of(
                    "forceSync=no",
                    "minSessionTimeout=" + SESSION_TIMEOUT_MS,
                    "maxSessionTimeout=" + SESSION_TIMEOUT_MS),
                more.stream())
            .toList();
    List<String> jvm = Stream.concat(Jvm.LIGHT.stream(), flags.stream()).toList();
    Path stockDirectory = workspace.directory("stock");
    Path ourDirectory = workspace.directory("ours");
    prepare.accept(stockDirectory);
    prepare.accept(ourDirectory);
    CompletableFuture<ServerProcess> starting =
        CompletableFuture.supplyAsync(
            () ->
                StockServers.zooKeeper(
                    StockRelease.ZOOKEEPER_3_9_6, stockDirectory, stockPort, lines, jvm));
    ours = CastellanProcess.zooKeeper(ourDirectory, ourPort, lines, jvm);
    stock = starting.join();
  }

  /** The results from the two servers. */
  record Both<T>(T stock, T ours) {}

  /** Runs an action against the client port of each server. */
  <T> Both<T> ask(IntFunction<T> question) {
    return new Both<>(question.apply(stockPort), question.apply(ourPort));
  }

  /**
   * Runs an action against both servers and fails, with context, at the first line that differs.
   */
  void assertAlike(IntFunction<List<String>> question) {
    Both<List<String>> both = ask(question);
    for (int i = 0; i < Math.max(both.stock.size(), both.ours.size()); i++) {
      if (i >= both.stock.size()
          || i >= both.ours.size()
          || !both.stock.get(i).equals(both.ours.get(i))) {
        assertEquals(around(both.stock, i), around(both.ours, i));
      }
    }
  }

  private static String around(List<String> lines, int at) {
    return String.join(
        "\n",
        lines.subList(
            Math.min(lines.size(), Math.max(0, at - 12)), Math.min(at + 8, lines.size())));
  }

  Both<Long> pids() {
    return new Both<>(stock.pid(), ours.pid());
  }

  /** Returns the output of both processes so far. */
  Both<String> outputs() {
    return new Both<>(stock.output(), ours.output());
  }

  /** Stops both servers gracefully, as an init script would. */
  void stop() {
    stock.stop();
    ours.stop();
  }

  int stockPort() {
    return stockPort;
  }

  int ourPort() {
    return ourPort;
  }

  @Override
  public void close() {
    try (workspace;
        stock) {
      ours.close();
    }
  }
}
