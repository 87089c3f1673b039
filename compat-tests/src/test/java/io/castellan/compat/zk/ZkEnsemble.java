package io.castellan.compat.zk;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.BlackholeProxy;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.Concurrently;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A ZooKeeper ensemble on 127.0.0.1. A server keeps its ports and its directory, whether Castellan
 * or an Apache release runs it. A null release means Castellan.
 */
public final class ZkEnsemble implements AutoCloseable {
  static final int COUNT = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(40);

  private final Path directory;
  private final List<String> lines = new ArrayList<>();
  private List<String> extraConfig = List.of();
  private List<String> jvmOptions = JavaCommandBuilder.LIGHTWEIGHT_OPTIONS;
  private final int voters;
  private final List<Ports> ports = new ArrayList<>();
  private final Set<Integer> withOwnConfig = new HashSet<>();
  private final Map<Integer, TestServer> running = new ConcurrentSkipListMap<>();
  private final ZkLinks links = new ZkLinks();
  private boolean proxyEveryLink;

  private record Ports(int client, int quorum, int election, int admin) {
    static Ports free() {
      return new Ports(FreePorts.free(), FreePorts.free(), FreePorts.free(), FreePorts.free());
    }
  }

  /** Creates an ensemble of three voters. */
  public ZkEnsemble(Path directory) {
    this(directory, COUNT, 0);
  }

  /**
   * Creates an ensemble in which the voters have the lowest IDs.
   *
   * @param extraLines additional zoo.cfg lines for every server
   */
  ZkEnsemble(Path directory, int voters, int observers, String... extraLines) {
    this.directory = directory;
    this.voters = voters;
    lines.addAll(List.of("initLimit=20", "syncLimit=10", "quorumListenOnAllIPs=false"));
    lines.addAll(List.of(extraLines));
    for (int id = 1; id <= voters + observers; id++) {
      ports.add(Ports.free());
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

  /**
   * Gives a server a zoo.cfg of only these lines, its {@code dataDir} and its client port. The
   * server maintains that file from then on, as it must for a reconfig.
   */
  void writeOwnConfig(int id, List<String> ownLines) {
    List<String> config = new ArrayList<>(ownLines);
    config.add("dataDir=" + serverDirectory(id).resolve("data"));
    config.add("clientPort=" + port(id));
    ApacheServerLauncher.write(serverDirectory(id).resolve("zoo.cfg"), config);
    withOwnConfig.add(id);
  }

  /**
   * Puts proxies on the quorum and election links of each pair of servers, in place of the {@link
   * #quorumProxy}, and returns them. Call it before the first start.
   */
  ZkLinks proxyEveryLink() {
    proxyEveryLink = true;
    return links;
  }

  /** Returns the proxy through which all learners reach a server's quorum port. */
  BlackholeProxy quorumProxy(int id) {
    return links.proxy(ZkLinks.ANY, id, ports.get(id - 1).quorum);
  }

  int port(int id) {
    return ports.get(id - 1).client;
  }

  int adminPort(int id) {
    return ports.get(id - 1).admin;
  }

  /** Returns the client ports in server ID order. */
  List<Integer> ports() {
    return ports.stream().map(Ports::client).toList();
  }

  /** Returns the connect string of all servers. */
  public String connect() {
    return ports().stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
  }

  /** Chooses other ports for a server, which a reconfig must then announce. */
  void changePorts(int id) {
    ports.set(id - 1, Ports.free());
  }

  /** Returns a server's {@code server.N=host:quorumPort:electionPort}, without a proxy. */
  String line(int id) {
    return line(id, id);
  }

  private String line(int from, int to) {
    int quorum = ports.get(to - 1).quorum;
    int election = ports.get(to - 1).election;
    if (from != to && proxyEveryLink) {
      quorum = links.proxy(from, to, quorum).port();
      election = links.proxy(from, to, election).port();
    } else if (from != to) {
      quorum = quorumProxy(to).port();
    }
    return "server."
        + to
        + "=127.0.0.1:"
        + quorum
        + ":"
        + election
        + (to > voters ? ":observer" : "");
  }

  /** Returns the process of a running server. */
  public TestServer server(int id) {
    return Objects.requireNonNull(running.get(id), () -> "server " + id);
  }

  void start(int id, @Nullable ApacheRelease release) {
    Path serverDir = serverDirectory(id);
    try {
      Path data = Files.createDirectories(serverDir.resolve("data"));
      Files.writeString(data.resolve("myid"), Integer.toString(id));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    running.put(
        id,
        withOwnConfig.contains(id)
            ? launch(id, release, serverDir.resolve("zoo.cfg"))
            : launch(id, release, config(id)));
  }

  /** Starts two servers together, because none responds before a quorum is up. */
  void start(
      int id, @Nullable ApacheRelease release, int other, @Nullable ApacheRelease otherRelease) {
    Concurrently.start(
        List.of(id, other), each -> start(each, each == id ? release : otherRelease));
  }

  /** Starts servers of one release together. */
  public void start(List<Integer> ids, @Nullable ApacheRelease release) {
    Concurrently.start(ids, id -> start(id, release));
  }

  void startCastellan(Integer... ids) {
    start(List.of(ids), null);
  }

  private TestServer launch(int id, @Nullable ApacheRelease release, Path zooCfg) {
    return release == null
        ? CastellanLauncher.zooKeeper(zooCfg, port(id), jvmOptions)
        : ApacheServerLauncher.zooKeeper(release, zooCfg, port(id), jvmOptions);
  }

  private TestServer launch(int id, @Nullable ApacheRelease release, List<String> config) {
    return release == null
        ? CastellanLauncher.zooKeeper(serverDirectory(id), port(id), config, jvmOptions)
        : ApacheServerLauncher.zooKeeper(
            release, serverDirectory(id), port(id), config, jvmOptions);
  }

  private List<String> config(int id) {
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
    return config;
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
    return IntStream.rangeClosed(1, ports.size()).boxed().toList();
  }

  /** Stops a server gracefully, as an init script would. */
  public void stop(int id) {
    server(id).stop();
    running.remove(id);
  }

  /** Kills a server if it is running. */
  public void kill(int id) {
    TestServer server = running.remove(id);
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

  void awaitMode(int id, String mode) {
    Await.until("server " + id + " to be " + mode, TIMEOUT, () -> mode(id).equals(mode));
  }

  void awaitLeader(int id) {
    awaitMode(id, "leader");
    for (int other : running.keySet()) {
      Await.until(
          "server " + other + " to follow or observe",
          TIMEOUT,
          () -> other == id || List.of("follower", "observer").contains(mode(other)));
    }
  }

  /** Waits until one server leads and all others follow or observe, and returns the leader's ID. */
  public int awaitLeader() {
    Await.until("a leader to be elected", TIMEOUT, () -> !leaders().isEmpty());
    int leader = leaders().get(0);
    awaitLeader(leader);
    return leader;
  }

  /** Returns the servers that report to lead. One that was cut off or paused may still do so. */
  List<Integer> leaders() {
    return running.keySet().stream().filter(this::isLeader).toList();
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
              .max(Comparator.comparingLong(ZkEnsemble::zxid))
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
    running.values().forEach(TestServer::kill);
    running.clear();
    links.close();
  }
}
