package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterShareGroupOffsets;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.testing.Await;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a client that requests a group's offsets for a topic that it may not describe. */
@Tag("both-modes")
class GroupOffsetsAuthorizationTest {
  private static final Map<String, String> BROKER_CONFIG =
      Map.of(
          "authorizer.class.name", "kafka.security.authorizer.AclAuthorizer",
          "allow.everyone.if.no.acl.found", "true",
          "transaction.state.log.replication.factor", "1",
          "transaction.state.log.min.isr", "1",
          "transaction.state.log.num.partitions", "1");

  @TempDir Path dir;

  @Test
  // The deprecated ConsumerGroupMetadata constructor lets the test commit offsets without starting
  // a consumer.
  @SuppressWarnings("removal")
  void offsetFetchDoesNotRevealPendingTransactionalOffsetOfUnauthorizedTopic() throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, BROKER_CONFIG);
        Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
        KafkaProducer<byte[], byte[]> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", broker.bootstrap(), "transactional.id", "x"),
                new ByteArraySerializer(),
                new ByteArraySerializer());
        RawKafkaClient client = client(broker)) {
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get(10, TimeUnit.SECONDS);
      producer.initTransactions();
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(42)),
          new ConsumerGroupMetadata("g"));
      assertStableOffsetFetchFails(client, ErrorCode.UNSTABLE_OFFSET_COMMIT);

      restrictTopicToOtherUser(admin);
      assertStableOffsetFetchFails(client, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    }
  }

  @Test
  void describeShareGroupOffsetsReturnsTopicAuthorizationFailed() throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, BROKER_CONFIG);
        Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
        RawKafkaClient client = client(broker)) {
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get(10, TimeUnit.SECONDS);
      restrictTopicToOtherUser(admin);
      Await.strictly("the share group", () -> createShareGroup(client) == ErrorCode.NONE);

      DescribeShareGroupOffsets.Request request =
          new DescribeShareGroupOffsets.Request(
              List.of(
                  new DescribeShareGroupOffsets.Request.Group(
                      "g", List.of(new DescribeShareGroupOffsets.Request.Topic("t", List.of(0))))));
      DescribeShareGroupOffsets.Response.Topic topic =
          client
              .sendAndReceive(
                  DescribeShareGroupOffsets.Response.class,
                  ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS,
                  1,
                  request)
              .groups()
              .get(0)
              .topics()
              .get(0);
      DescribeShareGroupOffsets.Response.Partition partition = topic.partitions().get(0);
      assertEquals(ErrorCode.TOPIC_AUTHORIZATION_FAILED, ErrorCode.forCode(partition.errorCode()));
      assertEquals("Topic authorization failed.", partition.errorMessage());
      assertEquals(-1, partition.startOffset());
      assertEquals(Uuid.ZERO, topic.topicId());
    }
  }

  private static RawKafkaClient client(SingleBrokerTestCluster broker) throws Exception {
    String port = broker.bootstrap().split(":", 2)[1];
    return new RawKafkaClient(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(port)));
  }

  private static void restrictTopicToOtherUser(Admin admin) throws Exception {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "t", PatternType.LITERAL),
            new AccessControlEntry("User:other", "*", AclOperation.READ, AclPermissionType.ALLOW));
    admin.createAcls(List.of(acl)).all().get(10, TimeUnit.SECONDS);
  }

  private static ErrorCode createShareGroup(RawKafkaClient client) throws Exception {
    // Send FindCoordinator first, because it makes the broker create __consumer_offsets.
    client.sendAndReceive(
        FindCoordinator.Response.class,
        ApiKey.FIND_COORDINATOR,
        3,
        new FindCoordinator.Request("g", (byte) 0, List.of()));
    return ErrorCode.forCode(
        client
            .sendAndReceive(
                AlterShareGroupOffsets.Response.class,
                ApiKey.ALTER_SHARE_GROUP_OFFSETS,
                0,
                new AlterShareGroupOffsets.Request("g", List.of()))
            .errorCode());
  }

  /**
   * Asserts that an OffsetFetch with {@code requireStable} fails with the expected error, in both
   * its single-group and its multi-group version.
   */
  private static void assertStableOffsetFetchFails(RawKafkaClient client, ErrorCode expected)
      throws Exception {
    OffsetFetch.Response single =
        client.sendAndReceive(
            OffsetFetch.Response.class,
            ApiKey.OFFSET_FETCH,
            7,
            new OffsetFetch.Request(
                "g", List.of(new OffsetFetch.Request.Topic("t", List.of(0))), List.of(), true));
    OffsetFetch.Request.Group group =
        new OffsetFetch.Request.Group(
            "g", null, -1, List.of(new OffsetFetch.Request.Topics("t", Uuid.ZERO, List.of(0))));
    OffsetFetch.Response batched =
        client.sendAndReceive(
            OffsetFetch.Response.class,
            ApiKey.OFFSET_FETCH,
            9,
            new OffsetFetch.Request("", null, List.of(group), true));
    assertEquals(
        List.of(expected, expected),
        List.of(
            ErrorCode.forCode(single.topics().get(0).partitions().get(0).errorCode()),
            ErrorCode.forCode(
                batched.groups().get(0).topics().get(0).partitions().get(0).errorCode())));
  }
}
