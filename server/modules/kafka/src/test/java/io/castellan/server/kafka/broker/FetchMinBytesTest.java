package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@code fetch.min.bytes}. Every fetch has a maximum wait of ten minutes, so if the broker
 * delays a fetch that it should complete, the test client times out.
 */
class FetchMinBytesTest {
  private static final int BATCH_BYTES = 1070;

  private TestBrokerWithoutZooKeeper broker;
  private RawKafkaClient client;

  @BeforeEach
  void start(@TempDir Path dir) throws Exception {
    broker = new TestBrokerWithoutZooKeeper(dir);
    broker.createTopic("t", 1, Map.of());
    client = new RawKafkaClient(broker.address());
    append(5);
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    broker.close();
  }

  private void append(int batches) throws Exception {
    for (int i = 0; i < batches; i++) {
      ByteBuf records = Unpooled.directBuffer();
      RecordBatchBuilder builder = new RecordBatchBuilder(records);
      builder.append(System.currentTimeMillis(), null, new byte[1000]);
      builder.finish();
      broker.appendAsCoordinator("t", records);
    }
  }

  private static Fetch.Request.Topic topic(String name, int maxBytes) {
    return new Fetch.Request.Topic(
        name,
        Uuid.ZERO,
        List.of(
            new Fetch.Request.Partition(0, -1, 0, -1, -1, maxBytes, Uuid.ZERO, Long.MAX_VALUE)));
  }

  private int send(int minBytes, int maxBytes, int partitionMaxBytes) throws IOException {
    return send(minBytes, maxBytes, 0, -1, List.of(topic("t", partitionMaxBytes)), List.of());
  }

  private int send(
      int minBytes,
      int maxBytes,
      int sessionId,
      int epoch,
      List<Fetch.Request.Topic> topics,
      List<Fetch.Request.ForgottenTopic> removed)
      throws IOException {
    return client.send(
        ApiKey.FETCH,
        12,
        new Fetch.Request(
            null,
            -1,
            new Fetch.Request.ReplicaState(-1, -1),
            600_000,
            minBytes,
            maxBytes,
            (byte) 0,
            sessionId,
            epoch,
            topics,
            removed,
            ""));
  }

  private Fetch.Response.PartitionData receive(int id) throws IOException {
    return ((Fetch.Response) client.receive(ApiKey.FETCH, 12, id))
        .responses()
        .get(0)
        .partitions()
        .get(0);
  }

  @ParameterizedTest
  @CsvSource({
    "5000, 100000, 2140, 2",
    "5000, 100000, 0, 1",
    "5000, 100000, -1, 1",
    "2147483647, 2140, 100000, 2",
    "2147483647, 0, 100000, 1",
    "1, -1, 100000, 1",
    "-1, 2147483647, 2147483647, 5"
  })
  void respondsImmediatelyWhenMinBytesAreAvailable(
      int minBytes, int maxBytes, int partitionMaxBytes, int batches) throws IOException {
    Fetch.Response.PartitionData found = receive(send(minBytes, maxBytes, partitionMaxBytes));
    assertEquals(batches * BATCH_BYTES, Objects.requireNonNull(found.records()).sizeInBytes());
  }

  @Test
  void idlePartitionDoesNotHoldUpABacklogThatTheConsumerLeftOut() throws Exception {
    broker.createTopic("idle", 1, Map.of());
    int full =
        send(
            1,
            100_000,
            0,
            0,
            List.of(topic("t", BATCH_BYTES), topic("idle", BATCH_BYTES)),
            List.of());
    int sessionId = ((Fetch.Response) client.receive(ApiKey.FETCH, 12, full)).sessionId();

    int idleOnly =
        send(
            1,
            100_000,
            sessionId,
            1,
            List.of(),
            List.of(new Fetch.Request.ForgottenTopic("t", Uuid.ZERO, List.of(0))));

    Fetch.Response response = (Fetch.Response) client.receive(ApiKey.FETCH, 12, idleOnly);
    assertEquals(0, response.errorCode());
    assertEquals(List.of(), response.responses());
  }

  @Test
  void waitsUntilMinBytesAreAvailable() throws Exception {
    int id = send(7 * BATCH_BYTES, 100_000, BATCH_BYTES);
    append(2);
    assertEquals(7, receive(id).highWatermark());
  }
}
