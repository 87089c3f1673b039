package io.castellan.compat.bench;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.Concurrently;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** A three-server ensemble of either Apache ZooKeeper or Castellan servers. */
final class BenchmarkZkEnsemble implements AutoCloseable {
  private static final int SERVER_COUNT = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern NODE_COUNT = Pattern.compile("Node count: (\\d+)");

  private final boolean apache;
  private final List<Path> directories = new ArrayList<>();
  private final List<String> castellanJvmOptions;
  private final List<Integer> clientPorts = new ArrayList<>();
  private final List<String> config = new ArrayList<>(List.of("initLimit=10", "syncLimit=5"));
  private final TestServer[] servers = new TestServer[SERVER_COUNT];

  BenchmarkZkEnsemble(boolean apache, TempServerDirectories workspace, String... extraConfig) {
    this(apache, workspace, List.of(), extraConfig);
  }

  BenchmarkZkEnsemble(
      boolean apache,
      TempServerDirectories workspace,
      List<String> castellanJvmOptions,
      String... extraConfig) {
    this.apache = apache;
    this.castellanJvmOptions = castellanJvmOptions;
    for (int id = 1; id <= SERVER_COUNT; id++) {
      clientPorts.add(FreePorts.free());
      directories.add(workspace.directory("server-" + id));
      config.add("server." + id + "=127.0.0.1:" + FreePorts.free() + ":" + FreePorts.free());
    }
    startAll(extraConfig);
  }

  /** Starts all servers in parallel, because none responds until a quorum is up. */
  private void startAll(String... extraConfig) {
    Concurrently.start(
        IntStream.range(0, SERVER_COUNT).boxed().toList(), index -> start(index, extraConfig));
    awaitLeader();
  }

  /** Starts a server on its existing data. */
  void start(int index, String... extraConfig) {
    Path directory = directories.get(index);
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
            : CastellanLauncher.zooKeeper(directory, port, configLines, castellanJvmOptions);
  }

  /**
   * Returns the most recently started process of each ZooKeeper server, in order of server index.
   */
  List<TestServer> servers() {
    return List.of(servers);
  }

  /** Deletes a stopped server's data, as replacing its disk does. */
  void deleteData(int index) throws IOException {
    TempServerDirectories.delete(directories.get(index).resolve("data"));
  }

  /** Returns the number of znodes that a server reports, or 0 if it is not serving. */
  long znodeCount(int index) {
    Matcher count = NODE_COUNT.matcher(srvrResponse(clientPorts.get(index)));
    return count.find() ? Long.parseLong(count.group(1)) : 0;
  }

  /** Kills all servers and restarts them on their existing data, with additional zoo.cfg lines. */
  void restart(String... extraConfig) {
    for (TestServer server : servers) {
      server.kill();
    }
    startAll(extraConfig);
  }

  /** Waits for one leader and two followers, and returns the leader's index. */
  int awaitLeader() {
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
    for (TestServer server : servers) {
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
    double tookMs = killLeader(killed);
    start(killed);
    return tookMs;
  }

  /** Kills the leader and returns the milliseconds until another server leads. */
  double killLeader(int killed) {
    servers[killed].kill();
    long startNanos = System.nanoTime();
    Await.until(
        "a new leader to be elected",
        TIMEOUT,
        () -> IntStream.range(0, SERVER_COUNT).anyMatch(i -> i != killed && isLeader(i)));
    return (System.nanoTime() - startNanos) / 1e6;
  }

  @Override
  public void close() {
    for (TestServer server : servers) {
      // Kill the servers, because stopping them gracefully one by one would trigger elections.
      server.kill();
    }
  }
}
