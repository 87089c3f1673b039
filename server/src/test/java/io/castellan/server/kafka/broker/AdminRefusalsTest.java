package io.castellan.server.kafka.broker;

import static io.castellan.server.kafka.broker.SingleBrokerTestCluster.KRAFT;
import static io.castellan.server.kafka.handler.KafkaHandlerTestHarness.topic;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DeleteTopics;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.server.kafkaclient.MetadataCalls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A refused admin request gets a response that names the cause. */
@Tag("both-modes")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AdminRefusalsTest {
  private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "0");

  private SingleBrokerTestCluster broker;
  private Admin admin;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    broker = new SingleBrokerTestCluster(dir);
    admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
  }

  @AfterAll
  void stop() {
    admin.close();
    broker.close();
  }

  @Test
  void newTopics() throws Exception {
    assertEquals(
        KRAFT
            ? ErrorCode.INVALID_TOPIC_EXCEPTION.code()
            : ErrorCode.INVALID_REPLICATION_FACTOR.code(),
        createLast(topic("a b", 1, 2)).errorCode());
    assertEquals(
        KRAFT ? ErrorCode.POLICY_VIOLATION.code() : ErrorCode.INVALID_PARTITIONS.code(),
        createLast(topic("huge", 1_000_000, 1)).errorCode());
    assertEquals(
        KRAFT ? "Duplicate topic name." : "Found multiple entries for this topic.",
        createLast(topic("twice", 1, 1), topic("twice", 1, 1)).errorMessage());
    var first = new CreateTopics.Request.CreatableReplicaAssignment(0, List.of(0));
    assertEquals(
        KRAFT ? "Found multiple manual partition assignments for partition 0" : null,
        createLast(
                new CreateTopics.Request.CreatableTopic(
                    "manual", -1, (short) -1, List.of(first, first), List.of()))
            .errorMessage());
  }

  @Test
  void namesThatCollideWithinARequest() throws Exception {
    assumeTrue(KRAFT);
    assertEquals(
        "Topic 'a_b' collides with existing topic: a.b",
        createLast(topic("a.b", 1, 1), topic("a_b", 1, 1)).errorMessage());
  }

  @Test
  void deletionOfNothing() throws Exception {
    var nothing =
        new DeleteTopics.Request(
            List.of(new DeleteTopics.Request.DeleteTopicState(null, Uuid.ZERO)), List.of(), 1000);
    assertEquals(
        "Neither topic name nor id were specified.",
        call(DeleteTopics.Response.class, ApiKey.DELETE_TOPICS, 6, nothing)
            .responses()
            .get(0)
            .errorMessage());
  }

  @Test
  void tooManyMoves() throws Exception {
    var moves =
        IntStream.rangeClosed(0, 10_000)
            .boxed()
            .collect(
                Collectors.toMap(
                    index -> new TopicPartitionReplica("t", index, 0), index -> "/logs"));
    assertInstanceOf(
        PolicyViolationException.class, refusal(admin.alterReplicaLogDirs(moves).all()));
  }

  @Test
  void readOnlyKeys() throws Exception {
    assertEquals(
        "Cannot update these configs dynamically: " + (KRAFT ? "[broker.id]" : "Set(broker.id)"),
        refusal(set("broker.id")).getMessage());
    String rate = "leader.replication.throttled.rate";
    set(rate).get();
    assertEquals(
        !KRAFT,
        requireNonNull(admin.describeConfigs(List.of(BROKER)).all().get().get(BROKER))
            .get(rate)
            .isReadOnly());
  }

  @Test
  void aDescribedQuorumHasEmptyMessages() throws Exception {
    assumeTrue(KRAFT);
    var quorum =
        call(
            DescribeQuorum.Response.class,
            ApiKey.DESCRIBE_QUORUM,
            2,
            MetadataCalls.quorum().request().apply(2));
    assertEquals("", quorum.errorMessage());
    assertEquals("", quorum.topics().get(0).partitions().get(0).errorMessage());
  }

  private KafkaFuture<Void> set(String key) {
    return admin
        .incrementalAlterConfigs(
            Map.of(
                BROKER,
                List.of(new AlterConfigOp(new ConfigEntry(key, "1000"), AlterConfigOp.OpType.SET))))
        .all();
  }

  private static Throwable refusal(KafkaFuture<?> call) {
    return requireNonNull(assertThrows(ExecutionException.class, call::get).getCause());
  }

  /** Returns the last result of a request for these topics. */
  private CreateTopics.Response.CreatableTopicResult createLast(
      CreateTopics.Request.CreatableTopic... topics) throws IOException {
    var results =
        call(
                CreateTopics.Response.class,
                ApiKey.CREATE_TOPICS,
                7,
                new CreateTopics.Request(List.of(topics), 15_000, false))
            .topics();
    return results.get(results.size() - 1);
  }

  private <R extends Record> R call(Class<R> type, ApiKey api, int version, Record request)
      throws IOException {
    URI address = URI.create("//" + broker.bootstrap());
    try (var client =
        new RawKafkaClient(new InetSocketAddress(address.getHost(), address.getPort()))) {
      return client.sendAndReceive(type, api, version, request);
    }
  }
}
