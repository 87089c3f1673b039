package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.net.UnfinishedFrames;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.network.ConnectionQuotas;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.network.ProduceMemoryLimiter;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.lane.Clock;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a broker that has reached its limit of connections or of queued requests. */
class BrokerBackpressureTest {
  private static final ApiVersions.Request API_VERSIONS_REQUEST =
      new ApiVersions.Request("test", "1.0", null, -1);

  @TempDir Path dir;

  @SuppressWarnings("try") // The test closes one client early to free a connection slot.
  @Test
  void connectionOverLimitIsServedAfterAnotherCloses() throws Exception {
    ConnectionQuotas limits =
        new ConnectionQuotas(
            new ConnectionQuotas.Config(
                2, 100, Map.of(), Integer.MAX_VALUE, Map.of(), Map.of(), null),
            Clock.SYSTEM);
    try (TestBrokerWithoutZooKeeper broker =
            new TestBrokerWithoutZooKeeper(
                dir,
                ListenerContext.of(
                    limits, ProduceMemoryLimiter.unbounded(), UnfinishedFrames.unbounded()));
        RawKafkaClient first = new RawKafkaClient(broker.address());
        RawKafkaClient second = new RawKafkaClient(broker.address())) {
      requestApiVersions(first);
      requestApiVersions(second);
      try (RawKafkaClient third = new RawKafkaClient(broker.address())) {
        int correlationId = third.send(ApiKey.API_VERSIONS, 3, API_VERSIONS_REQUEST);
        requestApiVersions(second);
        assertEquals(2, limits.total());
        first.close();
        assertInstanceOf(
            ApiVersions.Response.class, third.receive(ApiKey.API_VERSIONS, 3, correlationId));
        assertEquals(2, limits.total());
      }
    }
  }

  @Test
  void requestsOverQueueLimitAreDelayedButAllSucceed() throws Exception {
    int clients = 6;
    int requests = 40;
    try (TestBrokerWithoutZooKeeper broker =
        new TestBrokerWithoutZooKeeper(
            dir,
            ListenerContext.of(
                ConnectionQuotas.none(),
                new ProduceMemoryLimiter(1, 1),
                UnfinishedFrames.unbounded()))) {
      broker.createTopic("t", 1, Map.of());
      List<RawKafkaClient> producers = new ArrayList<>();
      try {
        int[] first = new int[clients];
        for (int i = 0; i < clients; i++) {
          producers.add(new RawKafkaClient(broker.address()));
        }
        for (int j = 0; j < requests; j++) {
          for (int i = 0; i < clients; i++) {
            int sent = produce(producers.get(i));
            first[i] = j == 0 ? sent : first[i];
          }
        }
        for (int i = 0; i < clients; i++) {
          for (int j = 0; j < requests; j++) {
            Produce.Response response =
                (Produce.Response) producers.get(i).receive(ApiKey.PRODUCE, 9, first[i] + j);
            assertEquals(0, response.responses().get(0).partitionResponses().get(0).errorCode());
          }
        }
        requestApiVersions(producers.get(0));
      } finally {
        for (RawKafkaClient producer : producers) {
          producer.close();
        }
      }
    }
  }

  @Test
  void produceWaitingForReplicasDoesNotBlockOtherClients() throws Exception {
    ListenerContext listenerContext =
        ListenerContext.of(
            ConnectionQuotas.none(), new ProduceMemoryLimiter(1, 1), UnfinishedFrames.unbounded());
    try (TestBrokerWithoutZooKeeper broker = new TestBrokerWithoutZooKeeper(dir, listenerContext)) {
      broker.createTopic("t", 1, Map.of());
      broker.createTopic("slow", 1, List.of(TestBrokerWithoutZooKeeper.BROKER, 9), Map.of());
      try (RawKafkaClient blockedProducer = new RawKafkaClient(broker.address());
          RawKafkaClient other = new RawKafkaClient(broker.address())) {
        produce(blockedProducer, "slow", PartitionAppendRequest.ACKS_ALL);
        Await.strictly("the append", () -> broker.partition("slow", 0).view().logEndOffset() > 0);
        for (int i = 0; i < 3; i++) {
          int sent = produce(other, "t", (short) 1);
          assertInstanceOf(Produce.Response.class, other.receive(ApiKey.PRODUCE, 9, sent));
        }
        assertEquals(0, broker.partition("slow", 0).view().highWatermark());
      }
    }
  }

  private static void requestApiVersions(RawKafkaClient client) throws IOException {
    client.sendAndReceive(ApiVersions.Response.class, ApiKey.API_VERSIONS, 3, API_VERSIONS_REQUEST);
  }

  private static int produce(RawKafkaClient client) throws IOException {
    return produce(client, "t", (short) 1);
  }

  private static int produce(RawKafkaClient client, String topic, short acks) throws IOException {
    ByteBuf batch = Unpooled.buffer(2000);
    new RecordBatchBuilder(batch).append(1, null, new byte[1000]).finish();
    return client.send(
        ApiKey.PRODUCE,
        9,
        new Produce.Request(
            null,
            acks,
            60_000,
            List.of(
                new Produce.Request.TopicProduceData(
                    topic,
                    Uuid.ZERO,
                    List.of(
                        new Produce.Request.PartitionProduceData(0, RecordsPayload.of(batch)))))));
  }
}
