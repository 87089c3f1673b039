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
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.env.PropertiesEscapes;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClientSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tool.commandtree.CommandTree;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjIntConsumer;

/**
 * The training run from which the JVM creates a class data archive or an ahead-of-time cache. It
 * starts ZooKeeper and a broker in an empty directory, sends them the most common requests and
 * stops them again. {@code class-archiver.sh} runs it once per build.
 */
public final class ClassArchive {
  static final int TIMEOUT_MS = 60_000;
  private static final String HOST = "127.0.0.1";
  private static final String JAAS_PROPERTY = "java.security.auth.login.config";

  private ClassArchive() {}

  /**
   * Trains with ZooKeeper and a broker, then with a KRaft node, and then with an AMQP node.
   *
   * @param arguments the directory
   */
  public static void main(String[] arguments) throws Exception {
    train(Path.of(arguments[0]), (protocol, port) -> {});
  }

  /** Tells {@code onListening} of each server's port, and keeps the server until that returns. */
  static void train(Path dir, ObjIntConsumer<String> onListening) throws Exception {
    // A dynamic config could otherwise name a provider that reads the operator's files.
    System.setProperty("org.apache.kafka.automatic.config.providers", "none");
    var login = ClassArchiveLogin.random();
    int zooKeeperPort;
    int kafkaPort;
    try (ServerSocket first = reservePort();
        ServerSocket second = reservePort()) {
      zooKeeperPort = first.getLocalPort();
      kafkaPort = second.getLocalPort();
    }
    Path jaas = Files.writeString(dir.resolve("jaas.conf"), login.zooKeeperJaas());
    System.setProperty(JAAS_PROPERTY, jaas.toString());
    Node node = start(dir, zooKeeperPort, kafkaPort, login);
    try (node;
        NettyTransport transport = NettyTransport.open("training", 1);
        var client = connect(transport, kafkaPort, login)) {
      ClassArchiveZooKeeperWorkload.run(transport, HOST, zooKeeperPort, login);
      Uuid topicId = new ClassArchiveKafkaWorkload(client).run();
      new ClassArchiveGroupWorkload(client).run(topicId);
      runCommands(dir, kafkaPort, login);
      onListening.accept("zookeeper", zooKeeperPort);
      onListening.accept("kafka", kafkaPort);
    }
    System.clearProperty(JAAS_PROPERTY);
    Node formatted = Node.start(kraftConfig(dir, zooKeeperPort, kafkaPort, login));
    try (formatted;
        NettyTransport transport = NettyTransport.open("training", 1);
        var client = connect(transport, kafkaPort, login)) {
      var _ = new ClassArchiveKafkaWorkload(client).run();
      onListening.accept("kafka", zooKeeperPort);
      onListening.accept("kafka", kafkaPort);
    }
    // Only a restart reads the metadata log.
    Node.start(kraftConfig(dir, zooKeeperPort, kafkaPort, login)).close();
    ClassArchiveAmqpWorkload.run(
        dir.resolve("amqp").toAbsolutePath(), kafkaPort, login, onListening);
  }

  private static Node start(Path dir, int zooKeeperPort, int kafkaPort, ClassArchiveLogin login)
      throws Exception {
    Path zooCfg =
        Files.write(
            dir.resolve("zoo.cfg"),
            List.of(
                "dataDir=" + dir.resolve("zookeeper"),
                "clientPort=" + zooKeeperPort,
                "clientPortAddress=" + HOST,
                "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                "sessionRequireClientSASLAuth=true"));
    Map<String, String> keys = login.brokerKeys("sasl_plaintext");
    keys.put("log.dirs", dir.resolve("kafka").toString());
    keys.put("listeners", "SASL_PLAINTEXT://" + HOST + ":" + kafkaPort);
    keys.put("offsets.topic.num.partitions", "1");
    keys.put("offsets.topic.replication.factor", "1");
    keys.put("group.initial.rebalance.delay.ms", "0");
    keys.put("zookeeper.connect", HOST + ":" + zooKeeperPort);
    Path properties =
        Files.writeString(dir.resolve("server.properties"), PropertiesEscapes.format(keys));
    return ClassArchiveServerLauncher.start(
        List.of("--zoo-cfg", zooCfg.toString(), "--server-properties", properties.toString()));
  }

  private static KraftConfig kraftConfig(
      Path dir, int controllerPort, int kafkaPort, ClassArchiveLogin login) {
    Map<String, String> keys = login.brokerKeys("sasl_plaintext", "controller");
    keys.put("process.roles", "broker,controller");
    keys.put("node.id", "1");
    keys.put("controller.quorum.bootstrap.servers", HOST + ":" + controllerPort);
    keys.put("controller.listener.names", "CONTROLLER");
    keys.put("sasl.mechanism.controller.protocol", "PLAIN");
    keys.put(
        "listeners",
        "SASL_PLAINTEXT://%s:%d,CONTROLLER://%s:%d"
            .formatted(HOST, kafkaPort, HOST, controllerPort));
    keys.put(
        "listener.security.protocol.map",
        "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT");
    keys.put("log.dirs", dir.resolve("kraft").toString());
    return KraftConfig.of(keys);
  }

  private static BlockingKafkaClient connect(
      NettyTransport transport, int port, ClassArchiveLogin login) throws IOException {
    Codecs codecs = Codecs.interpreted();
    var security = KafkaClientSecurityConfig.of(login.clientKeys());
    return new BlockingKafkaClient(
        transport.withSecurity(ClientSecurityInitializer.of(security, codecs)),
        codecs,
        new HostPort(HOST, port),
        new BrokerClientConfig("training", TIMEOUT_MS, TIMEOUT_MS, 2 << 20));
  }

  /** The commands use the same archive. */
  private static void runCommands(Path dir, int port, ClassArchiveLogin login)
      throws IOException, InterruptedException {
    Map<String, String> environment =
        Map.of("XDG_CONFIG_HOME", dir.toString(), Profiles.VARIABLE, "training");
    Map<String, String> profile = new HashMap<>(login.clientKeys());
    profile.put("bootstrap.servers", HOST + ":" + port);
    new Profiles(environment).replace("training", profile);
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
