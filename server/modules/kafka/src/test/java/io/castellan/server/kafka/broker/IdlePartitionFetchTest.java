package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.partition.FollowerFetchProgress;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A consumer's fetch session with a busy and an idle topic. Each read is authorized. */
class IdlePartitionFetchTest {
  private static final int FOREVER_MS = 600_000;

  private final AtomicInteger idleReads = new AtomicInteger();
  private volatile boolean revoked;
  private TestBrokerWithoutZooKeeper broker;
  private RawKafkaClient client;
  private int sessionId;
  private int epoch;

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    Authorizer authorizer =
        (Authorizer)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Authorizer.class},
                (proxy, method, arguments) -> {
                  if (arguments == null || !Arrays.asList(arguments).contains("idle")) {
                    return true;
                  }
                  idleReads.incrementAndGet();
                  return !revoked;
                });
    broker =
        new TestBrokerWithoutZooKeeper(
            dir, ListenerContext.unlimited().with(authorizer, ClientQuotaManager.none()));
    broker.createTopic("busy", 1, Map.of());
    broker.createTopic("idle", 1, Map.of());
    client = new RawKafkaClient(broker.address());
    sessionId = receive(send(0, at("busy", 0), at("idle", 0))).sessionId();
    assertEquals(List.of(), receive(send(1)).responses());
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    broker.close();
  }

  @Test
  void isSkippedUntilItHasRecords() throws Exception {
    int fetches = 100;
    for (int offset = 0; offset < fetches; offset++) {
      int id = send(FOREVER_MS, at("busy", offset));
      append("busy");
      assertEquals(offset + 1, only("busy", id).highWatermark());
    }
    assertTrue(idleReads.get() < fetches / 2, idleReads + " reads");

    int waiting = send(FOREVER_MS, at("busy", fetches));
    append("idle");
    assertEquals(1, only("idle", waiting).highWatermark());
    assertEquals(List.of(), receive(send(1, at("idle", 1))).responses());
    append("idle");
    assertEquals(2, only("idle", send(0)).highWatermark(), "a fetch that does not wait");
  }

  @Test
  void eachStepOfTheHighWatermarkEndsTheWait() throws Exception {
    int follower = TestBrokerWithoutZooKeeper.BROKER + 1;
    broker.createTopic("r", 1, List.of(TestBrokerWithoutZooKeeper.BROKER, follower), Map.of());
    append("r");
    append("r");
    for (int offset = 0; offset < 2; offset++) {
      receive(send(1, at("r", offset)));
      int waiting = send(FOREVER_MS);
      broker
          .partition("r", 0)
          .onFollowerFetch(new FollowerFetchProgress(follower, -1, 0, offset + 1, 0));
      assertEquals(offset + 1, only("r", waiting).highWatermark());
    }
  }

  @Test
  void aStoppedReplicaEndsTheWait() throws Exception {
    int waiting = send(FOREVER_MS);
    broker.stopReplica("idle", 0);
    assertEquals(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code(), only("idle", waiting).errorCode());
  }

  @Test
  void aRevokedAclIsReported() throws Exception {
    revoked = true;
    Fetch.Response response = receive(send(100));
    for (int i = 0; i < 50 && response.responses().isEmpty(); i++) {
      response = receive(send(100));
    }
    assertEquals(
        ErrorCode.TOPIC_AUTHORIZATION_FAILED.code(),
        response.responses().get(0).partitions().get(0).errorCode());
  }

  private void append(String topic) throws Exception {
    ByteBuf records = Unpooled.directBuffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(records);
    builder.append(System.currentTimeMillis(), null, new byte[10]);
    builder.finish();
    broker.appendAsCoordinator(topic, records);
  }

  private static Fetch.Request.Topic at(String topic, long offset) {
    var partition =
        new Fetch.Request.Partition(0, -1, offset, -1, -1, 1 << 20, Uuid.ZERO, Long.MAX_VALUE);
    return new Fetch.Request.Topic(topic, Uuid.ZERO, List.of(partition));
  }

  private int send(int maxWaitMs, Fetch.Request.Topic... changed) throws IOException {
    var consumer = new Fetch.Request.ReplicaState(-1, -1);
    return client.send(
        ApiKey.FETCH,
        12,
        new Fetch.Request(
            null,
            -1,
            consumer,
            maxWaitMs,
            1,
            1 << 20,
            (byte) 0,
            sessionId,
            epoch++,
            List.of(changed),
            List.of(),
            ""));
  }

  private Fetch.Response receive(int id) throws IOException {
    Fetch.Response response = (Fetch.Response) client.receive(ApiKey.FETCH, 12, id);
    assertEquals(0, response.errorCode());
    return response;
  }

  private Fetch.Response.PartitionData only(String topic, int id) throws IOException {
    var topics = receive(id).responses();
    assertEquals(List.of(topic), topics.stream().map(each -> each.topic()).toList());
    return topics.get(0).partitions().get(0);
  }
}
