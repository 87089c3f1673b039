package io.castellan.compat.deployment;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Three nodes in network namespaces, each with a firewall of its own, and a topic of which each
 * leads a partition. The client is kcat on their bridge, whose packets pass every firewall.
 */
final class FirewalledCluster implements AutoCloseable {
  static final List<Integer> NODES = List.of(1, 2, 3);

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int SESSION_MS = 600_000;

  record Partition(int leader, int isrSize) {}

  private final Path directory;
  private final SimulatedContainerNetwork network;
  private final Map<Integer, String> namespaces = new TreeMap<>();
  private final Map<Integer, TestServer> running = new TreeMap<>();
  private final List<String> written = new ArrayList<>();
  private boolean isKraft;

  /** Creates the network, or skips the test where that is not possible. */
  FirewalledCluster(Path directory) throws IOException {
    assumeTrue(
        ExternalCommand.of("unshare", "-nm", "ip", "link", "add", "type", "veth").succeeds(),
        "Namespaces need root");
    ThirdParty.require(ExternalCommand.of("kcat", "-V").succeeds(), "kcat is not installed");
    ThirdParty.require(ExternalCommand.of("nft", "-v").succeeds(), "nftables is not installed");
    this.directory = directory;
    network = new SimulatedContainerNetwork(directory);
    for (int id : NODES) {
      namespaces.put(id, network.attach(List.of("node" + id)));
      Files.createDirectories(home(id).resolve("zookeeper"));
    }
  }

  void startWithZooKeeper() throws IOException {
    List<String> zooCfg =
        new ArrayList<>(
            List.of(
                "tickTime=2000",
                "initLimit=10",
                "syncLimit=10",
                "maxSessionTimeout=" + SESSION_MS,
                "dataDir=zookeeper",
                "clientPort=2181",
                "admin.enableServer=false"));
    NODES.forEach(id -> zooCfg.add("server." + id + "=" + address(id) + ":2888:3888"));
    for (int id : NODES) {
      Files.writeString(home(id).resolve("zookeeper/myid"), id + "\n");
      ApacheServerLauncher.write(home(id).resolve("zoo.cfg"), zooCfg);
      launch(
          id,
          List.of(
              "broker.id=" + id,
              "listeners=PLAINTEXT://" + address(id) + ":9092",
              "zookeeper.connect=" + addresses(NODES, "", 2181),
              "zookeeper.session.timeout.ms=" + SESSION_MS),
          "--zoo-cfg",
          "zoo.cfg");
    }
    createTopic();
  }

  void startWithKraft() {
    isKraft = true;
    for (int id : NODES) {
      launch(
          id,
          List.of(
              "process.roles=broker,controller",
              "node.id=" + id,
              "listeners=PLAINTEXT://%1$s:9092,CONTROLLER://%1$s:9093".formatted(address(id)),
              "controller.listener.names=CONTROLLER",
              "controller.quorum.voters=" + addresses(NODES, "%d@", 9093),
              "controller.quorum.fetch.timeout.ms=" + SESSION_MS,
              "broker.heartbeat.interval.ms=" + SESSION_MS / 4,
              "broker.session.timeout.ms=" + SESSION_MS));
    }
    createTopic();
  }

  private void launch(int id, List<String> own, String... options) {
    List<String> lines = new ArrayList<>(KafkaCluster.LIGHTWEIGHT_CONFIG);
    lines.addAll(own);
    lines.addAll(
        List.of(
            "log.dirs=kafka",
            "auto.create.topics.enable=true",
            "num.partitions=3",
            "default.replication.factor=3",
            "min.insync.replicas=2",
            "auto.leader.rebalance.enable=false",
            "replica.lag.time.max.ms=4000"));
    ApacheServerLauncher.write(home(id).resolve("server.properties"), lines);
    List<String> arguments = new ArrayList<>(List.of(options));
    arguments.addAll(List.of("--server-properties", "server.properties"));
    running.put(id, CastellanLauncher.runUnder(in(id).words(), home(id), () -> true, arguments));
  }

  private void createTopic() {
    NODES.forEach(id -> awaitLog(id, "broker started id="));
    Await.until("three brokers", () -> metadata(NODES).get("brokers").size() == NODES.size());
    writeToEveryPartition();
    awaitFullIsrs();
  }

  /** Adds a rule of nftables for the packets from or to the other nodes. */
  void filter(int id, String hook, String rule) {
    String peers =
        NODES.stream().filter(n -> n != id).map(this::address).collect(Collectors.joining(", "));
    in(id)
        .with("nft", "-f", "-")
        .withInput(
            "table ip fault { chain %1$s { type filter hook %1$s priority 0; ip %2$s { %3$s } %4$s; }; }\n"
                .formatted(hook, hook.equals("input") ? "saddr" : "daddr", peers, rule))
        .output();
  }

  /** Resets the connections of several nodes at once, as far as they match a filter of ss. */
  void reset(List<Integer> ids, String filter) {
    String script =
        ids.stream()
            .map(id -> String.join(" ", in(id).words()) + " ss -HKtn state established $0 &")
            .collect(Collectors.joining(" ", "", " wait"));
    ExternalCommand.of("sh", "-c", script, filter).output();
  }

  /** Removes all rules, and waits until every replica is in sync. */
  void heal() {
    NODES.forEach(id -> in(id).with("nft", "flush", "ruleset").output());
    writeToEveryPartition();
    awaitFullIsrs();
  }

  void kill(int id) {
    requireNonNull(running.remove(id)).kill();
  }

  private void awaitFullIsrs() {
    for (int id : NODES) {
      Await.until(
          "full ISRs on node " + id,
          () -> partitions(List.of(id)).stream().allMatch(p -> p.isrSize() == NODES.size()));
    }
  }

  /** Waits until each partition has acknowledged a new record with {@code acks=all}. */
  void writeToEveryPartition() {
    for (int partition = 0; partition < NODES.size(); partition++) {
      String value = "record " + written.size();
      ExternalCommand produce =
          kcat(running.keySet().stream().toList())
              .with("message.timeout.ms=3000", "acks=all")
              .command()
              .with("-P", "-t", "events", "-p", Integer.toString(partition))
              .withInput(value + "\n");
      Await.until("a write to partition " + partition, produce::succeeds);
      written.add(value);
    }
  }

  void assertNothingIsLost() {
    assertEquals(written.stream().sorted().toList(), kcat(List.copyOf(running.keySet())).consume());
  }

  List<Partition> partitions() throws IOException {
    return partitions(List.of(controller()));
  }

  private List<Partition> partitions(List<Integer> via) throws IOException {
    Map<Integer, Partition> all = new TreeMap<>();
    for (JsonNode partition : metadata(via).at("/topics/0/partitions")) {
      all.put(
          partition.get("partition").asInt(),
          new Partition(partition.get("leader").asInt(), partition.get("isrs").size()));
    }
    if (all.size() != NODES.size()) {
      throw new IOException("The topic is incomplete: " + all);
    }
    return List.copyOf(all.values());
  }

  int controller() throws IOException {
    return (isKraft ? quorumState(1).get("leaderId") : metadata(NODES).get("controllerid")).asInt();
  }

  int quorumEpoch(int id) throws IOException {
    return quorumState(id).get("leaderEpoch").asInt();
  }

  private JsonNode quorumState(int id) throws IOException {
    return JSON.readTree(home(id).resolve("kafka/__cluster_metadata-0/quorum-state").toFile());
  }

  private JsonNode metadata(List<Integer> via) throws IOException {
    return JSON.readTree(kcat(via).metadata().with("-J").run().out());
  }

  String log(int id) {
    return requireNonNull(running.get(id)).output();
  }

  void awaitLog(int id, String text) {
    Await.strictly("node " + id + " to log: " + text, () -> log(id).contains(text));
  }

  private Kcat kcat(List<Integer> via) {
    return Kcat.of(network, addresses(via, "", 9092));
  }

  private String addresses(List<Integer> ids, String prefix, int port) {
    return ids.stream()
        .map(id -> prefix.formatted(id) + address(id) + ":" + port)
        .collect(Collectors.joining(","));
  }

  private String address(int id) {
    return network.address("node" + id);
  }

  private ExternalCommand in(int id) {
    return ExternalCommand.of("ip", "netns", "exec", requireNonNull(namespaces.get(id)));
  }

  private Path home(int id) {
    return directory.resolve("node" + id);
  }

  @Override
  public void close() {
    try (network) {
      running.values().forEach(TestServer::kill);
      running.values().forEach(TestServer::checkLog);
    }
  }
}
