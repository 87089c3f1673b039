package io.castellan.server.zk;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

/** An in-process ensemble of Castellan ZooKeeper servers on free ports. */
public final class TestEnsemble implements AutoCloseable {
  static final int TICK_MS = 200;
  private static final long TIMEOUT_MS = 30_000;

  final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final Path directory;
  private final Map<Long, Integer> clientPorts = new TreeMap<>();
  private final Map<String, String> zooCfg = new HashMap<>();
  private final Map<String, String> properties = new HashMap<>();
  private final Set<Long> unlisted = new HashSet<>();
  private boolean deadAddresses;
  private boolean separateLogs;
  private final Map<Long, Integer> proxyPorts = new HashMap<>();
  private final Map<Long, NettyTransport> transports = new TreeMap<>();
  private final Map<Long, ZooKeeperServer> servers = new TreeMap<>();

  /** Configures an ensemble without starting any server. */
  public TestEnsemble(Path directory, int voters, int observers) throws IOException {
    this.directory = directory;
    int count = voters + observers;
    List<Integer> ports = Stream.generate(FreePorts::free).limit(3L * count).toList();
    for (int id = 1; id <= count; id++) {
      int firstPortIndex = 3 * (id - 1);
      clientPorts.put((long) id, ports.get(firstPortIndex));
      String role = id > voters ? ":observer" : "";
      zooCfg.put(
          "server." + id,
          "127.0.0.1:"
              + ports.get(firstPortIndex + 1)
              + ":"
              + ports.get(firstPortIndex + 2)
              + role);
      Path data = Files.createDirectories(dataDir(id));
      Files.writeString(data.resolve("myid"), Integer.toString(id));
    }
  }

  /**
   * Gives each server its own loopback address, so that all servers can use the same port number.
   */
  TestEnsemble withDistinctAddresses() {
    zooCfg.replaceAll((key, value) ->
        key.startsWith("server.")
            ? value.replaceFirst("127.0.0.1", "127.0.0." + key.substring("server.".length()))
            : value);
    return this;
  }

  URI adminUri(long id, String command) {
    InetSocketAddress address = requireNonNull(requireNonNull(servers.get(id)).adminAddress());
    return URI.create("http://127.0.0.1:" + address.getPort() + "/commands/" + command);
  }

  /** Runs an AdminServer command on a server and returns the response body. */
  String adminCommand(long id, String command) throws IOException {
    try (InputStream in = adminUri(id, command).toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** Returns the port of a server's Prometheus endpoint. */
  public int prometheusPort(long id) {
    return Objects.requireNonNull(Objects.requireNonNull(servers.get(id)).prometheusAddress())
        .getPort();
  }

  /** Returns the output of a server's Prometheus endpoint. */
  String prometheus(long id) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + prometheusPort(id) + "/metrics");
    try (InputStream in = uri.toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** Returns the value of an {@code mntr} metric, or 0 if it is not reported. */
  long metric(long id, String name) {
    return fourLetterWord(id, "mntr")
        .lines()
        .filter(line -> line.startsWith("zk_" + name + "\t"))
        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf('\t') + 1)))
        .sum();
  }

  /** Sets a zoo.cfg key on every server. */
  public TestEnsemble with(String key, String value) {
    zooCfg.put(key, value);
    return this;
  }

  /** Sets a system property for every server. */
  TestEnsemble withProperty(String key, String value) {
    properties.put(key, value);
    return this;
  }

  /** Configures two addresses for every peer, of which only the second is reachable. */
  TestEnsemble withDeadAddresses() {
    deadAddresses = true;
    return with("multiAddress.enabled", "true");
  }

  /** Leaves a server's line out of the other servers' configs. */
  TestEnsemble withUnlisted(long id) {
    unlisted.add(id);
    return this;
  }

  /** Makes learners connect to the given port instead of the server's quorum port. */
  TestEnsemble withQuorumProxy(long id, int port) {
    proxyPorts.put(id, port);
    return this;
  }

  private static String withDeadAddress(String line) {
    return line.replace("127.0.0.1", "127.0.0.9") + "|" + line;
  }

  /** Gives each server a dataLogDir of its own. */
  TestEnsemble withSeparateLogs() {
    separateLogs = true;
    return this;
  }

  Path logDir(long id) {
    return separateLogs ? directory.resolve("log" + id) : dataDir(id);
  }

  /** Creates a znode through a server, and closes the session. */
  void create(long id, String path) throws Exception {
    ZooKeeper client = client(id);
    client.create(path, null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    client.close();
  }

  /** Returns the sorted names of the znodes that clients have created below a server's root. */
  List<String> znodes(long id) throws Exception {
    ZooKeeper client = client(id);
    List<String> names = client.getChildren("/", false);
    client.close();
    return names.stream().filter(name -> !name.equals("zookeeper")).sorted().toList();
  }

  Path dataDir(long id) {
    return directory.resolve("server" + id);
  }

  void start(long id) throws IOException {
    start(id, StateBudget.PROCESS);
  }

  void start(long id, StateBudget budget) throws IOException {
    Map<String, String> config = new HashMap<>(zooCfg);
    unlisted.stream()
        .filter(other -> other != id)
        .forEach(other -> config.remove("server." + other));
    if (deadAddresses) {
      config.replaceAll((key, value) ->
          key.startsWith("server.") && !key.equals("server." + id)
              ? withDeadAddress(value)
              : value);
    }
    proxyPorts.forEach((server, port) -> {
      if (server != id) {
        config.computeIfPresent(
            "server." + server, (key, line) -> line.replaceFirst(":\\d+", ":" + port));
      }
    });
    Map<String, String> defaults =
        Map.of(
            "dataDir",
            dataDir(id).toString(),
            "dataLogDir",
            logDir(id).toString(),
            "clientPort",
            String.valueOf(clientPorts.get(id)),
            "clientPortAddress",
            "127.0.0.1",
            "tickTime",
            String.valueOf(TICK_MS),
            "initLimit",
            "50",
            "syncLimit",
            "20",
            "preAllocSize",
            "64",
            "maxClientCnxns",
            "0",
            "4lw.commands.whitelist",
            "*");
    defaults.forEach(config::putIfAbsent);
    NettyTransport transport = NettyTransport.open("test-io-" + id, 1);
    transports.put(id, transport);
    servers.put(
        id,
        ZooKeeperServer.start(
            ZooCfg.of(config, properties),
            transport,
            null,
            budget,
            Clock.SYSTEM,
            (lane, cause) -> {
              cause.printStackTrace();
              failure.set(cause);
            }));
  }

  public void startAll() throws IOException {
    for (long id : clientPorts.keySet()) {
      start(id);
    }
  }

  public void stop(long id) {
    ZooKeeperServer server = servers.remove(id);
    if (server != null) {
      server.close();
    }
    NettyTransport transport = transports.remove(id);
    if (transport != null) {
      transport.close();
    }
  }

  /** Blocks a server's transaction log, as a slow disk does, until the future completes. */
  void stallLog(long id, CompletableFuture<?> until) {
    requireNonNull(servers.get(id)).lanes().stream()
        .filter(lane -> lane.name().equals("zk-txnlog"))
        .findAny()
        .orElseThrow()
        .executeOnLaneThread(until::join);
  }

  /** Returns the port on which the server accepts learners when it leads. */
  int quorumPort(long id) {
    return peerPort(id, 1);
  }

  /** Returns the server's leader election port. */
  int electionPort(long id) {
    return peerPort(id, 2);
  }

  private int peerPort(long id, int part) {
    return Integer.parseInt(
        Objects.requireNonNull(zooCfg.get("server." + id)).split(":", -1)[part]);
  }

  public int port(long id) {
    return Objects.requireNonNull(clientPorts.get(id));
  }

  public String connectString() {
    List<String> all = new ArrayList<>();
    clientPorts.values().forEach(port -> all.add("127.0.0.1:" + port));
    return String.join(",", all);
  }

  /**
   * Returns the mode that {@code srvr} reports, or an empty string if the server is not serving.
   */
  String mode(long id) {
    for (String line : fourLetterWord(id, "srvr").split("\n", -1)) {
      if (line.startsWith("Mode: ")) {
        return line.substring("Mode: ".length());
      }
    }
    return "";
  }

  String fourLetterWord(long id, String word) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port(id))) {
      socket.setSoTimeout((int) TIMEOUT_MS);
      socket.getOutputStream().write(word.getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return "";
    }
  }

  /** Returns the leader's id, or 0 if there is no leader. */
  long leader() {
    for (long id : servers.keySet()) {
      if (mode(id).equals("leader")) {
        return id;
      }
    }
    return 0;
  }

  /** Returns an Apache ZooKeeper client that is connected to the given server. */
  public ZooKeeper client(long id) throws Exception {
    ZooKeeper client = new ZooKeeper("127.0.0.1:" + port(id), 20_000, event -> {});
    Await.strictly("the client to connect", () -> client.getState().isConnected());
    return client;
  }

  /**
   * Waits until there is a leader and every running server is serving, and returns the leader's id.
   */
  public long awaitLeader() throws InterruptedException {
    AtomicLong found = new AtomicLong();
    Await.strictly(
        "a leader among servers " + servers.keySet(),
        () -> {
          boolean allServe =
              servers.keySet().stream()
                  .allMatch(id -> List.of("leader", "follower", "observer").contains(mode(id)));
          found.set(allServe ? leader() : 0);
          return found.get() != 0;
        });
    return found.get();
  }

  StopVerdict canStop(long id) {
    return Objects.requireNonNull(servers.get(id)).canStop().join();
  }

  @Override
  public void close() {
    for (long id : List.copyOf(servers.keySet())) {
      stop(id);
    }
  }
}
