package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareAcknowledge;
import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the limits and errors of share groups and share sessions. */
class ShareLimitsTest {
  private static final String GROUP = "g";
  private static final int MAX_SIZE = 10;
  private static final int BEGIN = 0;
  private static final int END = -1;

  private GroupBroker broker;
  private Admin admin;
  private WireClient client;

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    broker =
        new GroupBroker(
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
  void shareSessionAcceptsOnlyNextEpochUntilClosed() throws IOException {
    assertEquals(ErrorCode.SHARE_SESSION_NOT_FOUND, fetch("a", 1));
    assertEquals(ErrorCode.NONE, fetch("a", BEGIN));
    assertEquals(ErrorCode.INVALID_SHARE_SESSION_EPOCH, fetch("a", 2));
    assertEquals(ErrorCode.INVALID_SHARE_SESSION_EPOCH, acknowledge("a", BEGIN));
    assertEquals(ErrorCode.NONE, acknowledge("a", 1));
    assertEquals(ErrorCode.INVALID_SHARE_SESSION_EPOCH, acknowledge("a", 1));
    assertEquals(ErrorCode.NONE, fetch("a", 2));
    assertEquals(ErrorCode.NONE, acknowledge("a", END));
    assertEquals(ErrorCode.SHARE_SESSION_NOT_FOUND, acknowledge("a", 3));
    assertEquals(ErrorCode.SHARE_SESSION_NOT_FOUND, acknowledge("a", END));
    assertEquals(ErrorCode.SHARE_SESSION_NOT_FOUND, fetch("a", END));
  }

  @Test
  void sessionOverLimitIsAcceptedAfterAnotherClosesOrDisconnects() throws Exception {
    assertEquals(ErrorCode.NONE, fetch("a", BEGIN));
    assertEquals(ErrorCode.SHARE_SESSION_LIMIT_REACHED, fetch("b", BEGIN));
    assertEquals(ErrorCode.NONE, fetch("a", BEGIN));
    assertEquals(ErrorCode.NONE, fetch("a", END));
    assertEquals(ErrorCode.NONE, fetch("b", BEGIN));
    client.close();
    client = connect();
    BrokerTrio.await(() -> fetch("c", BEGIN) == ErrorCode.NONE);
  }

  @Test
  void fullGroupAcceptsOnlyExistingMembersUntilOneLeaves() throws Exception {
    // waits until the coordinator is available
    admin.listConsumerGroupOffsets(GROUP).all().get();
    for (int i = 0; i < MAX_SIZE; i++) {
      assertEquals(ErrorCode.NONE, heartbeat("m" + i, BEGIN));
    }
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, heartbeat("late", BEGIN));
    assertEquals(ErrorCode.NONE, heartbeat("m0", BEGIN));
    assertEquals(ErrorCode.NONE, heartbeat("m0", END));
    assertEquals(ErrorCode.NONE, heartbeat("late", BEGIN));
  }

  @Test
  void alterShareGroupOffsetsRejectsConsumerGroup() throws Exception {
    TopicPartition read = new TopicPartition("t", 0);
    admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
    admin.alterConsumerGroupOffsets(GROUP, Map.of(read, new OffsetAndMetadata(0))).all().get();
    ExecutionException refused =
        assertThrows(
            ExecutionException.class,
            () -> admin.alterShareGroupOffsets(GROUP, Map.of(read, 0L)).all().get());
    assertInstanceOf(GroupIdNotFoundException.class, refused.getCause());
  }

  @Test
  void describeConfigsReportsEffectiveMaxRecordLocks() throws Exception {
    ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, GROUP);
    ConfigEntry window =
        admin
            .describeConfigs(List.of(group), new DescribeConfigsOptions().includeSynonyms(true))
            .all()
            .get()
            .values()
            .iterator()
            .next()
            .get("share.partition.max.record.locks");
    assertEquals("2000", window.value());
    assertEquals(
        List.of("2000"), window.synonyms().stream().map(ConfigEntry.ConfigSynonym::value).toList());
  }

  private WireClient connect() throws IOException {
    int port = Integer.parseInt(broker.bootstrap().split(":", 2)[1]);
    return new WireClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  private ErrorCode fetch(String member, int epoch) throws IOException {
    ShareFetch.Request request =
        new ShareFetch.Request(
            GROUP, member, epoch, 0, 1, 1000, 10, 10, (byte) 0, false, List.of(), List.of());
    return ErrorCode.forCode(
        client.ask(ShareFetch.Response.class, ApiKey.SHARE_FETCH, 2, request).errorCode());
  }

  private ErrorCode acknowledge(String member, int epoch) throws IOException {
    ShareAcknowledge.Request request =
        new ShareAcknowledge.Request(GROUP, member, epoch, false, List.of());
    return ErrorCode.forCode(
        client
            .ask(ShareAcknowledge.Response.class, ApiKey.SHARE_ACKNOWLEDGE, 2, request)
            .errorCode());
  }

  private ErrorCode heartbeat(String member, int epoch) throws IOException {
    ShareGroupHeartbeat.Request request =
        new ShareGroupHeartbeat.Request(GROUP, member, epoch, null, List.of("t"));
    return ErrorCode.forCode(
        client
            .ask(ShareGroupHeartbeat.Response.class, ApiKey.SHARE_GROUP_HEARTBEAT, 1, request)
            .errorCode());
  }
}
