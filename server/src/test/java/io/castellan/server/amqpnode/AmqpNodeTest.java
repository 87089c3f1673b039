package io.castellan.server.amqpnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.node.ClusterPort;
import io.castellan.server.amqp.node.ClusterTls;
import io.castellan.server.amqp.node.Cookie;
import io.castellan.server.amqp.node.NodeRegistry;
import io.castellan.server.amqpnode.AmqpEnsemble.Admission;
import io.castellan.server.amqpnode.NodeDirectory.Identity;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.service.BrokerService;
import io.castellan.server.service.ZooKeeperService;
import io.castellan.server.startup.ServerConfig;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AmqpNodeTest {
  private static final String[] STATIC_PEERS = {
    "cluster_formation.classic_config.nodes.1 = a@127.0.0.1",
    "cluster_formation.classic_config.nodes.2 = b@127.0.0.1",
    "cluster_formation.classic_config.nodes.3 = c@127.0.0.1"
  };

  @TempDir Path root;
  private final List<TestNode> nodes = new ArrayList<>();
  private final Closer resources = new Closer();

  @AfterEach
  void close() {
    nodes.parallelStream().forEach(TestNode::close);
    resources.close();
  }

  private TestNode node(String name, String... config) throws IOException {
    TestNode node = new TestNode(root, name, config);
    nodes.add(node);
    return node;
  }

  @Test
  @Tag("slow")
  void keepsItsDataThroughStopAppAndAMoveButNotAReset() throws Exception {
    TestNode a = node("a").start();
    a.publish("classic", "kept");
    assertEquals("" + ProcessHandle.current().pid(), Files.readString(a.config().pidFile()));
    assertEquals("app_running", a.refusal("reset"));
    assertEquals("self", a.refusal("join_cluster?node=" + a.name));
    assertEquals("bad_request", a.refusal("join_cluster?node=a%0Ab"));
    assertEquals("not_member", a.refusal("forget_cluster_node?node=b@127.0.0.1"));
    a.command("stop_app");
    assertEquals("a", a.cluster("nodes"));
    assertEquals("", a.cluster("running_nodes"));
    a.command("start_app");
    a.close();
    assertFalse(Files.exists(a.config().pidFile()));

    Path moved = Files.move(a.config().dataDir(), root.resolve("moved"));
    a.variables.put("RABBITMQ_MNESIA_DIR", moved.toString());
    a.variables.put("RABBITMQ_DIST_PORT", "0");
    assertEquals("kept", a.start().peek("classic"));
    a.command("stop_app");
    a.command("reset");
    a.command("start_app");
    assertNull(a.peek("classic"));
    a.close();

    a.variables.put("RABBITMQ_NODENAME", "renamed@127.0.0.1");
    assertStartFails(a, "has the data of a@127.0.0.1");
  }

  @Test
  @Tag("slow")
  void isNotToldToMoveItsDataAwayWhileItStops() throws Exception {
    TestNode a = node("a").start();
    String cluster = a.get("status").required("cluster_id").asText();
    NodeStore stopped = a.store();
    a.close();
    try (var log = new LoggerCapture(EmbeddedStore.class)) {
      // The port for the roll call closes after the store.
      stopped.onExpected("b@127.0.0.1", cluster);
      a.start().store().onExpected("c@127.0.0.1", "another");
      assertEquals(
          List.of(true),
          log.lines().stream()
              .filter(line -> line.contains("runs another cluster"))
              .map(line -> line.contains("c@127.0.0.1"))
              .toList());
    }
  }

  @Test
  void leavesRabbitMqsOwnDataUntouched() throws Exception {
    TestNode a = node("a");
    Path theirs = Files.createDirectories(a.config().dataDir().resolve("msg_stores"));
    assertStartFails(a, "holds RabbitMQ's data");
    try (Stream<Path> files = Files.list(a.config().dataDir())) {
      assertEquals(List.of(theirs), files.toList());
    }
  }

  @Test
  @Tag("slow")
  void nodesJoinLeaveAndAreForgottenWithoutLosingTheClustersQueues() throws Exception {
    TestNode a = node("a").start();
    TestNode b = node("b");
    TestNode c = node("c").start();
    a.publish("classic", "first");
    a.publish("quorum", "second");

    b.variables.put("RABBITMQ_ERLANG_COOKIE", "another");
    b.start().publish("classic", "own");
    assertEquals("wrong_cookie", b.refusal("join_cluster?node=" + a.name));
    assertEquals("own", b.peek("classic"));
    b.close();
    b.variables.put("RABBITMQ_ERLANG_COOKIE", "secret");
    assertFalse(b.start().command("join_cluster", a).path("already_member").asBoolean());
    assertTrue(b.command("join_cluster", a).path("already_member").asBoolean());
    assertEquals("first", b.peek("classic"));

    // The stopped application's node must still vote, or two nodes could not admit a third.
    b.command("stop_app");
    c.command("join_cluster", a);
    assertEquals("a b c", c.cluster("nodes"));
    assertEquals("a c", c.cluster("running_nodes"));
    b.command("start_app");

    assertEquals("node_running", b.refusal("forget_cluster_node?node=" + a.name));
    a.command("stop_app");
    a.command("reset");
    a.command("start_app");
    assertEquals("a", a.cluster("nodes"));
    assertNull(a.peek("classic"));
    assertEquals("b c", b.cluster("nodes"));

    c.command("stop_app");
    b.command("forget_cluster_node", c);
    c.close();
    assertFalse(c.start().isRunning());
    assertEquals("forgotten", c.refusal("start_app"));
    b.publish("quorum", "third");
    assertEquals("first", b.peek("classic"));
    assertEquals("second", b.peek("quorum"));
    c.command("join_cluster", b);
    c.command("start_app");
    assertEquals("b c", c.cluster("running_nodes"));
  }

  @Test
  @Tag("slow")
  void staticPeersFormOneClusterAndReplaceANodeThatLostItsDisk() throws Exception {
    TestNode c = node("c", STATIC_PEERS).launch();
    Await.strictly("the first node to listen", c::isListening);
    assertTrue(c.get("status").path("booting").asBoolean());
    TestNode b = node("b", STATIC_PEERS).launch();
    TestNode a = node("a", STATIC_PEERS).start();
    b.awaitStart();
    c.awaitStart().publish("quorum", "kept");
    Await.strictly("three members", () -> a.cluster("running_nodes").equals("a b c"));

    // The founder has the only replicas until the others have copied them.
    assertTool("0 ", a, "rabbitmq-upgrade await_online_quorum_plus_one");
    a.close();
    a.variables.put("RABBITMQ_MNESIA_DIR", root.resolve("new disk").toString());
    assertEquals("kept", a.start().peek("quorum"));
    assertEquals("a b c", a.cluster("running_nodes"));

    // Only the roll call leads this one to its cluster. The absent peer makes it wait for that.
    JsonNode ids = a.get("status").required("ids");
    a.close();
    TestNode blank = node("a", "cluster_formation.classic_config.nodes.1 = absent@127.0.0.1");
    blank.variables.put("RABBITMQ_MNESIA_DIR", root.resolve("mount point").toString());
    assertStartFails(blank, "knows it by another address");
    blank.variables.put("RABBITMQ_DIST_PORT", "" + a.config().clusterPort());
    assertEquals("kept", blank.start().peek("quorum"));
    assertEquals(ids, blank.get("status").required("ids"));

    blank.command("stop_app");
    blank.command("reset?force=true");
    blank.close();
    TestNode alone = node("a");
    alone.variables.putAll(blank.variables);
    assertEquals("a", alone.start().cluster("nodes"));
  }

  /** The first victim leads the ensemble, and the second follows. */
  @Test
  @Tag("slow")
  void aNodeThatIsBackAtOnceWithoutItsDiskMakesNoSecondCluster() throws Exception {
    TestNode a = node("a").start();
    node("b").start().command("join_cluster", a);
    node("c").start().command("join_cluster", a);
    JsonNode cluster = a.get("status").required("cluster_id");
    for (String disk : List.of("second disk", "third disk")) {
      assertTool("0 ", a, "rabbitmq-upgrade await_online_quorum_plus_one");
      a.kill();
      a.variables.put("RABBITMQ_MNESIA_DIR", root.resolve(disk).toString());
      assertEquals(cluster, a.start().get("status").required("cluster_id"));
    }
  }

  @Test
  @Tag("slow")
  void podsJoinTheirSeedAreDrainedAndRejoinWithoutTheirVolume() throws Exception {
    String backend = "cluster_formation.peer_discovery_backend = k8s";
    assertStartFails(node("unnumbered", backend), "not named like a pod");

    // The seed has the highest name, which would not found a cluster of static peers.
    String[] config = {
      backend,
      "cluster_formation.k8s.seed_node = c@127.0.0.1",
      "cluster_formation.target_cluster_size_hint = 3"
    };
    TestNode a = node("a", config).launch();
    Await.strictly("the first node to listen", a::isListening);
    TestNode c = node("c", config).start();
    a.awaitStart().publish("quorum", "kept");
    String probe = "rabbitmqctl eval rabbit_nodes:reached_target_cluster_size().";
    assertTool("0 false", c, probe);
    node("b", config).start();
    assertTool("0 true", c, probe);
    Await.strictly("three members", () -> a.cluster("running_nodes").equals("a b c"));
    assertEquals(Roster.FIRST_ID, a.get("status").path("ids").path(c.name).asInt());

    drainAndRevive(c, a);

    assertTool("0 ", c, "rabbitmq-upgrade drain");
    c.close();
    assertTool("0 true", a, probe);
    assertTool(
        "69 .*queue 'quorum' in vhost", a, "rabbitmq-queues check_if_node_is_quorum_critical");
    c.variables.put("RABBITMQ_MNESIA_DIR", root.resolve("new volume").toString());
    assertEquals("kept", c.start().peek("quorum"));
  }

  private static void drainAndRevive(TestNode node, TestNode other) throws Exception {
    assertTool("0 .*replicas of 1 quorum", node, "rabbitmq-queues grow " + other.name + " all");
    node.publish("classic", "kept");
    Connection client = node.connect();
    Channel channel = client.createChannel();
    for (int i = 0; i < 3; i++) {
      channel.queueDeclare("s" + i, true, false, false, Map.of("x-queue-type", "stream"));
    }
    String rebalance = "rabbitmq-queues rebalance stream --formatter csv";
    assertTool("0 [^\n]*(\n\"[^\n]*,\"1\"){3}", node, rebalance);
    assertTool("0 ", node, "rabbitmq-upgrade await_online_quorum_plus_one");
    String list = "rabbitmqctl -s list_queues name leader";
    assertTool(".*classic\t" + node.name, other, list);

    assertTool("0 ", node, "rabbitmq-upgrade drain");
    assertFalse(node.tool(list).contains(node.name));
    for (int i = 0; i < 3; i++) {
      assertTool(
          "0 .*\"replica\",\"" + node.name,
          node,
          "rabbitmq-queues stream_status --formatter csv s" + i);
    }
    Await.strictly("the client to be closed", () -> !client.isOpen());
    assertTrue(client.getCloseReason().toString().contains("maintenance mode"));
    assertThrows(ConnectException.class, node::connect);
    assertEquals("kept", other.peek("classic"));
    assertTool(
        ".*" + node.name + ", status: under maintenance", other, "rabbitmqctl cluster_status");
    assertEquals("this node is in maintenance mode", node.health().reasonNotReady());
    assertNull(other.health().reasonNotReady());
    assertTrue(other.health().canStop().get().losesQuorum());
    other.notLive = "a thread is stuck";
    for (String check : List.of("ping", "check_running", "check_virtual_hosts")) {
      assertTool("69 .*a thread is stuck", other, "rabbitmq-diagnostics " + check);
    }
    other.notLive = null;
    assertTool("69 .*Time is up", other, "rabbitmq-upgrade await_online_quorum_plus_one -t 2");
    assertTool(
        "69 .*queue 'classic'", other, "rabbitmq-queues check_if_node_is_mirror_sync_critical");
    for (String removal : List.of("shrink ", "delete_member quorum ")) {
      assertTool(
          "69 .*reset on it, or rabbitmqctl forget_cluster_node " + node.name,
          other,
          "rabbitmq-queues " + removal + node.name);
    }
    assertTool("0 ", other, "rabbitmq-queues add_member quorum " + node.name);
    assertTool("64 .*not a member of the cluster", other, "rabbitmq-queues add_member quorum x");

    assertTool("0 ", node, "rabbitmq-upgrade revive");
    assertTool("0 [^\n]*(\n\"[^\n]*,\"1\"){3}", node, rebalance);
    assertTool(".*classic\t" + node.name, node, list);
    assertTool("0 .*payload[^\n]*kept", node, "rabbitmq-queues peek quorum 1");
    assertTool("69 .*does not have a message", node, "rabbitmq-queues peek quorum 2");
    assertTool("0 ", other, "rabbitmq-upgrade await_online_synchronized_mirror");
    assertEquals("kept", node.peek("classic"));

    String mirroring = "rabbitmq-queues check_if_cluster_has_classic_queue_mirroring_policy";
    assertTool("0 ", node, mirroring);
    assertTool("0 ", node, "rabbitmqctl set_policy ha . {\"ha-mode\":\"all\"}");
    assertTool("69 ", node, mirroring);
  }

  /** Expects a tool's exit code and output to start with a match of a pattern. */
  private static void assertTool(String pattern, TestNode node, String line) {
    String result = node.tool(line);
    assertTrue(result.matches("(?s)" + pattern + ".*"), () -> line + ": " + result);
  }

  @Test
  void findsTheDataOfAnEarlierHostName() throws Exception {
    for (String name : List.of("rabbit@old/castellan", "hare@new/castellan", "rabbit@empty")) {
      Files.createDirectories(root.resolve(name));
    }
    try (NodeDirectory directory = new NodeDirectory(root.resolve("rabbit@new"))) {
      assertEquals(List.of("rabbit@old"), directory.namesakes("rabbit@new"));
    }
  }

  @Test
  @Tag("slow")
  void aJoinResumesAfterACrashAndALostPartnerCanBeForgottenOffline() throws Exception {
    TestNode a = node("a").start();
    TestNode b = node("b");
    a.publish("quorum", "kept");
    // The first crash comes before the node has stored anything, the second before it has a vote.
    a.command("admit", b);
    followWithoutVote(b, JsonMappers.DEFAULT.treeToValue(a.command("admit", b), Admission.class));
    assertEquals("a", a.cluster("nodes"));
    assertEquals("kept", b.start().peek("quorum"));
    assertEquals("a b", b.cluster("nodes"));

    b.close();
    a.close();
    String port = b.variables.put("RABBITMQ_DIST_PORT", "0");
    assertStartFails(b, "Set RABBITMQ_DIST_PORT=" + port);
    Await.strictly("the node to listen", a.launch()::isListening);
    assertEquals("a b", a.cluster("nodes"));
    a.command("stop_app");
    a.awaitStart().command("forget_cluster_node?offline=true&node=" + b.name);
    assertEquals("failed", a.refusal("force_recovery"));
    a.close();
    a.start();
    a.publish("quorum", "alone");
    assertEquals("[]", a.command("force_recovery?accept=true").toString());
    assertEquals("kept", a.peek("quorum"));
    assertEquals("a", a.cluster("nodes"));
  }

  private static void followWithoutVote(TestNode node, Admission admission) throws Exception {
    AmqpConfig config = node.config();
    Identity identity = new Identity(node.name, admission.cluster(), admission.id());
    HostPort address = new HostPort("127.0.0.1", config.clusterPort());
    Cookie cookie = Cookie.of(node.variables);
    NodeRegistry registry = NodeRegistry.of(node.variables);
    try (NodeDirectory directory = new NodeDirectory(config.dataDir());
        NettyTransport loops = NettyTransport.open("joiner", 1);
        var port =
            new ClusterPort(
                loops, config.clusterAddress(), node.name, cookie, ClusterTls.OFF, registry)) {
      directory.create(identity, metadata -> AmqpEnsemble.join(metadata, admission));
      port.accept();
      try (var ensemble =
          new AmqpEnsemble(directory.metadata(), identity, address, port::service, (l, e) -> {})) {
        assertTrue(ensemble.awaitQuorum(60_000));
      }
    }
  }

  @Test
  @Tag("slow")
  void besideKafkaOnlyAmqpStopsAndNoDataIsDiscarded() throws Exception {
    ZooCfg zoo =
        ZooCfg.of(
            Map.of(
                "dataDir",
                "" + root.resolve("zk"),
                "clientPort",
                "0",
                "clientPortAddress",
                "127.0.0.1"),
            Map.of());
    ZooKeeperService zooKeeper = resources.add(new ZooKeeperService(zoo, (lane, e) -> {}));
    zooKeeper.start();
    BrokerConfig broker =
        BrokerConfig.of(
            Map.of(
                "listeners", "PLAINTEXT://127.0.0.1:0",
                "log.dirs", "" + root.resolve("kafka"),
                "zookeeper.connect",
                    "127.0.0.1:" + Objects.requireNonNull(zooKeeper.server()).address().getPort()));
    ServerConfig servers = new ServerConfig(zoo, broker, null, List.of());
    BrokerService kafka =
        resources.add(new BrokerService(servers, zooKeeper::server, null, (l, e) -> {}, () -> {}));
    kafka.start();
    TestNode a = node("a");
    a.kafka = kafka;
    a.start().publish("classic", "kept");
    TestNode b = node("b").start();

    assertEquals("failed", b.refusal("join_cluster?node=" + a.name));
    assertTrue(b.isRunning());
    a.command("stop_app");
    assertTrue(Objects.requireNonNull(kafka.broker()).lifecycle().isConnected());
    assertEquals("has_data", a.refusal("join_cluster?node=" + b.name));
    assertEquals("has_data", a.refusal("reset?force=true"));
    String offline = "forget_cluster_node?offline=true&node=" + b.name;
    String reason = "" + assertThrows(IOException.class, () -> a.command(offline)).getMessage();
    assertTrue(reason.contains("that of its Kafka cluster"), reason);
    a.command("start_app");
    assertEquals("kept", a.peek("classic"));
    assertEquals("a", a.cluster("running_nodes"));
  }

  @Test
  @Tag("slow")
  void forgettingNodesOfflineMakesNoSecondCluster() throws Exception {
    TestNode a = node("a").start();
    List<TestNode> lost = List.of(node("b").start(), node("c").start());
    for (TestNode node : lost) {
      node.command("join_cluster", a);
    }
    for (TestNode node : nodes) {
      node.command("stop_app");
    }
    String offline = "forget_cluster_node?offline=true&node=";
    lost.get(0).close();
    String reason =
        "" + assertThrows(IOException.class, () -> a.command(offline + lost.get(0).name));
    assertTrue(reason.contains("second cluster: " + lost.get(1).name), reason);

    lost.get(1).close();
    for (TestNode node : lost) {
      a.command(offline + node.name);
    }
    a.command("start_app");
    try (var log = new LoggerCapture(AmqpEnsemble.class)) {
      lost.get(0).launch();
      Await.strictly(
          "the answer to the roll call",
          () -> log.lines().stream().anyMatch(line -> line.contains("has removed this node")));
    }
    lost.get(1).launch();
    assertFalse(lost.get(0).awaitStart().isRunning());
    assertEquals("forgotten", lost.get(0).refusal("start_app"));

    lost.get(0).command("reset?force=true");
    lost.get(0).command("join_cluster", a);
    lost.get(0).command("start_app");
    assertEquals("a b", a.cluster("running_nodes"));
  }

  private static void assertStartFails(TestNode node, String reason) {
    String message = "" + assertThrows(ExecutionException.class, node::start).getMessage();
    assertTrue(message.contains(reason), message);
    node.close();
  }
}
