package io.castellan.compat.release;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.castellan.compat.amqp.AmqpNode;
import io.castellan.compat.amqp.Product;
import io.castellan.compat.amqp.ProtocolPlugin;
import io.castellan.compat.client.ZnodeTestDataWriter;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.mqtt.MqttContents;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.provider.Arguments;

/** The files and ports of a cluster of one node, which any version can run. */
final class SingleNode implements AutoCloseable {
  /** How the node keeps its metadata, and the first release that can do so. */
  enum Layout {
    ZOOKEEPER(ReleasedCastellanBuild.FIRST),
    ENSEMBLE(ReleasedCastellanBuild.SECOND),
    KRAFT(ReleasedCastellanBuild.THIRD),
    RABBITMQ(ReleasedCastellanBuild.THIRD);

    private final ReleasedCastellanBuild since;

    Layout(ReleasedCastellanBuild since) {
      this.since = since;
    }

    private Stream<Arguments> releases(boolean killed) {
      return Stream.of(ReleasedCastellanBuild.values())
          .filter(release -> release.isAtLeast(since))
          .map(release -> Arguments.of(release, this, killed));
    }
  }

  /** Nothing expires, and little data suffices for several segments and for snapshots. */
  private static final String BROKER =
      """
      log.segment.bytes=50000
      metadata.log.max.record.bytes.between.snapshots=4096
      log.retention.ms=-1
      offsets.retention.minutes=2000000000
      offsets.topic.num.partitions=1
      offsets.topic.replication.factor=1
      transaction.state.log.num.partitions=3
      transaction.state.log.replication.factor=1
      transaction.state.log.min.isr=1
      super.users=User:ANONYMOUS;User:guest
      """;

  private final int kafkaPort = FreePorts.free();
  private final int metadataPort = FreePorts.free();
  final int mqttPort = FreePorts.free();
  final String bootstrap = "127.0.0.1:" + kafkaPort;

  /** The address of the ZooKeeper server or the controller. */
  final String metadataAddress = "127.0.0.1:" + metadataPort;

  final ClusterContents kafka = new ClusterContents(bootstrap);
  final AmqpNode amqp = AmqpNode.running(Product.CASTELLAN, FreePorts.free(), FreePorts.free());

  private final Path directory;
  private final Layout layout;
  private final List<String> broker = new ArrayList<>(BROKER.lines().toList());
  private final List<String> arguments = new ArrayList<>();
  private boolean hasAmqp;
  private ReadinessProbe ready;
  private @Nullable TestServer process;

  /** Describes a node that stores everything in the subdirectory {@code data}. */
  SingleNode(Path directory, Layout layout) throws IOException {
    this.directory = directory;
    this.layout = layout;
    Files.createDirectories(directory.resolve("data"));
    if (layout == Layout.RABBITMQ) {
      arguments.add("rabbitmq-server");
      ready = () -> true;
      enableAmqp();
      return;
    }
    arguments.addAll(List.of("run", "--server-properties", directory + "/server.properties"));
    configure("log.dirs=" + directory.resolve("data/logs"));
    ready = ReadinessProbe.kafka(kafkaPort);
    configure(
        "authorizer.class.name="
            + (layout == Layout.KRAFT
                ? "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
                : "kafka.security.authorizer.AclAuthorizer"));
    if (layout == Layout.ZOOKEEPER) {
      arguments.addAll(List.of("--zoo-cfg", directory + "/zoo.cfg"));
      Files.write(
          directory.resolve("zoo.cfg"),
          List.of(
              "tickTime=1000",
              "dataDir=" + directory.resolve("data/zookeeper"),
              "dataLogDir=" + directory.resolve("data/zookeeper-log"),
              "snapCount=50",
              "preAllocSize=64",
              "clientPort=" + metadataPort,
              "clientPortAddress=127.0.0.1",
              "admin.enableServer=false"));
      configure(
          "broker.id=1",
          "listeners=PLAINTEXT://" + bootstrap,
          "zookeeper.connect=" + metadataAddress);
    } else {
      configure(
          "process.roles=broker,controller",
          "node.id=1",
          "controller.quorum.voters=1@" + metadataAddress,
          "controller.listener.names=CONTROLLER",
          "listeners=PLAINTEXT://" + bootstrap + ",CONTROLLER://" + metadataAddress);
    }
  }

  /** Returns the combinations of release, layout and whether the broker is killed. */
  static Stream<Arguments> brokers() {
    return Stream.of(
            Layout.ZOOKEEPER.releases(false),
            Layout.ZOOKEEPER.releases(true),
            Layout.ENSEMBLE.releases(false),
            Layout.KRAFT.releases(false))
        .flatMap(releases -> releases);
  }

  /** Adds lines to server.properties. */
  void configure(String... lines) {
    broker.addAll(List.of(lines));
  }

  void enableAmqp() throws IOException {
    hasAmqp = true;
    Files.writeString(directory.resolve("enabled_plugins"), "[rabbitmq_management].");
    Files.write(
        directory.resolve("rabbitmq.conf"),
        List.of(
            "listeners.tcp.default = 127.0.0.1:" + amqp.amqpPort(),
            "distribution.listener.interface = 127.0.0.1",
            "management.tcp.ip = 127.0.0.1",
            "management.tcp.port = " + amqp.httpPort()));
    configure("castellan.amqp.enable=true", "castellan.amqp.config.file=rabbitmq.conf");
    ready = ready.and(() -> amqp.http("GET", "overview", "").status() == 200);
  }

  void enableMqtt() throws IOException {
    Files.writeString(directory.resolve("enabled_plugins"), "[rabbitmq_management,rabbitmq_mqtt].");
    List<String> lines = new ArrayList<>(ProtocolPlugin.MQTT.listener(mqttPort));
    lines.add(MqttContents.ENDLESS_SESSIONS);
    Files.write(directory.resolve("rabbitmq.conf"), lines, StandardOpenOption.APPEND);
  }

  /** Starts a release without any data. */
  void create(ReleasedCastellanBuild release) throws IOException {
    Path logs = directory.resolve("data/logs");
    if (layout == Layout.ENSEMBLE) {
      NodeProcesses.formatEnsemble(release, logs, 1);
    }
    start(release.classPath());
    if (layout == Layout.ENSEMBLE || layout == Layout.KRAFT) {
      String version = layout == Layout.KRAFT ? "version=1" : "version=castellan-1";
      assertTrue(Files.readAllLines(logs.resolve("meta.properties")).contains(version));
    }
  }

  void start(List<Path> classes) throws IOException {
    Files.write(directory.resolve("server.properties"), broker);
    // AMQP takes its settings from the environment, so it needs a process.
    if (!hasAmqp && classes.equals(ReleasedCastellanBuild.currentClasses())) {
      process = CastellanLauncher.run(directory, ready, arguments.subList(1, arguments.size()));
      return;
    }
    Map<String, String> environment =
        Map.ofEntries(
            Map.entry("HOME", directory.toString()),
            Map.entry("CASTELLAN_NODE_REGISTRY", directory + "/registry"),
            Map.entry("RABBITMQ_ERLANG_COOKIE", "upgrade"),
            Map.entry("RABBITMQ_NODENAME", "rabbit@localhost"),
            Map.entry("RABBITMQ_DIST_PORT", Integer.toString(FreePorts.free())),
            Map.entry("RABBITMQ_CONFIG_FILE", directory + "/rabbitmq.conf"),
            Map.entry("RABBITMQ_CONFIG_FILES", directory + "/conf.d"),
            Map.entry("RABBITMQ_ENABLED_PLUGINS_FILE", directory + "/enabled_plugins"),
            Map.entry("RABBITMQ_MNESIA_BASE", directory + "/data"));
    process = ReleasedCastellanBuild.launch(classes, directory, environment, ready, arguments);
  }

  void stop(boolean killed) {
    if (killed) {
      requireNonNull(process).kill();
    } else {
      requireNonNull(process).stop();
    }
  }

  List<String> warnings() {
    return requireNonNull(process)
        .output()
        .lines()
        .filter(line -> line.contains(" WARN "))
        .toList();
  }

  /** Adds to Kafka's contents and to the znodes. */
  void write(String name) throws Exception {
    kafka.write(name);
    if (layout == Layout.ZOOKEEPER) {
      ZnodeTestDataWriter.main(new String[] {metadataAddress, "/data-" + name, "300"});
    }
  }

  List<String> read() throws Exception {
    List<String> lines = kafka.read();
    if (layout == Layout.ZOOKEEPER) {
      lines.addAll(znodes());
    }
    return lines;
  }

  List<String> znodes() throws Exception {
    List<String> lines = new ArrayList<>();
    ZooKeeper session = new ZooKeeper(metadataAddress, 30_000, event -> {});
    try {
      for (String root : new TreeSet<>(session.getChildren("/", false))) {
        if (root.startsWith("data-")) {
          addTree(session, "/" + root, lines);
        }
      }
    } finally {
      session.close();
    }
    assertTrue(lines.stream().anyMatch(line -> line.contains("/changed ")));
    return lines;
  }

  private static void addTree(ZooKeeper session, String path, List<String> lines) throws Exception {
    Stat stat = new Stat();
    byte[] data = session.getData(path, false, stat);
    List<String> acl =
        session.getACL(path, stat).stream()
            .map(entry ->
                entry.getId().getScheme() + ":" + entry.getId().getId() + ":" + entry.getPerms())
            .sorted()
            .toList();
    lines.add(
        path
            + " "
            + stat.getEphemeralOwner()
            + " "
            + acl
            + " "
            + (data == null ? "" : new String(data, UTF_8)));
    if (stat.getNumChildren() > 0) {
      for (String child : new TreeSet<>(session.getChildren(path, false))) {
        addTree(session, path + "/" + child, lines);
      }
    }
  }

  @Override
  public void close() {
    if (process != null) {
      process.close();
    }
  }
}
