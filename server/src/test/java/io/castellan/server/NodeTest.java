package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

// Suppresses the warning about unused try-with-resources variables: the tests declare a server only
// to keep it running during the block.
@SuppressWarnings("try")
class NodeTest {
  private static final String CONSOLE_HINT =
      "The web console is off. To turn it on, set castellan.console.listener=127.0.0.1:8048";

  @TempDir Path directory;

  @Test
  void brokerConnectsToLocalZooKeeperInProcess() throws Exception {
    int port = FreePorts.free();
    for (int start = 0; start < 2; start++) {
      try (Node node = Node.start(zooKeeper(port), broker("localhost:" + port, "logs"))) {
        String connections = fourLetterWord(port, "cons");
        assertTrue(connections.contains("/127.0.0.1:0["), connections);
      }
    }
  }

  @Test
  void brokerConnectsOverTcpWhenZooKeeperHostIsNotLocalhost() throws Exception {
    int port = FreePorts.free();
    try (Node node = Node.start(zooKeeper(port), broker("127.0.0.2:" + port, "logs"))) {
      String connections = fourLetterWord(port, "cons");
      assertFalse(connections.contains("/127.0.0.1:0["), connections);
      assertTrue(connections.contains("sid="), connections);
    }
  }

  @Test
  void startupSummaryListsAddressesAndAbsolutePaths() throws Exception {
    int port = FreePorts.free();
    int kafkaPort = FreePorts.free();
    Path workingDirectory = Path.of("").toAbsolutePath();
    Path relative = workingDirectory.relativize(directory);
    Path absolute = workingDirectory.resolve(relative);
    ZooCfg zooCfg =
        ZooCfg.of(
            Map.of(
                "dataDir", relative + "/zookeeper",
                "dataLogDir", relative + "/txnlog",
                "clientPortAddress", "127.0.0.1",
                "clientPort", "" + port),
            Map.of());
    Map<String, String> lines = new HashMap<>(brokerProps("127.0.0.1:" + port, "logs"));
    lines.put("log.dirs", relative + "/a," + relative + "/b");
    lines.put("listeners", "PLAINTEXT://127.0.0.1:" + kafkaPort);
    lines.put("advertised.listeners", "PLAINTEXT://localhost:" + kafkaPort);
    try (Node zooKeeper = Node.start(zooCfg, null);
        Node broker = Node.start(null, BrokerConfig.of(lines))) {
      assertEquals(
          List.of(
              "ZooKeeper clients can connect to 127.0.0.1:" + port,
              "ZooKeeper data is in %s/zookeeper, with the transaction log in %s/txnlog"
                  .formatted(absolute, absolute),
              CONSOLE_HINT),
          zooKeeper.startupSummary());
      assertEquals(
          List.of(
              "Kafka clients are told to connect to PLAINTEXT://localhost:%d (advertised.listeners)"
                  .formatted(kafkaPort),
              "Kafka data is in %s/a, %s/b".formatted(absolute, absolute),
              CONSOLE_HINT),
          broker.startupSummary());
    }
  }

  @Test
  void startupFailureHasOneLineMessageAndReleasesResources() throws Exception {
    int port = FreePorts.free();
    BrokerConfig config = broker("localhost:" + port, "logs");
    try (Node node = Node.start(zooKeeper(port), config)) {
      StartException failure = assertThrows(StartException.class, () -> Node.start(null, config));
      assertEquals(
          directory.resolve("logs")
              + ": directory is in use: another process holds .lock. Stop that process or configure"
              + " another directory",
          failure.getMessage());
      ZooCfg samePort =
          ZooCfg.of(
              Map.of("dataDir", directory.resolve("other").toString(), "clientPort", "" + port),
              Map.of());
      for (int i = 0; i < 2; i++) {
        failure = assertThrows(StartException.class, () -> Node.start(samePort, null));
        assertTrue(
            String.valueOf(failure.getMessage())
                .startsWith("Cannot listen on 0.0.0.0:" + port + " ("),
            failure.getMessage());
      }
    }
  }

  /**
   * The broker must wait for a quorum instead of failing startup. If its process exited, the
   * ensemble would lose a member that the others need for a quorum.
   */
  @Test
  void brokerStartupWaitsUntilEmbeddedZooKeeperHasQuorum() throws Exception {
    int[] ports = IntStream.range(0, 6).map(i -> FreePorts.free()).toArray();
    Map<String, String> connect =
        Map.of(
            "broker.id",
            "1",
            "zookeeper.connect",
            "127.0.0.1:" + ports[0],
            "zookeeper.connection.timeout.ms",
            "200",
            "log.dirs",
            directory.resolve("logs").toString(),
            "listeners",
            "PLAINTEXT://127.0.0.1:0");
    CompletableFuture<Node> first =
        CompletableFuture.supplyAsync(() -> {
          try {
            return Node.start(member(1, ports), BrokerConfig.of(connect));
          } catch (Exception e) {
            throw new CompletionException(e);
          }
        });
    assertThrows(TimeoutException.class, () -> first.get(1, TimeUnit.SECONDS));
    try (Node second = Node.start(member(2, ports), null);
        Node joined = first.get(60, TimeUnit.SECONDS)) {
      assertTrue(fourLetterWord(ports[0], "cons").contains("sid="));
    }
  }

  /**
   * The ZooKeeper server must keep running when the broker in the same process loses its log
   * directories, because all brokers depend on the ensemble's quorum. The broker restarts once its
   * disks are usable again.
   */
  @Test
  @Tag("slow")
  void zooKeeperKeepsServingWhenLogDirsOfBrokerInSameProcessFail() throws Exception {
    int port = FreePorts.free();
    int kafkaPort = FreePorts.free();
    Map<String, String> props = new HashMap<>(brokerProps("localhost:" + port, "logs"));
    props.put("listeners", "PLAINTEXT://127.0.0.1:" + kafkaPort);
    props.put("controlled.shutdown.max.retries", "1");
    Path logs = directory.resolve("logs");
    int[] ports = {port, FreePorts.free(), FreePorts.free()};
    try (Node node = Node.start(onlyMember(ports), BrokerConfig.of(props));
        Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + kafkaPort))) {
      assertFalse(node.hasFailed());
      assertEquals(
          List.of(
              "ZooKeeper clients can connect to localhost:"
                  + port
                  + " (listening on all interfaces) while the ensemble has a quorum",
              "ZooKeeper data is in " + directory.resolve("member"),
              "Kafka clients are told to connect to PLAINTEXT://127.0.0.1:%d (advertised.listeners)"
                  .formatted(kafkaPort),
              "Kafka data is in " + logs,
              CONSOLE_HINT),
          node.startupSummary());
      Files.move(logs, directory.resolve("gone"));
      Files.writeString(logs, "no directory");
      // Creating a topic makes the broker write to the broken log directory.
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1)));
      awaitRefused(kafkaPort);
      admin.close(Duration.ZERO); // Do not wait for a response from the stopped broker.
      assertTrue(node.hasFailed());
      assertTrue(fourLetterWord(port, "srvr").contains("Mode: leader"));

      Files.delete(logs);
      Files.move(directory.resolve("gone"), logs);
      awaitAccepted(kafkaPort);
      assertTrue(fourLetterWord(port, "srvr").contains("Mode: leader"));
    }
    Files.move(logs, directory.resolve("gone"));
    Files.writeString(logs, "no directory");
    try (Node node = Node.start(onlyMember(ports), BrokerConfig.of(props))) {
      assertTrue(node.hasFailed());
      assertEquals(
          "Kafka clients cannot connect until a directory in log.dirs is usable",
          node.startupSummary().get(2));
      Await.strictly("a leader", () -> fourLetterWord(port, "srvr").contains("Mode: leader"));
    }
    StartException brokerOnlyFailure =
        assertThrows(StartException.class, () -> Node.start(null, BrokerConfig.of(props)));
    assertTrue(
        String.valueOf(brokerOnlyFailure.getMessage()).contains(logs.toString()),
        brokerOnlyFailure.getMessage());
  }

  @Test
  void fatalFailureStopsTheNodeButNotTheJvm() throws Exception {
    int port = FreePorts.free();
    int kafkaPort = FreePorts.free();
    Map<String, String> props = new HashMap<>(brokerProps("localhost:" + port, "logs"));
    props.put("listeners", "PLAINTEXT://127.0.0.1:" + kafkaPort);
    Path logs = directory.resolve("logs");
    try (Node node = Node.start(zooKeeper(port), BrokerConfig.of(props));
        Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + kafkaPort))) {
      Files.move(logs, directory.resolve("gone"));
      Files.writeString(logs, "no directory");
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1)));

      Throwable failure = node.failure().toCompletableFuture().get(60, TimeUnit.SECONDS);

      admin.close(Duration.ZERO);
      assertEquals(
          "The node stopped because all directories in log.dirs are offline", failure.getMessage());
      assertThrows(ConnectException.class, () -> fourLetterWord(port, "srvr"));
      assertThrows(ConnectException.class, () -> fourLetterWord(kafkaPort, "srvr"));
    }
  }

  private static void awaitRefused(int port) {
    Await.eventually(() ->
        assertThrows(
            ConnectException.class,
            () -> new Socket(InetAddress.getLoopbackAddress(), port).close()));
  }

  private static void awaitAccepted(int port) {
    Await.eventually(() -> {
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port))) {
        admin.listTopics().names().get(10, TimeUnit.SECONDS);
      }
    });
  }

  /**
   * Returns the config of a one-member ZooKeeper ensemble. The array holds its client, quorum and
   * election ports, in that order.
   */
  private ZooCfg onlyMember(int[] ports) throws IOException {
    Path data = Files.createDirectories(directory.resolve("member"));
    Files.writeString(data.resolve("myid"), "1");
    return ZooCfg.of(
        Map.of(
            "dataDir",
            data.toString(),
            "clientPort",
            "" + ports[0],
            "tickTime",
            "500",
            "initLimit",
            "20",
            "syncLimit",
            "20",
            "standaloneEnabled",
            "false",
            "server.1",
            "127.0.0.1:" + ports[1] + ":" + ports[2]),
        Map.of());
  }

  /**
   * Returns the config of one member of a two-member ZooKeeper ensemble. The array holds both
   * members' client ports, followed by the quorum and election ports of each member.
   */
  private ZooCfg member(int id, int[] ports) throws IOException {
    Path data = Files.createDirectory(directory.resolve("member-" + id));
    Files.writeString(data.resolve("myid"), "" + id);
    return ZooCfg.of(
        Map.of(
            "dataDir",
            data.toString(),
            "clientPort",
            "" + ports[id - 1],
            "tickTime",
            "500",
            "initLimit",
            "20",
            "syncLimit",
            "20",
            "server.1",
            "127.0.0.1:" + ports[2] + ":" + ports[3],
            "server.2",
            "127.0.0.1:" + ports[4] + ":" + ports[5],
            "4lw.commands.whitelist",
            "*"),
        Map.of());
  }

  private ZooCfg zooKeeper(int port) {
    return ZooCfg.of(
        Map.of(
            "dataDir",
            directory.resolve("zookeeper").toString(),
            "clientPort",
            "" + port,
            "4lw.commands.whitelist",
            "*"),
        Map.of());
  }

  private BrokerConfig broker(String zooKeeper, String logs) {
    return BrokerConfig.of(brokerProps(zooKeeper, logs));
  }

  private Map<String, String> brokerProps(String zooKeeper, String logs) {
    return Map.of(
        "broker.id",
        "1",
        "zookeeper.connect",
        zooKeeper,
        "log.dirs",
        directory.resolve(logs).toString(),
        "listeners",
        "PLAINTEXT://127.0.0.1:0");
  }

  private static String fourLetterWord(int port, String command) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.getOutputStream().write(command.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }
  }
}
