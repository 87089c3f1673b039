package io.castellan.server;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.tool.commandtree.CommandRun;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class HealthCommandTest {
  private final Path directory;
  private String target = "";

  HealthCommandTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @Test
  void kraftClusterLosesOneNodeAfterAnother() throws Exception {
    try (var cluster = new KraftTestCluster(directory, 1, 2, 3)) {
      Map<String, String> config =
          Map.of(KraftConfig.QUORUM_TYPE, "raft", "min.insync.replicas", "2");
      cluster.define(1, KraftTestCluster.COMBINED, config);
      cluster.define(2, KraftTestCluster.COMBINED, config);
      cluster.define(3, "controller", config);
      int port =
          Integer.parseInt(
              requireNonNull(cluster.define(4, "broker", config).get("listeners"))
                  .replaceFirst(".*:", ""));
      cluster.start(1, 2, 3, 4);
      cluster.everyBroker().awaitBrokers(3);
      target = "--bootstrap-server " + cluster.bootstrapServers();
      try (Admin admin = cluster.admin()) {
        admin
            .createTopics(
                List.of(
                    new NewTopic("t", Map.of(0, List.of(1, 2, 4))),
                    new NewTopic("single", Map.of(0, List.of(4)))))
            .all()
            .get();
      }
      Await.eventually(
          () -> expect(3, "no redundancy: single-0 would have 0 of 1", "--can-stop 4 --wait"));
      expect(0, "\"status\":\"HEALTHY\"", "--wait --json");
      expect(3, "WARNING: The cluster has 3 of 4 brokers", "--expect-brokers 4");
      expect(0, "can stop", "--can-stop 2 --wait 60");
      expect(1, "no node 9. Its nodes are 1, 2, 3, 4", "--can-stop 9");

      cluster.kill(4);
      try (var frozen = new ServerSocket()) {
        frozen.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        expect(1, "cannot stop now", "--can-stop 2");
      }
      Await.eventually(() -> expect(4, "CRITICAL: Broker 4 is down", ""));
      expect(1, "t-0 would have 1 of 3 replicas in sync", "--can-stop 2 --wait 1s");
      expect(0, "can stop", "--can-stop 3 --wait 60");
      cluster.start(4);
      expect(0, "HEALTHY", "--wait 60");

      cluster.kill(3);
      assertFalse(run("").exitCode() == 0, "although the leader has only just heard from it");
      Await.eventually(() -> expect(1, "the quorum would be lost, with 1 of 3", "--can-stop 2"));

      // The only broker that is left does not answer DescribeQuorum.
      cluster.kill(4);
      cluster.kill(2);
      Await.eventually(() -> expect(4, "The metadata quorum has no leader (critical", ""));
    }
  }

  @Test
  void kraftLeaderIsNeededWhileItsFollowersCannotReachEachOther() throws Exception {
    try (var cluster = new KraftTestCluster(directory, 1, 2, 3)) {
      Map<String, String> raft = Map.of(KraftConfig.QUORUM_TYPE, "raft");
      List<Map<String, String>> voters =
          Stream.of(1, 2, 3).map(id -> cluster.define(id, "controller", raft)).toList();
      cluster.define(4, "broker", raft);
      cluster.start(1, 2, 3, 4);
      target = "--bootstrap-server " + cluster.bootstrapServers();
      expect(0, "HEALTHY", "--wait 60");
      int leader;
      try (Admin admin = cluster.admin()) {
        leader = admin.describeMetadataQuorum().quorumInfo().get().leaderId();
      }
      String caveat = cluster.node(leader).health().canStop().get().caveat();
      assertTrue(caveat.startsWith("Not checked: whether the brokers reach"), caveat);
      int from = leader % 3 + 1;
      int to = from % 3 + 1;

      cluster.stop(from);
      voters
          .get(from - 1)
          .computeIfPresent(
              "controller.quorum.voters",
              (key, all) -> all.replace(":" + cluster.controllerPort(to), ":" + FreePorts.free()));
      cluster.start(from);

      String needed =
          "cannot stop now: the quorum would be lost, because voter %d cannot connect to voter %d"
              .formatted(from, to);
      Await.eventually(() -> expect(1, needed, "--can-stop " + leader));
      assertEquals(needed, cluster.node(leader).health().canStop().get().text());
      expect(0, "can stop", "--wait 60 --can-stop " + to);
      expect(3, "WARNING: Controller " + from + " cannot connect to controller " + to, "");
    }
  }

  @Test
  void ensembleNeedsAMajorityWithoutTheServer() throws Exception {
    List<Integer> ports = List.of(FreePorts.free(), FreePorts.free(), FreePorts.free());
    Map<String, String> config =
        new HashMap<>(Map.of("initLimit", "10", "syncLimit", "5", "preAllocSize", "64"));
    config.put("4lw.commands.whitelist", "srvr");
    for (int id = 1; id <= 3; id++) {
      config.put(
          "server." + id,
          "127.0.0.1:%d:%d;127.0.0.1:%d"
              .formatted(FreePorts.free(), FreePorts.free(), ports.get(id - 1)));
    }
    try (var servers = new Closer()) {
      target = "--zookeeper 127.0.0.1:" + ports.get(0);
      for (int id = 1; id <= 3; id++) {
        if (id == 3) {
          Await.eventually(() -> expect(3, "ZooKeeper server 3 is down", ""));
          expect(1, "the quorum would be lost", "--can-stop zookeeper:2");
          expect(0, "can stop", "--can-stop zookeeper:3");
        }
        Path data = Files.createDirectory(directory.resolve("zk" + id));
        Files.writeString(data.resolve("myid"), id + "\n");
        config.put("dataDir", data.toString());
        servers.add(Node.start(ZooCfg.of(config, Map.of()), null));
      }
      expect(0, "all 3 servers are serving", "--wait 60");
      expect(0, "if link is in its 4lw.commands.whitelist", "");
      expect(0, "can stop", "--can-stop zookeeper:2");
      expect(0, "link is not in their 4lw.commands.whitelist", "--can-stop zookeeper:2 --json");
      expect(1, "no server 7", "--can-stop zookeeper:7");
    }
  }

  @Test
  void zooKeeperAndQueuesBesideABrokerAreNotTakenOnTrust() throws Exception {
    try (var node = WebConsoleTestNode.withAmqp(directory)) {
      target = "--bootstrap-server " + node.bootstrapServers();
      expect(0, "HEALTHY", "--wait 60");
      expect(0, "The brokers also hold AMQP's queues", "");
      expect(0, "\"running\":true", "--json --wait 60 --amqp " + node.managementUrl());
      expect(1, "Not checked: AMQP", "--amqp http://127.0.0.1:" + FreePorts.free());
      expect(1, "is unreachable", "--zookeeper 127.0.0.1:" + FreePorts.free());
      expect(
          1,
          "does not show this cluster's id",
          "--zookeeper " + node.zooKeeperConnect() + "/other");
      expect(1, "whether AMQP's queues need it", "--can-stop broker:1");
      expect(3, "no redundancy", "--can-stop broker:1 --amqp " + node.managementUrl());
      expect(3, "no redundancy: the quorum", "--can-stop 1 --skip amqp");
      expect(1, "ZooKeeper is skipped", "--can-stop 1 --skip amqp,zookeeper");
      expect(0, "can stop", "--can-stop broker:1 --skip amqp");
    }
  }

  @Test
  void brokerThatAcceptsTheConnectionButIsLateIsOnlyAWarning() throws Exception {
    try (var cluster = new KraftTestCluster(directory, 1);
        var late = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      cluster
          .define(1, KraftTestCluster.COMBINED, Map.of(KraftConfig.QUORUM_TYPE, "raft"))
          .put("advertised.listeners", "PLAINTEXT://127.0.0.1:" + late.getLocalPort());
      cluster.start(1);
      target = "--bootstrap-server " + cluster.bootstrapServers();

      expect(3, "WARNING: Broker 1 is slow to respond", "");
    }
  }

  @Test
  void namingZooKeeperDoesNotDropKafkaSilently() throws Exception {
    target = "--zookeeper 127.0.0.1:" + FreePorts.free();
    expect(1, "Kafka was not checked", "");
    expect(2, "Name the brokers too", "--can-stop 1");
    Path login = Files.writeString(directory.resolve("login"), "security.protocol=PLAINTEXT");
    // The invalid duration ends the command before it connects to the default port.
    expect(2, "using localhost:9092", "--timeout never --command-config " + login);
  }

  @Test
  void silentClusterIsUnknownAndBadArgumentsAreNamed() throws Exception {
    try (var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      target = "--bootstrap-server 127.0.0.1:" + silent.getLocalPort();
      expect(1, "UNKNOWN: The cluster did not answer", "--timeout 200ms");
      expect(1, "\"answer\":\"NOT_NOW\"", "--timeout 200ms --can-stop 1 --json");
      expect(2, "--wait takes a duration", "--wait soon");
      expect(2, "--can-stop takes", "--can-stop 9999999999");
      expect(2, "Put amqp.user", "--amqp http://a:b@127.0.0.1:" + silent.getLocalPort());
    }
    target = "--bootstrap-server 127.0.0.1:" + FreePorts.free();
    expect(1, "UNKNOWN: The cluster could not be checked", "--ignore kafka_unreachable");
  }

  private void expect(int exitCode, String text, String options) throws InterruptedException {
    CommandRun run = run(options);
    assertEquals(exitCode, run.exitCode(), run::toString);
    assertTrue((exitCode == 2 ? run.err() : run.out()).contains(text), run::toString);
  }

  private CommandRun run(String options) throws InterruptedException {
    // The machine's disk may be nearly full.
    String ignored = options.contains("--can-stop") ? " " : " --ignore log_dir_filling ";
    return CommandRun.of(("health " + target + ignored + options).strip().split(" ", -1));
  }
}
