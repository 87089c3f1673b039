package io.castellan.server.kafka.broker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterShareGroupOffsets;
import io.castellan.kafka.protocol.message.InitializeShareGroupState;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.testing.Await;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Tests a share group's offsets and acknowledgements on a log with one committed transaction. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ShareGroupOffsetsTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static SingleBrokerTestCluster broker;
  private static Admin admin;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    broker =
        new SingleBrokerTestCluster(
            dir,
            Map.of(
                "transaction.state.log.replication.factor", "1",
                "transaction.state.log.min.isr", "1",
                "transaction.state.log.num.partitions", "1",
                "share.coordinator.state.topic.replication.factor", "1",
                "share.coordinator.state.topic.min.isr", "1",
                "share.coordinator.state.topic.num.partitions", "1"));
    admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
    admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", broker.bootstrap(), "transactional.id", "x"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("t", "v")).get();
      producer.commitTransaction();
    }
  }

  @AfterAll
  static void stop() throws Exception {
    admin.close();
    broker.close();
  }

  @Test
  @Order(1)
  void firstAlterWaitsForTheStateTopic() throws Exception {
    assertNull(offset("first"), "a group that does not exist has no offset");

    var topic =
        new AlterShareGroupOffsets.Request.Topic(
            "t", List.of(new AlterShareGroupOffsets.Request.Partition(0, 1)));
    // The admin client would hide a retriable error.
    try (var client = rawClient()) {
      var response =
          client.sendAndReceive(
              AlterShareGroupOffsets.Response.class,
              ApiKey.ALTER_SHARE_GROUP_OFFSETS,
              0,
              new AlterShareGroupOffsets.Request("first", List.of(topic)));
      assertEquals(0, response.errorCode());
    }
    assertEquals(1, requireNonNull(offset("first")).startOffset());
  }

  private static RawKafkaClient rawClient() throws Exception {
    int port = Integer.parseInt(broker.bootstrap().split(":", 2)[1]);
    return new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  @Test
  void apacheGroupCoordinatorResetsTwiceInOneEpoch() throws Exception {
    admin.alterShareGroupOffsets("twice", Map.of(PARTITION, 0L)).all().get();
    var id =
        requireNonNull(admin.describeTopics(List.of("t")).allTopicNames().get().get("t")).topicId();
    try (var client = rawClient()) {
      // The last is a repeated first initialization, which changes nothing.
      for (long start : List.of(1L, 0L, -1L)) {
        var topic =
            new InitializeShareGroupState.Request.InitializeStateData(
                new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()),
                List.of(new InitializeShareGroupState.Request.PartitionData(0, 100, start)));
        client.sendAndReceive(
            InitializeShareGroupState.Response.class,
            ApiKey.INITIALIZE_SHARE_GROUP_STATE,
            0,
            new InitializeShareGroupState.Request("twice", List.of(topic)));
        assertEquals(Math.max(0, start), requireNonNull(offset("twice")).startOffset());
      }
    }
  }

  @Test
  void groupStartsAtTheLatestOffsetAfterAFailedAlter() throws Exception {
    var alter = admin.alterShareGroupOffsets("failed", Map.of(new TopicPartition("t", 7), 0L));
    assertThrows(ExecutionException.class, () -> alter.all().get());
    try (var member = member("failed", "implicit")) {
      Await.strictly(() -> {
        assertEquals(0, member.poll(Duration.ofMillis(50)).count());
        SharePartitionOffsetInfo offset = offset("failed");
        return offset != null && offset.startOffset() > 0;
      });
    }
  }

  @Test
  void groupThatIsCreatedAgainContinuesItsEpochs() throws Exception {
    int previous = createAndDelete("again");
    assertTrue(createAndDelete("again") > previous);
  }

  @Test
  @Tag("slow")
  void epochsContinueAfterManyOtherDeletions() throws Exception {
    // These ids share one of the three partitions of the offsets topic.
    List<String> ids =
        IntStream.range(0, 1000)
            .mapToObj(i -> "g" + i)
            .filter(id -> id.hashCode() % 3 == 0)
            .limit(258)
            .toList();
    int previous = createAndDelete(ids.get(0));
    List<String> others = ids.subList(1, ids.size());
    for (String id : others) {
      admin.alterShareGroupOffsets(id, Map.of(PARTITION, 0L)).all().get();
    }
    admin.deleteShareGroups(others).all().get();

    assertTrue(createAndDelete(ids.get(0)) > previous);
  }

  /** Returns the epoch that the group had. */
  private static int createAndDelete(String id) throws Exception {
    admin.alterShareGroupOffsets(id, Map.of(PARTITION, 0L)).all().get();
    int epoch =
        requireNonNull(admin.describeShareGroups(List.of(id)).all().get().get(id)).groupEpoch();
    admin.deleteShareGroups(List.of(id)).all().get();
    return epoch;
  }

  @Test
  void describeAndDeleteWaitForTheShareCoordinator() throws Exception {
    admin.alterShareGroupOffsets("waiting", Map.of(PARTITION, 0L)).all().get();
    deleteStateTopic();
    var listed = admin.listShareGroupOffsets(Map.of("waiting", new ListShareGroupOffsetsSpec()));
    // The admin client leaves out a partition that has an error.
    assertEquals(Set.of(PARTITION), listed.partitionsToOffsetInfo("waiting").get().keySet());

    deleteStateTopic();
    admin.deleteShareGroupOffsets("waiting", Set.of("t")).all().get();
    assertTrue(hasStateTopic());
  }

  private static void deleteStateTopic() throws Exception {
    admin.deleteTopics(List.of(TopicNames.SHARE_GROUP_STATE)).all().get();
    Await.strictly(() -> !hasStateTopic());
  }

  private static boolean hasStateTopic() throws Exception {
    return admin
        .listTopics(new ListTopicsOptions().listInternal(true))
        .names()
        .get()
        .contains(TopicNames.SHARE_GROUP_STATE);
  }

  @Test
  void transactionMarkerLeavesNoLag() throws Exception {
    try (var member = member("marker", "implicit", 1)) {
      Await.strictly(() -> {
        member.poll(Duration.ofMillis(50));
        SharePartitionOffsetInfo offset = requireNonNull(offset("marker"));
        return offset.lag().equals(Optional.of(0L));
      });
    }
  }

  @Test
  void renewalIsRefusedIfTheGroupDisablesIt() throws Exception {
    var group = new ConfigResource(ConfigResource.Type.GROUP, "renew");
    var off = new ConfigEntry("share.renew.acknowledge.enable", "false");
    admin
        .incrementalAlterConfigs(
            Map.of(group, List.of(new AlterConfigOp(off, AlterConfigOp.OpType.SET))))
        .all()
        .get();
    Await.strictly(() ->
        admin.describeConfigs(List.of(group)).all().get().values().stream()
            .allMatch(config -> config.get(off.name()).value().equals(off.value())));
    try (var member = member("renew", "explicit", 0)) {
      Await.strictly(() -> {
        var records = member.poll(Duration.ofMillis(50));
        records.forEach(record -> member.acknowledge(record, AcknowledgeType.RENEW));
        return !records.isEmpty();
      });
      var failure = member.commitSync().values().iterator().next().orElseThrow();
      assertInstanceOf(InvalidRecordStateException.class, failure);
    }
  }

  private static KafkaShareConsumer<String, String> member(String group, String mode, long start)
      throws Exception {
    admin.alterShareGroupOffsets(group, Map.of(PARTITION, start)).all().get();
    return member(group, mode);
  }

  private static KafkaShareConsumer<String, String> member(String group, String mode) {
    var member =
        new KafkaShareConsumer<>(
            Map.of(
                "bootstrap.servers",
                broker.bootstrap(),
                "group.id",
                group,
                "share.acknowledgement.mode",
                mode,
                "fetch.max.wait.ms",
                "50"),
            new StringDeserializer(),
            new StringDeserializer());
    member.subscribe(List.of("t"));
    return member;
  }

  private static @Nullable SharePartitionOffsetInfo offset(String group) throws Exception {
    var spec = new ListShareGroupOffsetsSpec().topicPartitions(List.of(PARTITION));
    return admin
        .listShareGroupOffsets(Map.of(group, spec))
        .partitionsToOffsetInfo(group)
        .get()
        .get(PARTITION);
  }
}
