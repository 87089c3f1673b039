package io.castellan.compat.bench;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.Probe;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.harness.Workspace;
import io.castellan.compat.raw.Ops;
import io.castellan.compat.raw.RawSession;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A three-server ensemble of either Apache ZooKeeper or Castellan servers. */
final class ThreeServers implements AutoCloseable {
  private static final int COUNT = 3;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final boolean stock;
  private final Workspace workspace;
  private final List<Integer> clientPorts = new ArrayList<>();
  private final List<String> lines = new ArrayList<>(List.of("initLimit=10", "syncLimit=5"));
  private final ServerProcess[] servers = new ServerProcess[COUNT];

  ThreeServers(boolean stock, Workspace workspace, String... further) {
    this.stock = stock;
    this.workspace = workspace;
    for (int id = 1; id <= COUNT; id++) {
      clientPorts.add(Ports.free());
      lines.add("server." + id + "=127.0.0.1:" + Ports.free() + ":" + Ports.free());
    }
    startAll(further);
  }

  /** Starts all servers in parallel, because none responds until a quorum is up. */
  private void startAll(String... further) {
    CompletableFuture.allOf(
            IntStream.range(0, COUNT)
                .mapToObj(i -> CompletableFuture.runAsync(() -> start(i, further)))
                .toArray(CompletableFuture<?>[]::new))
        .join();
    leader();
  }

  private void start(int index, String... further) {
    Path directory = workspace.directory("server-" + (index + 1));
    try {
      Path data = Files.createDirectories(directory.resolve("data"));
      Files.writeString(data.resolve("myid"), Integer.toString(index + 1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> all = new ArrayList<>(lines);
    all.addAll(List.of(further));
    int port = clientPorts.get(index);
    servers[index] =
        stock
            ? StockServers.zooKeeper(
                StockRelease.ZOOKEEPER_3_9_6, directory, port, all, Bench.ZOOKEEPER_JVM)
            : CastellanProcess.zooKeeper(directory, port, all, List.of());
  }

  /** Kills all servers and restarts them on their existing data, with additional zoo.cfg lines. */
  void restart(String... further) {
    for (ServerProcess server : servers) {
      server.kill();
    }
    startAll(further);
  }

  /** Waits for one leader and two followers, and returns the leader's index. */
  private int leader() {
    Waiting.until("a leader and two followers", LIMIT, () -> modes().equals(List.of(1, 2)));
    return IntStream.range(0, COUNT).filter(i -> leads(i)).findFirst().orElseThrow();
  }

  /** Returns the number of leaders and the number of followers. */
  private List<Integer> modes() {
    int leaders = 0;
    int followers = 0;
    for (int port : clientPorts) {
      String mode = mode(port);
      leaders += mode.contains("Mode: leader") ? 1 : 0;
      followers += mode.contains("Mode: follower") ? 1 : 0;
    }
    return List.of(leaders, followers);
  }

  private boolean leads(int index) {
    return mode(clientPorts.get(index)).contains("Mode: leader");
  }

  private static String mode(int port) {
    try {
      return Probe.fourLetterWord(port, "srvr");
    } catch (IOException notThere) {
      return "";
    }
  }

  /** Returns a connect string with all servers, followers first. */
  String connect() {
    int leader = leader();
    return IntStream.rangeClosed(1, COUNT)
        .mapToObj(i -> "127.0.0.1:" + clientPorts.get((leader + i) % COUNT))
        .reduce((a, b) -> a + "," + b)
        .orElseThrow();
  }

  /** Returns the client address of one follower. */
  String follower() {
    return connect().split(",", -1)[0];
  }

  /** Returns the total CPU time of the three servers. */
  Duration cpu() {
    Duration all = Duration.ZERO;
    for (ServerProcess server : servers) {
      all = all.plus(server.usage().cpu());
    }
    return all;
  }

  /**
   * Performs a write, kills the leader, and restarts it once another server leads. Returns the
   * election time in milliseconds.
   */
  double replaceLeader() {
    int killed = leader();
    try (RawSession session = RawSession.open(clientPorts.get(killed))) {
      session.ask(Ops.create("/before-" + System.nanoTime(), "x"), Ops.closeSession());
    }
    servers[killed].kill();
    long begun = System.nanoTime();
    Waiting.until(
        "a new leader to be elected",
        LIMIT,
        () -> IntStream.range(0, COUNT).anyMatch(i -> i != killed && leads(i)));
    double tookMs = (System.nanoTime() - begun) / 1e6;
    start(killed);
    return tookMs;
  }

  @Override
  public void close() {
    for (ServerProcess server : servers) {
      server.kill(); // stopping them gracefully one by one would trigger elections
    }
  }
}
