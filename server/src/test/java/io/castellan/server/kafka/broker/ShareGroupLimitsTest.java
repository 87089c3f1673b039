package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareAcknowledge;
import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the limits and errors of share groups and share sessions. */
class ShareGroupLimitsTest {
  private static final String GROUP = "g";
  private static final int MAX_SIZE = 10;
  private static final int MAX_WAIT_MS = 100;
  private static final int INITIAL_EPOCH = 0;
  private static final int FINAL_EPOCH = -1;

  private SingleBrokerTestCluster broker;
  private Admin admin;
  private RawKafkaClient client;

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    broker =
        new SingleBrokerTestCluster(
            dir,
            Map.of(
                "group.share.max.size",
                String.valueOf(MAX_SIZE),
                "group.share.max.share.sessions",
                "1"));
    admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
    client = connect();
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    admin.close();
    broker.close();
  }

  @Test
  void shareSessionRejectsOutOfSequenceEpochs() throws IOException {
    assertEquals(ErrorCode.INVALID_REQUEST, fetch("", INITIAL_EPOCH));
    assertEquals(ErrorCode.SHARE_SESSION_NOT_FOUND, fetch("a", 1));
    assertEquals(ErrorCode.NONE, fetch("a", INITIAL_EPOCH));
    assertEquals(ErrorCode.INVALID_SHARE_SESSION_EPOCH, fetch("a", 2));
    assertEquals(ErrorCode.INVALID_SHARE_SESSION_EPOCH, acknowledge("a", INITIAL_EPOCH));
    assertEquals(ErrorCode.NONE, acknowledge("a", 1));
    assertEquals(ErrorCode.INVALID_SHARE_SESSION_EPOCH, acknowledge("a", 1));
    assertEquals(ErrorCode.NONE, fetch("a", 2));
    assertEquals(ErrorCode.NONE, acknowledge("a", FINAL_EPOCH));
    assertEquals(ErrorCode.SHARE_SESSION_NOT_FOUND, acknowledge("a", 3));
    assertEquals(ErrorCode.SHARE_SESSION_NOT_FOUND, acknowledge("a", FINAL_EPOCH));
    assertEquals(ErrorCode.SHARE_SESSION_NOT_FOUND, fetch("a", FINAL_EPOCH));
  }

  @Test
  void newShareSessionIsRejectedAtSessionLimitUntilAnotherSessionCloses() throws Exception {
    assertEquals(ErrorCode.NONE, fetch("a", INITIAL_EPOCH));
    long startNanos = System.nanoTime();
    assertEquals(ErrorCode.SHARE_SESSION_LIMIT_REACHED, fetch("b", INITIAL_EPOCH));
    assertTrue(System.nanoTime() - startNanos >= MAX_WAIT_MS * 1_000_000L);
    assertEquals(ErrorCode.NONE, fetch("a", INITIAL_EPOCH));
    assertEquals(ErrorCode.NONE, fetch("a", FINAL_EPOCH));
    assertEquals(ErrorCode.NONE, fetch("b", INITIAL_EPOCH));
    client.close();
    client = connect();
    Await.strictly(() -> fetch("c", INITIAL_EPOCH) == ErrorCode.NONE);
  }

  @Test
  void fullGroupAcceptsOnlyExistingMembersUntilOneLeaves() throws Exception {
    // This call blocks until the group coordinator is available.
    admin.listConsumerGroupOffsets(GROUP).all().get();
    for (int i = 0; i < MAX_SIZE; i++) {
      assertEquals(ErrorCode.NONE, heartbeat("m" + i, INITIAL_EPOCH));
    }
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, heartbeat("late", INITIAL_EPOCH));
    assertEquals(ErrorCode.NONE, heartbeat("m0", INITIAL_EPOCH));
    assertEquals(ErrorCode.NONE, heartbeat("m0", FINAL_EPOCH));
    assertEquals(ErrorCode.NONE, heartbeat("late", INITIAL_EPOCH));
  }

  @Test
  void alterShareGroupOffsetsRejectsConsumerGroup() throws Exception {
    TopicPartition partition = new TopicPartition("t", 0);
    admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
    admin.alterConsumerGroupOffsets(GROUP, Map.of(partition, new OffsetAndMetadata(0))).all().get();
    ExecutionException failure =
        assertThrows(
            ExecutionException.class,
            () -> admin.alterShareGroupOffsets(GROUP, Map.of(partition, 0L)).all().get());
    assertInstanceOf(GroupIdNotFoundException.class, failure.getCause());
    assertTrue(failure.toString().contains("Group g is not a share group."), failure::toString);
  }

  @Test
  void stateTopicThatNeedsMoreBrokersFailsAnAlterButNotTheDeletionOfAGroup() throws Exception {
    admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
    var altered = admin.alterShareGroupOffsets(GROUP, Map.of(new TopicPartition("t", 0), 0L));
    ExecutionException failure = assertThrows(ExecutionException.class, altered.all()::get);
    assertInstanceOf(InvalidReplicationFactorException.class, failure.getCause());

    assertEquals(ErrorCode.NONE, heartbeat("a", INITIAL_EPOCH));
    assertEquals(ErrorCode.NONE, heartbeat("a", FINAL_EPOCH));
    admin.deleteShareGroups(List.of(GROUP)).all().get();
  }

  @Test
  void describeConfigsReportsEffectiveMaxRecordLocks() throws Exception {
    ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, GROUP);
    ConfigEntry maxLocks =
        admin
            .describeConfigs(List.of(group), new DescribeConfigsOptions().includeSynonyms(true))
            .all()
            .get()
            .values()
            .iterator()
            .next()
            .get("share.partition.max.record.locks");
    assertEquals("2000", maxLocks.value());
    assertEquals(
        List.of("2000"),
        maxLocks.synonyms().stream().map(ConfigEntry.ConfigSynonym::value).toList());
  }

  private RawKafkaClient connect() throws IOException {
    int port = Integer.parseInt(broker.bootstrap().split(":", 2)[1]);
    return new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  private ErrorCode fetch(String member, int epoch) throws IOException {
    ShareFetch.Request request =
        new ShareFetch.Request(
            GROUP,
            member,
            epoch,
            MAX_WAIT_MS,
            1,
            1000,
            10,
            10,
            (byte) 0,
            false,
            List.of(),
            List.of());
    return ErrorCode.forCode(
        client
            .sendAndReceive(ShareFetch.Response.class, ApiKey.SHARE_FETCH, 2, request)
            .errorCode());
  }

  private ErrorCode acknowledge(String member, int epoch) throws IOException {
    ShareAcknowledge.Request request =
        new ShareAcknowledge.Request(GROUP, member, epoch, false, List.of());
    return ErrorCode.forCode(
        client
            .sendAndReceive(ShareAcknowledge.Response.class, ApiKey.SHARE_ACKNOWLEDGE, 2, request)
            .errorCode());
  }

  private ErrorCode heartbeat(String member, int epoch) throws IOException {
    ShareGroupHeartbeat.Request request =
        new ShareGroupHeartbeat.Request(GROUP, member, epoch, null, List.of("t"));
    return ErrorCode.forCode(
        client
            .sendAndReceive(
                ShareGroupHeartbeat.Response.class, ApiKey.SHARE_GROUP_HEARTBEAT, 1, request)
            .errorCode());
  }
}
