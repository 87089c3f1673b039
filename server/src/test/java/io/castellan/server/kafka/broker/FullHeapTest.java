package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.zk.controller.BrokerMembershipTestBase.NoOpSessionListener;
import io.castellan.server.kafka.zk.store.BrokerZnodeAclPolicy;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.testing.Await;
import io.castellan.zk.protocol.KeeperError;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupMaxSizeReachedException;
import org.apache.kafka.common.errors.InvalidCommitOffsetSizeException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What Apache Kafka's clients see when the broker's heap or ZooKeeper has no more room. */
@SuppressWarnings("try")
@Tag("slow")
@NeedsZooKeeper
class FullHeapTest {
  private static final StateBudget BUDGET = StateBudget.PROCESS;
  private static final TopicPartition T0 = new TopicPartition("t", 0);
  private static final List<StateKind> KAFKA_KINDS =
      List.of(
          StateKind.GROUPS,
          StateKind.MEMBERS,
          StateKind.TRANSACTIONAL_IDS,
          StateKind.PRODUCER_IDS,
          StateKind.TOPICS,
          StateKind.ACLS);

  private static SingleBrokerTestCluster cluster;
  private static Admin admin;
  private static ZooKeeper zk;
  private static List<Long> usedBefore;

  private final List<Account> ballast = new ArrayList<>();

  @BeforeAll
  static void start(@TempDir Path root) throws Exception {
    usedBefore = used();
    cluster =
        new SingleBrokerTestCluster(
            root,
            Map.of(
                "transaction.state.log.num.partitions",
                "1",
                "transaction.state.log.replication.factor",
                "1",
                "transaction.state.log.min.isr",
                "1",
                "share.coordinator.state.topic.num.partitions",
                "1",
                "share.coordinator.state.topic.replication.factor",
                "1",
                "share.coordinator.state.topic.min.isr",
                "1",
                "authorizer.class.name",
                "kafka.security.authorizer.AclAuthorizer",
                "super.users",
                "User:ANONYMOUS"));
    admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()));
    zk = new ZooKeeper(cluster.zooKeeperConnect(), 30_000, event -> {});
    create("t").get();
  }

  @AfterEach
  void freeHeap() {
    ballast.forEach(Account::close);
  }

  @AfterAll
  static void stoppedBrokerReturnsItsBytes() throws Exception {
    admin.close();
    zk.close();
    cluster.close();
    assertEquals(usedBefore, used());
  }

  @Test
  void refusesNewTopicsButCreatesInternalOnes() throws Exception {
    create("spare").get();
    fill(StateKind.TOPICS, 1);

    assertRefused(create("refused"));
    assertRefused(admin.createPartitions(Map.of("t", NewPartitions.increaseTo(2))).all());
    assertEquals(null, zk.exists("/config/topics/refused", false));
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.bootstrap(), "max.block.ms", 200),
            new StringSerializer(),
            new StringSerializer())) {
      long refusals = BUDGET.refusals(StateKind.TOPICS);
      Await.strictly(() -> {
        assertThrows(KafkaException.class, () -> producer.partitionsFor("automatic"));
        return BUDGET.refusals(StateKind.TOPICS) > refusals;
      });
    }
    assertEquals(null, zk.exists("/brokers/topics/automatic", false));
    try (KafkaProducer<String, String> producer = producer("internal")) {
      producer.initTransactions();
    }
    long before = BUDGET.used(StateKind.TOPICS);
    admin.deleteTopics(List.of("spare")).all().get();
    assertTrue(BUDGET.used(StateKind.TOPICS) < before);

    freeHeap();
    create("refused").get();
  }

  @Test
  void refusesNewGroupsOfEveryTypeAndServesOldOnes() throws Exception {
    commit("old", 1).get();
    fill(StateKind.GROUPS, 0.96);

    assertInstanceOf(InvalidCommitOffsetSizeException.class, failure(commit("new", 1)));
    commit("old", 2).get();
    for (String protocol : List.of("classic", "consumer")) {
      try (KafkaConsumer<String, String> consumer = consumer("new", protocol)) {
        assertThrows(
            GroupMaxSizeReachedException.class, () -> consumer.poll(Duration.ofSeconds(60)));
      }
      try (KafkaConsumer<String, String> consumer = consumer("old", protocol)) {
        Await.strictly(() ->
            consumer.poll(Duration.ofMillis(50)).isEmpty() && !consumer.assignment().isEmpty());
      }
    }
    assertEquals(refusedJoins(), modernJoins("flood"));
    assertFalse(
        admin.listGroups().all().get().stream()
            .anyMatch(
                group -> group.groupId().equals("new") || group.groupId().startsWith("flood")));
  }

  @Test
  void refusesNewMembersOfEveryType() throws Exception {
    commit("loaded", 1).get();
    Await.strictly(() -> modernJoins("joined").stream().allMatch(error -> error == ErrorCode.NONE));
    fill(StateKind.MEMBERS, 1);

    assertEquals(refusedJoins(), modernJoins("members"));
    assertEquals(List.of(ErrorCode.NONE, ErrorCode.NONE, ErrorCode.NONE), modernJoins("joined"));
  }

  @Test
  void refusesNewTransactionalIdsAndServesOldOnes() throws Exception {
    create("txn").get();
    try (KafkaProducer<String, String> first = producer("old")) {
      first.initTransactions();
    }
    fill(StateKind.TRANSACTIONAL_IDS, 0.96);

    try (KafkaProducer<String, String> producer = producer("new")) {
      assertThrows(KafkaException.class, producer::initTransactions);
    }
    try (KafkaProducer<String, String> restarted = producer("old")) {
      restarted.initTransactions();
      restarted.beginTransaction();
      restarted.send(new ProducerRecord<>("txn", "v")).get();
      restarted.commitTransaction();
    }
  }

  @Test
  void refusesNewProducerIdsAndServesOldOnes() throws Exception {
    create("ids").get();
    Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrap());
    try (KafkaProducer<String, String> old =
            new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        KafkaProducer<String, String> late =
            new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      old.send(new ProducerRecord<>("ids", "v")).get();
      fill(StateKind.PRODUCER_IDS, 1);

      assertRefused(late.send(new ProducerRecord<>("ids", "v")));
      assertEquals(1, old.send(new ProducerRecord<>("ids", "v")).get().offset());
    }
  }

  @Test
  void refusesNewAclsConfigsAndUsersButDeletesThem() throws Exception {
    long empty = BUDGET.used(StateKind.ACLS);
    admin.createAcls(List.of(acl("a"))).all().get();
    assertTrue(BUDGET.used(StateKind.ACLS) > empty);
    fill(StateKind.ACLS, 1);

    assertRefused(admin.createAcls(List.of(acl("b"))).all());
    assertRefused(setRetention("t"));
    assertRefused(setQuota());
    assertRefused(
        admin
            .alterUserScramCredentials(
                List.of(
                    new UserScramCredentialUpsertion(
                        "user",
                        new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096),
                        "secret")))
            .all());
    assertEquals(1, admin.deleteAcls(List.of(acl("a").toFilter())).all().get().size());
  }

  @Test
  void zooKeeperWithoutHeapRefusesChangesAtOnce() throws Exception {
    create("doomed").get();
    fill(StateKind.ZNODES, 1);

    assertRefused(create("no-znodes"));
    assertRefused(admin.createAcls(List.of(acl("no-znodes"))).all());
    assertRefused(setQuota());
    admin.deleteTopics(List.of("doomed")).all().get();
  }

  @Test
  void changeThatZooKeeperCannotAnnounceIsUndone() throws Exception {
    create("config").get();
    byte[] before = zk.getData("/config/topics/config", false, null);
    try (var _ = quota("/config/changes", 1)) {
      assertRefused(setRetention("config"));
    }
    try (var _ = quota("/kafka-acl-changes", 1)) {
      assertRefused(admin.createAcls(List.of(acl("undone"))).all());
    }

    assertEquals(
        ByteBuffer.wrap(before), ByteBuffer.wrap(zk.getData("/config/topics/config", false, null)));
    assertEquals(null, zk.exists("/kafka-acl/Topic/undone", false));
  }

  @Test
  void topicWithoutRoomForItsPartitionStatesCanBeDeletedOrCompleted() throws Exception {
    int znodes = zk.getAllChildrenNumber("/brokers/topics") + 1;
    try (var _ = quota("/brokers/topics", znodes + 2)) {
      for (String topic : List.of("deleted", "completed")) {
        // CreateTopics would wait for the leaders.
        zk.create(
            "/brokers/topics/" + topic,
            "{\"version\":1,\"partitions\":{\"0\":[0]}}".getBytes(StandardCharsets.UTF_8),
            ZooDefs.Ids.OPEN_ACL_UNSAFE,
            CreateMode.PERSISTENT);
      }
      assertRefused(create("third"));
      assertEquals(null, zk.exists("/config/topics/third", false));
      Await.strictly(() -> admin.listTopics().names().get().contains("deleted"));
      admin.deleteTopics(List.of("deleted")).all().get();
      Await.strictly(() -> zk.exists("/brokers/topics/deleted", false) == null);
    }
    Await.strictly(() -> zk.exists("/brokers/topics/completed/partitions/0/state", false) != null);
  }

  /** Without the retry, a controller would take the topic or broker that it reads for missing. */
  @Test
  void readWhoseWatchHasNoRoomWaitsForIt() throws Exception {
    int port = Integer.parseInt(cluster.zooKeeperConnect().split(":", -1)[1]);
    ExecutorService lane = Executors.newSingleThreadExecutor();
    try (NettyTransport transport = NettyTransport.open("test-watch", 1);
        ZkClient client =
            ZkClient.start(
                ZkClientConnectionConfig.tcp(
                    transport,
                    List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))),
                new ZkClientSettings("", 30_000),
                lane,
                new NoOpSessionListener())) {
      fill(StateKind.WATCHES, 1);
      long refusals = BUDGET.refusals(StateKind.WATCHES);
      // A path this long exceeds the allowance for a connection's first watches.
      String path = "/" + "x".repeat(20_000);
      CompletableFuture<KeeperError> result = new CompletableFuture<>();
      RetryingZkClient znodes = new RetryingZkClient(client, new BrokerZnodeAclPolicy(false));
      lane.execute(() -> znodes.exists(path, true, read -> result.complete(read.error())));
      Await.strictly(() -> BUDGET.refusals(StateKind.WATCHES) > refusals);
      freeHeap();
      assertEquals(KeeperError.NO_NODE, result.get());
    } finally {
      lane.shutdown();
    }
  }

  @Test
  void startNamesTheHeapForTooManyPartitions() throws Exception {
    StateBudget budget = new StateBudget(30 << 20);
    PartitionHeapCheck.check(Map.of("over-the-budget", 8_000), budget, 96 << 20);

    IOException refusal =
        assertThrows(
            IOException.class,
            () -> PartitionHeapCheck.check(Map.of("t", 100_000), budget, 96 << 20));
    assertTrue(
        String.valueOf(refusal.getMessage()).matches(".*100000 partitions.*-Xmx\\d{4}m"),
        refusal.getMessage());
  }

  /** Sets a hard quota on the number of znodes below a path, until the result is closed. */
  private static AutoCloseable quota(String path, int count) throws Exception {
    String parent = "/zookeeper/quota";
    for (String name : path.substring(1).split("/", -1)) {
      parent += "/" + name;
      if (zk.exists(parent, false) == null) {
        zk.create(parent, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
    }
    String limits = parent + "/zookeeper_limits";
    String stats = parent + "/zookeeper_stats";
    zk.create(
        limits,
        ("count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=" + count)
            .getBytes(StandardCharsets.UTF_8),
        ZooDefs.Ids.OPEN_ACL_UNSAFE,
        CreateMode.PERSISTENT);
    zk.create(
        stats,
        "count=0,bytes=0".getBytes(StandardCharsets.UTF_8),
        ZooDefs.Ids.OPEN_ACL_UNSAFE,
        CreateMode.PERSISTENT);
    return () -> {
      zk.delete(limits, -1);
      zk.delete(stats, -1);
    };
  }

  private void fill(StateKind kind, double share) {
    Account account = BUDGET.open(kind);
    ballast.add(account);
    account.set((long) (BUDGET.limit() * share) - BUDGET.used());
  }

  private static List<Long> used() {
    return KAFKA_KINDS.stream().map(BUDGET::used).toList();
  }

  private static List<ErrorCode> refusedJoins() {
    return Collections.nCopies(3, ErrorCode.GROUP_MAX_SIZE_REACHED);
  }

  /** Joins a consumer, a share and a streams group. */
  private static List<ErrorCode> modernJoins(String prefix) throws IOException {
    int port =
        Integer.parseInt(cluster.bootstrap().substring(cluster.bootstrap().indexOf(':') + 1));
    StreamsGroupHeartbeat.Request.Topology topology =
        StreamsGroupRequestSamples.heartbeats().get(0).topology();
    try (RawKafkaClient client =
        new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
      return List.of(
          ErrorCode.forCode(
              client
                  .sendAndReceive(
                      ConsumerGroupHeartbeat.Response.class,
                      ApiKey.CONSUMER_GROUP_HEARTBEAT,
                      1,
                      new ConsumerGroupHeartbeat.Request(
                          prefix + "-consumer",
                          "m",
                          0,
                          null,
                          null,
                          60_000,
                          List.of("t"),
                          null,
                          null,
                          List.of()))
                  .errorCode()),
          ErrorCode.forCode(
              client
                  .sendAndReceive(
                      ShareGroupHeartbeat.Response.class,
                      ApiKey.SHARE_GROUP_HEARTBEAT,
                      1,
                      new ShareGroupHeartbeat.Request(
                          prefix + "-share", "m", 0, null, List.of("t")))
                  .errorCode()),
          ErrorCode.forCode(
              client
                  .sendAndReceive(
                      StreamsGroupHeartbeat.Response.class,
                      ApiKey.STREAMS_GROUP_HEARTBEAT,
                      0,
                      new StreamsGroupHeartbeat.Request(
                          prefix + "-streams",
                          "m",
                          0,
                          -1,
                          null,
                          null,
                          60_000,
                          topology,
                          List.of(),
                          List.of(),
                          List.of(),
                          "process",
                          null,
                          List.of(),
                          null,
                          null,
                          false))
                  .errorCode()));
    }
  }

  private static Future<Void> create(String topic) {
    return admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all();
  }

  private static Future<Void> commit(String group, long offset) {
    return admin
        .alterConsumerGroupOffsets(group, Map.of(T0, new OffsetAndMetadata(offset)))
        .partitionResult(T0);
  }

  private static Future<Void> setRetention(String topic) {
    return admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, topic),
                List.of(
                    new AlterConfigOp(
                        new ConfigEntry("retention.ms", "1234567"), AlterConfigOp.OpType.SET))))
        .all();
  }

  private static Future<Void> setQuota() {
    return admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "limited")),
                    List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e6)))))
        .all();
  }

  private static AclBinding acl(String topic) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
        new AccessControlEntry("User:alice", "*", AclOperation.READ, AclPermissionType.ALLOW));
  }

  private static KafkaProducer<String, String> producer(String transactionalId) {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", cluster.bootstrap(), "transactional.id", transactionalId),
        new StringSerializer(),
        new StringSerializer());
  }

  private static KafkaConsumer<String, String> consumer(String group, String protocol) {
    KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                cluster.bootstrap(),
                "group.id",
                group,
                "group.protocol",
                protocol),
            new StringDeserializer(),
            new StringDeserializer());
    consumer.subscribe(Set.of("t"));
    return consumer;
  }

  private static Throwable failure(Future<?> result) {
    return Objects.requireNonNull(assertThrows(ExecutionException.class, result::get).getCause());
  }

  private static void assertRefused(Future<?> result) {
    assertInstanceOf(PolicyViolationException.class, failure(result));
  }
}
