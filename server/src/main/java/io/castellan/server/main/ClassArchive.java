package io.castellan.server.main;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.ClassArchiveServerLauncher;
import io.castellan.server.Node;
import io.castellan.server.cli.Profiles;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tool.commandtree.CommandTree;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The training run from which the JVM creates a class data archive or, from Java 25 on, an
 * ahead-of-time cache. It starts ZooKeeper and a broker in an empty directory, sends them the most
 * common requests and stops them again. {@code class-archiver.sh} runs it once per build.
 */
public final class ClassArchive {
  static final int TIMEOUT_MS = 60_000;
  private static final String HOST = "127.0.0.1";

  private ClassArchive() {}

  /**
   * Trains with ZooKeeper and a broker, then with a KRaft node, and then with an AMQP node.
   *
   * @param arguments the directory, and optionally how often to repeat each request. Once loads the
   *     classes; method profiles need some thousand repetitions
   */
  public static void main(String[] arguments) throws Exception {
    Path dir = Path.of(arguments[0]);
    int repetitions = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 1;
    int zooKeeperPort;
    int kafkaPort;
    try (ServerSocket first = reservePort();
        ServerSocket second = reservePort()) {
      zooKeeperPort = first.getLocalPort();
      kafkaPort = second.getLocalPort();
    }
    Node node = start(dir, zooKeeperPort, kafkaPort);
    var config = new BrokerClientConfig("training", TIMEOUT_MS, TIMEOUT_MS, 2 << 20);
    try (node;
        NettyTransport transport = NettyTransport.open("training", 1);
        var client =
            new BlockingKafkaClient(
                transport, Codecs.interpreted(), new HostPort(HOST, kafkaPort), config)) {
      ClassArchiveZooKeeperWorkload.run(transport, HOST, zooKeeperPort, repetitions);
      Uuid topicId = new ClassArchiveKafkaWorkload(client).run(repetitions);
      new ClassArchiveGroupWorkload(client).run(topicId);
      runCommands(dir, kafkaPort);
    }
    Map<String, String> kraft =
        Map.of(
            "process.roles",
            "broker,controller",
            "node.id",
            "1",
            "controller.quorum.bootstrap.servers",
            HOST + ":" + zooKeeperPort,
            "controller.listener.names",
            "CONTROLLER",
            "listeners",
            "PLAINTEXT://%s:%d,CONTROLLER://%s:%d".formatted(HOST, kafkaPort, HOST, zooKeeperPort),
            "log.dirs",
            dir.resolve("kraft").toString());
    Node formatted = Node.start(KraftConfig.of(kraft));
    try (formatted;
        NettyTransport transport = NettyTransport.open("training", 1);
        var client =
            new BlockingKafkaClient(
                transport, Codecs.interpreted(), new HostPort(HOST, kafkaPort), config)) {
      var unused = new ClassArchiveKafkaWorkload(client).run(1);
    }
    Node.start(KraftConfig.of(kraft)).close(); // Only a restart reads the metadata log.
    ClassArchiveAmqpWorkload.run(dir.resolve("amqp").toAbsolutePath(), kafkaPort, repetitions);
  }

  private static Node start(Path dir, int zooKeeperPort, int kafkaPort) throws Exception {
    Path zooCfg =
        Files.write(
            dir.resolve("zoo.cfg"),
            List.of(
                "dataDir=" + dir.resolve("zookeeper"),
                "clientPort=" + zooKeeperPort,
                "clientPortAddress=" + HOST));
    Path properties =
        Files.write(
            dir.resolve("server.properties"),
            List.of(
                "log.dirs=" + dir.resolve("kafka"),
                "listeners=PLAINTEXT://" + HOST + ":" + kafkaPort,
                "offsets.topic.num.partitions=1",
                "offsets.topic.replication.factor=1",
                "group.initial.rebalance.delay.ms=0",
                "zookeeper.connect=" + HOST + ":" + zooKeeperPort));
    return ClassArchiveServerLauncher.start(
        List.of("--zoo-cfg", zooCfg.toString(), "--server-properties", properties.toString()));
  }

  /** The commands use the same archive. */
  private static void runCommands(Path dir, int port) throws IOException, InterruptedException {
    Map<String, String> environment =
        Map.of("XDG_CONFIG_HOME", dir.toString(), Profiles.VARIABLE, "training");
    new Profiles(environment).replace("training", Map.of("bootstrap.servers", HOST + ":" + port));
    System.setProperty("castellan.transport", "nio"); // as KafkaTools does
    for (String line : List.of("topic list", "topic list --json")) {
      if (CommandTree.run(List.of(line.split(" ")), Terminal.silent(), environment) != 0) {
        throw new IllegalStateException("castellan " + line + " failed");
      }
    }
    System.clearProperty("castellan.transport");
  }

  static void check(ApiKey api, short errorCode) {
    if (errorCode != ErrorCode.NONE.code()) {
      throw new IllegalStateException(api + " failed with " + ErrorCode.forCode(errorCode));
    }
  }

  private static ServerSocket reservePort() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }
}
