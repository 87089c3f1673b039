package io.castellan.compat.bench;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.Await;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.PortAllocator;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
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
final class BenchmarkZkEnsemble implements AutoCloseable {
  private static final int SERVER_COUNT = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final boolean apache;
  private final TempServerDirectories workspace;
  private final List<Integer> clientPorts = new ArrayList<>();
  private final List<String> config = new ArrayList<>(List.of("initLimit=10", "syncLimit=5"));
  private final ServerProcess[] servers = new ServerProcess[SERVER_COUNT];

  BenchmarkZkEnsemble(boolean apache, TempServerDirectories workspace, String... extraConfig) {
    this.apache = apache;
    this.workspace = workspace;
    for (int id = 1; id <= SERVER_COUNT; id++) {
      clientPorts.add(PortAllocator.free());
      config.add(
          "server." + id + "=127.0.0.1:" + PortAllocator.free() + ":" + PortAllocator.free());
    }
    startAll(extraConfig);
  }

  /** Starts all servers in parallel, because none responds until a quorum is up. */
  private void startAll(String... extraConfig) {
    CompletableFuture.allOf(
            IntStream.range(0, SERVER_COUNT)
                .mapToObj(i -> CompletableFuture.runAsync(() -> start(i, extraConfig)))
                .toArray(CompletableFuture<?>[]::new))
        .join();
    awaitLeader();
  }

  private void start(int index, String... extraConfig) {
    Path directory = workspace.directory("server-" + (index + 1));
    try {
      Path data = Files.createDirectories(directory.resolve("data"));
      Files.writeString(data.resolve("myid"), Integer.toString(index + 1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> configLines = new ArrayList<>(config);
    configLines.addAll(List.of(extraConfig));
    int port = clientPorts.get(index);
    servers[index] =
        apache
            ? ApacheServerLauncher.zooKeeper(
                ApacheRelease.ZOOKEEPER_3_9_6,
                directory,
                port,
                configLines,
                BenchmarkMain.ZOOKEEPER_JVM)
            : CastellanProcessLauncher.zooKeeper(directory, port, configLines, List.of());
  }

  /** Kills all servers and restarts them on their existing data, with additional zoo.cfg lines. */
  void restart(String... extraConfig) {
    for (ServerProcess server : servers) {
      server.kill();
    }
    startAll(extraConfig);
  }

  /** Waits for one leader and two followers, and returns the leader's index. */
  private int awaitLeader() {
    Await.until(
        "a leader and two followers",
        TIMEOUT,
        () -> leaderAndFollowerCounts().equals(List.of(1, 2)));
    return IntStream.range(0, SERVER_COUNT).filter(i -> isLeader(i)).findFirst().orElseThrow();
  }

  /** Returns the number of leaders and the number of followers. */
  private List<Integer> leaderAndFollowerCounts() {
    int leaders = 0;
    int followers = 0;
    for (int port : clientPorts) {
      String response = srvrResponse(port);
      leaders += response.contains("Mode: leader") ? 1 : 0;
      followers += response.contains("Mode: follower") ? 1 : 0;
    }
    return List.of(leaders, followers);
  }

  private boolean isLeader(int index) {
    return srvrResponse(clientPorts.get(index)).contains("Mode: leader");
  }

  private static String srvrResponse(int port) {
    try {
      return ReadinessProbe.fourLetterWord(port, "srvr");
    } catch (IOException unreachable) {
      return "";
    }
  }

  /** Returns a connect string with all servers, followers first. */
  String connectString() {
    int leader = awaitLeader();
    return IntStream.rangeClosed(1, SERVER_COUNT)
        .mapToObj(i -> "127.0.0.1:" + clientPorts.get((leader + i) % SERVER_COUNT))
        .reduce((a, b) -> a + "," + b)
        .orElseThrow();
  }

  /** Returns the client address of one follower. */
  String followerAddress() {
    return connectString().split(",", -1)[0];
  }

  /** Returns the total CPU time of the three servers. */
  Duration cpu() {
    Duration total = Duration.ZERO;
    for (ServerProcess server : servers) {
      total = total.plus(server.usage().cpu());
    }
    return total;
  }

  /**
   * Measures a leader election and returns its duration in milliseconds. It performs a write, kills
   * the leader, waits for a new leader and then restarts the killed server.
   */
  double replaceLeader() {
    int killed = awaitLeader();
    try (RawZkSession session = RawZkSession.open(clientPorts.get(killed))) {
      session.exchange(
          RawZkRequestFactory.create("/before-" + System.nanoTime(), "x"),
          RawZkRequestFactory.closeSession());
    }
    servers[killed].kill();
    long startNanos = System.nanoTime();
    Await.until(
        "a new leader to be elected",
        TIMEOUT,
        () -> IntStream.range(0, SERVER_COUNT).anyMatch(i -> i != killed && isLeader(i)));
    double tookMs = (System.nanoTime() - startNanos) / 1e6;
    start(killed);
    return tookMs;
  }

  @Override
  public void close() {
    for (ServerProcess server : servers) {
      // Kill the servers, because stopping them gracefully one by one would trigger elections.
      server.kill();
    }
  }
}
