package io.castellan.server.kafka.broker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.firststart.FirstStart;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.handler.config.StateRoomReport;
import io.castellan.server.kafka.kraft.KraftNode;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.lane.Clock;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import io.castellan.server.zkclient.EmbeddedApacheZooKeeper;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import io.castellan.testing.RealTimers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Three brokers, of which broker 1 leads the topic {@code led} and the groups, and follows {@code
 * followed}. It is the controller in ZooKeeper mode, and broker 2 in KRaft mode.
 */
@Tag("slow")
@RealTimers
class HandoverTest {
  enum Mode {
    ZOOKEEPER,
    KRAFT
  }

  private static final TopicPartition LED = new TopicPartition("led", 0);
  private static final Predicate<SimulatedFileOperation> METADATA =
      operation -> operation.path().toString().contains("/metadata/");
  private static final Predicate<SimulatedFileOperation> DATA_WRITES =
      SimulatedFileOperation.of(Kind.WRITE).and(METADATA.negate());

  private final Closer resources = new Closer();
  private final Map<Integer, KafkaBroker> brokers = new HashMap<>();
  private final Map<Integer, FaultyDisk> disks = new HashMap<>();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();

  @TempDir Path root;

  @AfterEach
  void stop() {
    disks.values().forEach(FaultyDisk::heal);
    brokers.values().forEach(KafkaBroker::markKilled);
    resources.close();
    assertEquals(List.of(), failures);
  }

  @ParameterizedTest
  @EnumSource
  void fullBrokerHandsOverStillDeletesAndReturns(Mode mode) throws Exception {
    Admin admin = start(mode);
    disk(1).failWhen(DATA_WRITES, FaultyDisk.NO_SPACE);

    assertEquals(1, write("followed"));
    assertEquals(1, write("led"));
    admin.alterConsumerGroupOffsets("g", Map.of(LED, new OffsetAndMetadata(1))).all().get();
    assertEquals(LocalFault.Kind.DISK_FULL, broker(1).faults().get(0).kind());
    assertThrows(ExecutionException.class, () -> electPreferred(admin));

    admin.deleteRecords(Map.of(LED, RecordsToDelete.beforeOffset(2))).all().get();
    admin.deleteTopics(List.of("followed")).all().get();
    for (String partition : List.of("led-0", "followed-0")) {
      Path segment = root.resolve("1/logs/" + partition + "/00000000000000000000.log");
      Await.strictly("the deletion of " + segment, () -> Files.notExists(segment));
    }
    assertReturns();
  }

  @ParameterizedTest
  @EnumSource
  void brokerWhoseOnlyDiskStallsLeavesAndReturns(Mode mode) throws Exception {
    start(mode);
    disk(1).hangWhen(DATA_WRITES);

    assertEquals(1, write("followed"));
    assertEquals(1, write("led"));
    Await.eventually(() -> assertEquals(Set.of(2, 3), broker(2).logCluster().liveBrokers()));
    assertReturns();
  }

  @Test
  void brokerThatCannotStoreMetadataSendsItsClientsAway() throws Exception {
    start(Mode.KRAFT);
    KafkaSender client = resources.add(broker(1).logCluster().client(1));
    assertTrue(client.send(StateRoomReport.ask(1)).get() > 0);
    disk(1).failWhen(SimulatedFileOperation.of(Kind.WRITE).and(METADATA), FaultyDisk.NO_SPACE);

    Await.strictly("another leader", () -> led().leader() == 2);
    Await.strictly(
        "a refusal",
        () -> client.send(StateRoomReport.ask(1)).handle((room, failure) -> failure != null).get());
    assertEquals(1, write("led"));
    assertReturns();
  }

  @Test
  void metadataLogGoesOnWhenItsDiskFills() throws Exception {
    Admin admin = start(Mode.KRAFT);
    // The simulated disk does not report its free space, which is what holds the partitions back.
    disk(2).failWhen(DATA_WRITES, FaultyDisk.NO_SPACE);
    disk(2).setFreeSpace(0);
    Await.strictly(
        "the reserve's use",
        () -> disk(2).count(SimulatedFileOperation.of(Kind.TRUNCATE, "reserve.tmp")) > 0);

    admin.deleteTopics(List.of("led")).all().get();
    Await.strictly("the deletion", () -> Files.notExists(root.resolve("2/logs/led-0")));
  }

  @Test
  void brokerIsNeededAsSoonAsTheOtherDisksAreFull() throws Exception {
    start(Mode.KRAFT);
    Await.strictly("a yes", () -> broker(1).health().canStop().get().isSafe());
    disk(2).failWhen(DATA_WRITES, FaultyDisk.NO_SPACE);
    disk(3).failWhen(DATA_WRITES, FaultyDisk.NO_SPACE);
    var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap(), "acks", "1"),
            new ByteArraySerializer(),
            new ByteArraySerializer());
    resources.add(producer).send(new ProducerRecord<>("led", new byte[1])).get();
    Await.strictly(
        "the faults", () -> !broker(2).faults().isEmpty() && !broker(3).faults().isEmpty());

    assertEquals("needed", broker(1).health().canStop().get().code());
  }

  private void assertReturns() throws Exception {
    Await.strictly("broker 1 outside the ISR", () -> !led().isr().contains(1));
    disk(1).heal();
    Await.strictly("broker 1 in the ISR", () -> led().isr().contains(1));
    assertEquals(List.of(), broker(1).faults());
    // A new client, because the controller may have moved.
    electPreferred(resources.add(Admin.create(Map.of("bootstrap.servers", bootstrap()))));
    Await.strictly("broker 1 as the leader", () -> led().leader() == 1);
    assertEquals(2, write("led"));
  }

  private static void electPreferred(Admin admin) throws Exception {
    admin.electLeaders(ElectionType.PREFERRED, Set.of(LED)).all().get();
  }

  private PartitionImage led() {
    return requireNonNull(broker(2).lifecycle().metadataCache().image().partition("led", 0));
  }

  private long write(String topic) throws Exception {
    var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap(), "enable.idempotence", "false"),
            new ByteArraySerializer(),
            new ByteArraySerializer());
    try {
      return producer
          .send(new ProducerRecord<>(topic, new byte[1]))
          .get(60, TimeUnit.SECONDS)
          .offset();
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  private String bootstrap() {
    return "127.0.0.1:" + broker(2).address(0).getPort();
  }

  private KafkaBroker broker(int id) {
    return requireNonNull(brokers.get(id));
  }

  private FaultyDisk disk(int id) {
    return requireNonNull(disks.get(id));
  }

  private Admin start(Mode mode) throws Exception {
    if (mode == Mode.KRAFT) {
      startKraft();
    } else {
      startWithZooKeeper();
    }
    EveryBroker all =
        EveryBroker.of(
            brokers.values().stream().map(broker -> broker.address(0).getPort()).toList());
    all.awaitBrokers(3);
    Admin admin = resources.add(Admin.create(Map.of("bootstrap.servers", bootstrap())));
    List<NewTopic> topics =
        List.of(
            new NewTopic("led", Map.of(0, List.of(1, 2, 3))),
            new NewTopic(TopicNames.CONSUMER_OFFSETS, Map.of(0, List.of(1, 3, 2))),
            new NewTopic("followed", Map.of(0, List.of(2, 1, 3))));
    admin.createTopics(topics).all().get();
    topics.forEach(topic -> all.awaitInSync(topic.name()));
    write("led");
    write("followed");
    return admin;
  }

  private void startWithZooKeeper() throws Exception {
    var zooKeeper =
        resources.add(new EmbeddedApacheZooKeeper(Files.createDirectory(root.resolve("zk"))));
    for (int id : List.of(1, 2, 3)) {
      Map<String, String> config = config(id);
      config.put("broker.id", Integer.toString(id));
      config.put("zookeeper.connect", "127.0.0.1:" + zooKeeper.address().getPort());
      startBroker(
          id,
          BrokerConfig.of(config),
          ZkBrokerLifecycle.connector(
              transport -> ZkClientConnectionConfig.tcp(transport, List.of(zooKeeper.address()))));
    }
  }

  private void startKraft() throws Exception {
    String controller = "127.0.0.1:" + FreePorts.free();
    for (int id : List.of(2, 1, 3)) {
      Map<String, String> config = config(id);
      config.put("node.id", Integer.toString(id));
      config.put("process.roles", id == 2 ? "broker,controller" : "broker");
      config.merge("listeners", id == 2 ? ",CONTROLLER://" + controller : "", String::concat);
      config.put("controller.listener.names", "CONTROLLER");
      config.put("controller.quorum.voters", "2@" + controller);
      config.put("metadata.log.dir", root.resolve(id + "/metadata").toString());
      startBroker(
          id,
          requireNonNull(new FirstStart(KraftConfig.of(config)).prepare().raft()),
          KraftNode.connector((lane, failure) -> failures.add(failure)));
    }
  }

  /** No leader drops a follower for its lag, so only a handover lets a write succeed. */
  private Map<String, String> config(int id) {
    return new HashMap<>(
        Map.of(
            "listeners",
            "PLAINTEXT://127.0.0.1:" + FreePorts.free(),
            "log.dirs",
            root.resolve(id + "/logs").toString(),
            "min.insync.replicas",
            "2",
            "offsets.topic.num.partitions",
            "1",
            "auto.leader.rebalance.enable",
            "false",
            "replica.lag.time.max.ms",
            "600000",
            "castellan.log.dir.stall.timeout.ms",
            id == 1 ? "1000" : "600000"));
  }

  private void startBroker(int id, BrokerConfig config, BrokerLifecycle.Connector connector)
      throws Exception {
    Path home = Files.createDirectories(root.resolve(Integer.toString(id)));
    disks.put(id, FaultyDisk.over(home));
    brokers.put(
        id,
        resources.add(
            KafkaBroker.start(
                disk(id).redirect(config),
                connector,
                Clock.SYSTEM,
                (lane, failure) -> failures.add(failure),
                () -> failures.add(new AssertionError("all log directories are offline")))));
  }
}
