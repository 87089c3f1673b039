package io.castellan.compat.zk;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.BlackholeProxy;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An ensemble of server processes, each of which can be started as Apache ZooKeeper or as
 * Castellan.
 */
public final class ZkEnsembleProcesses implements AutoCloseable {
  static final int COUNT = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(40);

  private final Path directory;
  private final List<String> lines = new ArrayList<>();
  private List<String> extraConfig = List.of();
  private List<String> jvmOptions = JavaCommandBuilder.LIGHTWEIGHT_OPTIONS;
  private final List<Integer> clientPorts = new ArrayList<>();
  private final List<Integer> quorumPorts = new ArrayList<>();
  private final List<Integer> electionPorts = new ArrayList<>();
  private final List<Integer> adminPorts = new ArrayList<>();
  private final int voters;

  /** The proxies through which all learners reach each server's quorum port. */
  private final List<BlackholeProxy> proxies = new ArrayList<>();

  private final Map<Integer, ServerProcess> running = new HashMap<>();

  /** Creates an ensemble of three voters. */
  public ZkEnsembleProcesses(Path directory) {
    this(directory, COUNT, 0);
  }

  /**
   * Creates an ensemble in which the voters have the lowest IDs.
   *
   * @param extraLines additional zoo.cfg lines for every server
   */
  ZkEnsembleProcesses(Path directory, int voters, int observers, String... extraLines) {
    this.directory = directory;
    this.voters = voters;
    lines.addAll(List.of("initLimit=20", "syncLimit=10", "quorumListenOnAllIPs=false"));
    lines.addAll(List.of(extraLines));
    for (int id = 1; id <= voters + observers; id++) {
      clientPorts.add(FreePorts.free());
      quorumPorts.add(FreePorts.free());
      electionPorts.add(FreePorts.free());
      adminPorts.add(FreePorts.free());
      proxies.add(new BlackholeProxy(quorumPorts.get(id - 1)));
    }
  }

  /**
   * Sets additional zoo.cfg lines for servers started from now on, replacing those of the previous
   * call.
   */
  void configure(List<String> extraLines) {
    extraConfig = List.copyOf(extraLines);
  }

  /** Sets the JAAS file and related JVM options for servers started from now on. */
  void useJaasFile(Path jaas, String... options) {
    jvmOptions = new ArrayList<>(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
    jvmOptions.addAll(List.of(options));
    jvmOptions.add("-Djava.security.auth.login.config=" + jaas);
  }

  /** Adds JVM options for servers started from now on. A later option overrides an earlier one. */
  void addJvmOptions(String... options) {
    jvmOptions = Stream.concat(jvmOptions.stream(), Stream.of(options)).toList();
  }

  int port(int id) {
    return clientPorts.get(id - 1);
  }

  int adminPort(int id) {
    return adminPorts.get(id - 1);
  }

  /** Returns the client ports in server ID order. */
  public List<Integer> ports() {
    return List.copyOf(clientPorts);
  }

  private String line(int viewerId, int id) {
    return "server."
        + id
        + "=127.0.0.1:"
        + (viewerId == id ? quorumPorts.get(id - 1) : quorumProxy(id).port())
        + ":"
        + electionPorts.get(id - 1)
        + (id > voters ? ":observer" : "");
  }

  /** Returns the proxy in front of a server's quorum port. */
  BlackholeProxy quorumProxy(int id) {
    return proxies.get(id - 1);
  }

  /** Returns the process of a running server. */
  public ServerProcess server(int id) {
    return Objects.requireNonNull(running.get(id), () -> "server " + id);
  }

  /**
   * Starts several servers concurrently, because none responds before a quorum is up.
   *
   * @param releases the release for each server ID; null for Castellan
   */
  public void start(Map<Integer, @Nullable ApacheRelease> releases) {
    Map<Integer, CompletableFuture<ServerProcess>> starting = new HashMap<>();
    releases.forEach(
        (id, release) ->
            starting.put(id, CompletableFuture.supplyAsync(() -> startServer(id, release))));
    starting.forEach((id, server) -> running.put(id, server.join()));
  }

  /** Starts one server. A null release means Castellan. */
  void start(int id, @Nullable ApacheRelease release) {
    running.put(id, startServer(id, release));
  }

  void startCastellan(int... ids) {
    Map<Integer, @Nullable ApacheRelease> castellan = new HashMap<>();
    for (int id : ids) {
      castellan.put(id, null);
    }
    start(castellan);
  }

  private ServerProcess startServer(int id, @Nullable ApacheRelease release) {
    Path serverDir = serverDirectory(id);
    try {
      Path data = Files.createDirectories(serverDir.resolve("data"));
      Files.writeString(data.resolve("myid"), Integer.toString(id));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> config = new ArrayList<>(lines);
    ids().forEach(other -> config.add(line(id, other)));
    if (id > voters) {
      // set peerType explicitly, because ZooKeeper 3.4 does not infer it from the server's own
      // server.N line
      config.add("peerType=observer");
    }
    // the admin port is used only if the AdminServer is enabled
    config.add("admin.serverPort=" + adminPort(id));
    config.addAll(extraConfig);
    return release == null
        ? CastellanProcessLauncher.zooKeeper(serverDir, port(id), config, jvmOptions)
        : ApacheServerLauncher.zooKeeper(release, serverDir, port(id), config, jvmOptions);
  }

  /**
   * Returns the directory of the server with the given ID. No server has ID 0, so tests use that
   * directory for other processes.
   */
  Path serverDirectory(int id) {
    try {
      return Files.createDirectories(directory.resolve("server" + id));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the directory with a server's transaction logs. */
  Path logs(int id) {
    return serverDirectory(id).resolve("data").resolve("version-2");
  }

  /** Deletes all data of a stopped server except its myid. */
  void deleteData(int id) {
    try {
      TempServerDirectories.delete(logs(id));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns all server IDs. */
  public List<Integer> ids() {
    return IntStream.rangeClosed(1, clientPorts.size()).boxed().toList();
  }

  /** Stops a server gracefully, as an init script would. */
  public void stop(int id) {
    server(id).stop();
    running.remove(id);
  }

  /** Kills a server if it is running. */
  public void kill(int id) {
    ServerProcess server = running.remove(id);
    if (server != null) {
      server.kill();
    }
  }

  /**
   * Returns the mode that {@code srvr} reports, or an empty string if the server is not serving.
   */
  String mode(int id) {
    try {
      return ReadinessProbe.fourLetterWord(port(id), "srvr")
          .lines()
          .filter(line -> line.startsWith("Mode: "))
          .map(line -> line.substring("Mode: ".length()))
          .findFirst()
          .orElse("");
    } catch (IOException e) {
      return "";
    }
  }

  /** Returns a numeric metric from {@code mntr}. */
  long metric(int id, String name) throws IOException {
    return ReadinessProbe.fourLetterWord(port(id), "mntr")
        .lines()
        .filter(line -> line.startsWith(name + "\t"))
        .mapToLong(line -> Long.parseLong(line.substring(name.length() + 1)))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("server " + id + " does not report " + name));
  }

  void awaitLeader(int id) {
    Await.until("server " + id + " to lead", TIMEOUT, () -> mode(id).equals("leader"));
    for (int other : running.keySet()) {
      Await.until(
          "server " + other + " to follow or observe",
          TIMEOUT,
          () -> other == id || List.of("follower", "observer").contains(mode(other)));
    }
  }

  /** Waits until one server leads and all others follow or observe, and returns the leader's ID. */
  public int awaitLeader() {
    Await.until(
        "a leader to be elected",
        TIMEOUT,
        () -> running.keySet().stream().anyMatch(id -> isLeader(id)));
    int leader = running.keySet().stream().filter(this::isLeader).findFirst().orElseThrow();
    awaitLeader(leader);
    return leader;
  }

  private boolean isLeader(int id) {
    return mode(id).equals("leader");
  }

  /** Creates znodes sequentially through one server. */
  void write(int id, String prefix, int count) {
    try (RawZkSession session = RawZkSession.open(port(id))) {
      for (int i = 0; i < count; i++) {
        int error =
            session
                .exchange(RawZkRequestFactory.create(prefix + i, "x"))
                .responses()
                .get(0)
                .error();
        if (error != 0) {
          throw new IllegalStateException(prefix + i + " through " + id + ": error " + error);
        }
      }
      session.exchange(RawZkRequestFactory.closeSession());
    }
  }

  /** Returns whether a server's newest transaction log contains the text. */
  boolean hasLogged(int id, String text) throws IOException {
    try (Stream<Path> files = Files.list(logs(id))) {
      Path newest =
          files
              .filter(file -> String.valueOf(file.getFileName()).startsWith("log."))
              .max(Comparator.comparingLong(ZkEnsembleProcesses::zxid))
              .orElseThrow();
      return Files.readString(newest, StandardCharsets.ISO_8859_1).contains(text);
    }
  }

  private static long zxid(Path log) {
    return Long.parseLong(String.valueOf(log.getFileName()).substring("log.".length()), 16);
  }

  /** Returns the root's children on one server after a sync. */
  String tree(int id) {
    try (RawZkSession session = RawZkSession.open(port(id))) {
      session.exchange(RawZkRequestFactory.sync("/"));
      String text =
          session.exchange(RawZkRequestFactory.read(8, "/", false)).responses().get(0).text();
      session.exchange(RawZkRequestFactory.closeSession());
      return text;
    }
  }

  @Override
  public void close() {
    running.values().forEach(ServerProcess::kill);
    running.clear();
    proxies.forEach(BlackholeProxy::close);
  }
}
