package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.lane.Clock;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.FourLetterWordMain;
import org.apache.zookeeper.server.embedded.ExitHandler;
import org.apache.zookeeper.server.embedded.ZooKeeperServerEmbedded;

/** Castellan's or Apache's servers in this JVM, each with two volumes, and the znodes they owe. */
final class ZkVolumeSite implements AutoCloseable {
  static final String DATA = "data";
  static final String LOG = "log";

  final List<Integer> ids;
  final Set<String> owed = new TreeSet<>();
  final Map<String, String> castellanKeys = new HashMap<>();
  String logVolume = LOG;

  private final Path root;
  private final IntPredicate isApache;
  private final List<Integer> ports;
  private final Map<String, String> shared =
      new HashMap<>(
          Map.of(
              "tickTime",
              "200",
              "initLimit",
              "50",
              "syncLimit",
              "20",
              "snapCount",
              "20",
              "preAllocSize",
              "16",
              "clientPortAddress",
              "127.0.0.1",
              "admin.enableServer",
              "false"));
  private final Map<Integer, Closer> running = new HashMap<>();
  private int writes;

  ZkVolumeSite(Path root, int servers, IntPredicate isApache) {
    this.root = root;
    this.isApache = isApache;
    ids = IntStream.rangeClosed(1, servers).boxed().toList();
    ports = ids.stream().map(id -> FreePorts.free()).toList();
    if (servers > 1) {
      ids.forEach(id ->
          shared.put("server." + id, "127.0.0.1:" + FreePorts.free() + ":" + FreePorts.free()));
    }
  }

  /** Starts the servers that are down, and waits until all serve. */
  void start() throws Exception {
    for (int id : ids) {
      if (!running.containsKey(id)) {
        launch(id, running.computeIfAbsent(id, key -> new Closer()));
      }
    }
    for (int port : ports) {
      Await.until(
          "a server on port " + port,
          () -> FourLetterWordMain.send4LetterWord("127.0.0.1", port, "srvr").contains("Mode: "));
    }
  }

  private void launch(int id, Closer resources) throws Exception {
    Path data = Files.createDirectories(root.resolve(DATA + id));
    Files.writeString(data.resolve("myid"), Integer.toString(id));
    Map<String, String> config = new HashMap<>(shared);
    config.put("dataDir", data.toString());
    config.put("dataLogDir", root.resolve(logVolume + id).toString());
    config.put("clientPort", ports.get(id - 1).toString());
    if (isApache.test(id)) {
      Properties properties = new Properties();
      properties.putAll(config);
      resources
          .add(
              ZooKeeperServerEmbedded.builder()
                  .baseDir(root)
                  .configuration(properties)
                  .exitHandler(ExitHandler.LOG_ONLY)
                  .build())
          .start();
    } else {
      config.putAll(castellanKeys);
      NettyTransport transport = resources.add(NettyTransport.open("test-io-" + id, 1));
      resources.add(
          ZooKeeperServer.start(
              ZooCfg.of(config, Map.of()),
              transport,
              Clock.SYSTEM,
              (lane, cause) -> cause.printStackTrace()));
    }
  }

  void stop(List<Integer> servers) {
    servers.stream().filter(running::containsKey).map(running::remove).forEach(Closer::close);
  }

  /** Creates enough znodes for a snapshot, through the last server. */
  void write(String prefix) throws Exception {
    ZooKeeper client = connect(ports.get(ports.size() - 1));
    for (int i = 0; i < 25; i++) {
      owed.add(
          client
              .create(
                  "/" + prefix + writes++, null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT)
              .substring(1));
    }
    client.close();
  }

  /** Checks that all servers have the same znodes, and those owed among them. Returns them. */
  Set<String> verify() throws Exception {
    Set<String> first = Set.of();
    for (int port : ports) {
      ZooKeeper client = connect(port);
      Set<String> names = new TreeSet<>(client.getChildren("/", false));
      client.close();
      first = first.isEmpty() ? names : first;
      assertEquals(first, names);
      assertEquals(List.of(), owed.stream().filter(name -> !names.contains(name)).toList());
    }
    return first;
  }

  private static ZooKeeper connect(int port) throws IOException {
    ZooKeeper client = new ZooKeeper("127.0.0.1:" + port, 20_000, event -> {});
    Await.strictly("the client to connect", () -> client.getState().isConnected());
    return client;
  }

  /** Replaces the matching files of each server's volume {@code to} with those of another. */
  void copy(List<Integer> servers, String from, String to, String glob) throws IOException {
    delete(servers, to, glob);
    for (int id : servers) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(files(from, id), glob)) {
        for (Path file : files) {
          try {
            Files.copy(file, files(to, id).resolve(file.getFileName()));
          } catch (NoSuchFileException e) {
            // A running server has renamed its temporary file.
          }
        }
      }
    }
  }

  void delete(List<Integer> servers, String volume, String glob) throws IOException {
    for (int id : servers) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(files(volume, id), glob)) {
        for (Path file : files) {
          Files.delete(file);
        }
      }
    }
  }

  private Path files(String volume, int id) throws IOException {
    return Files.createDirectories(root.resolve(volume + id).resolve("version-2"));
  }

  @Override
  public void close() {
    stop(ids);
    // Apache's server turns some of its keys into system properties.
    shared.keySet().forEach(key -> System.clearProperty("zookeeper." + key));
  }
}
