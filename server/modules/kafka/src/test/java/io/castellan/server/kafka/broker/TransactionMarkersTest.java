package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.WriteTxnMarkers;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.partition.InDoubtTransaction;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests transactional batches, markers and read_committed visibility on a single partition. */
class TransactionMarkersTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  @TempDir Path dir;
  private TestBrokerWithoutZooKeeper broker;

  @BeforeEach
  void start() throws Exception {
    broker = new TestBrokerWithoutZooKeeper(dir);
    broker.createTopic("t", 1, Map.of());
  }

  @AfterEach
  void stop() {
    broker.close();
  }

  @Test
  void readCommittedReturnsOnlyCommittedRecords() throws Exception {
    try (RawKafkaClient client = new RawKafkaClient(broker.address())) {
      assertEquals(0, produce(1, 0, 0, "aborted"));
      assertEquals(0, produce(2, 0, 0, "committed"));
      DescribeProducers.Response.PartitionResponse open = describe(client);
      assertEquals(
          List.of(0L, 1L),
          open.activeProducers().stream()
              .map(DescribeProducers.Response.ProducerState::currentTxnStartOffset)
              .sorted()
              .toList());
      assertEquals(0, writeMarker(client, 2, 0, true, 5));
      // The first transaction is still open, so the last stable offset stays at its start.
      assertEquals(0, lastStableOffset());
      assertEquals(0, writeMarker(client, 1, 0, false, 5));
      assertEquals(4, lastStableOffset());
      assertEquals(List.of("committed"), readCommitted());
      assertTrue(
          describe(client).activeProducers().stream()
              .allMatch(p -> p.currentTxnStartOffset() == -1 && p.coordinatorEpoch() == 5));
    }
  }

  @Test
  void newerEpochWaitsUntilTheOpenTransactionIsNoLongerInDoubt() throws Exception {
    CompletableFuture<InDoubtTransaction> reported = new CompletableFuture<>();
    broker.setInDoubtListener(reported::complete);
    try (RawKafkaClient client = new RawKafkaClient(broker.address())) {
      assertEquals(0, produce(1, 0, 0, "its marker is lost"));
      assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS.code(), produce(1, 1, 0, "next"));
      assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS.code(), writeMarker(client, 1, 1, true, 5));
      assertEquals(0, produce(2, 0, 0, "another producer"));
      reported.get(10, TimeUnit.SECONDS).release();
      assertEquals(0, produce(1, 1, 0, "next"));
    }
  }

  @Test
  void rejectsMarkersFromFencedCoordinatorOrProducer() throws Exception {
    try (RawKafkaClient client = new RawKafkaClient(broker.address())) {
      assertEquals(0, produce(1, 3, 0, "first"));
      assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH.code(), writeMarker(client, 1, 2, true, 5));
      assertEquals(0, writeMarker(client, 1, 3, true, 5));
      assertEquals(
          ErrorCode.TRANSACTION_COORDINATOR_FENCED.code(), writeMarker(client, 1, 3, true, 4));
      assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH.code(), produce(1, 2, 0, "zombie"));
    }
  }

  /**
   * Appends a transactional batch directly to the partition. A Produce request would be rejected,
   * because this test has no transaction coordinator.
   */
  private short produce(long producer, int epoch, int sequence, String value) throws Exception {
    ByteBuf batch = Unpooled.buffer();
    new RecordBatchBuilder(batch)
        .producer(producer, (short) epoch, sequence, true)
        .append(System.currentTimeMillis(), null, value.getBytes(StandardCharsets.UTF_8))
        .finish();
    CompletableFuture<LogAppendResult> done = new CompletableFuture<>();
    broker
        .partition("t", 0)
        .append(
            new PartitionAppendRequest(
                batch, AppendOrigin.CLIENT, (short) 1, 1000, done::complete));
    return done.get(10, TimeUnit.SECONDS).error().code();
  }

  private static short writeMarker(
      RawKafkaClient client, long producer, int epoch, boolean commit, int coordinatorEpoch)
      throws Exception {
    WriteTxnMarkers.Request request =
        new WriteTxnMarkers.Request(
            List.of(
                new WriteTxnMarkers.Request.WritableTxnMarker(
                    producer,
                    (short) epoch,
                    commit,
                    List.of(new WriteTxnMarkers.Request.WritableTxnMarkerTopic("t", List.of(0))),
                    coordinatorEpoch,
                    (byte) 0)));
    return client
        .sendAndReceive(WriteTxnMarkers.Response.class, ApiKey.WRITE_TXN_MARKERS, 1, request)
        .markers()
        .get(0)
        .topics()
        .get(0)
        .partitions()
        .get(0)
        .errorCode();
  }

  private static DescribeProducers.Response.PartitionResponse describe(RawKafkaClient client)
      throws Exception {
    return client
        .sendAndReceive(
            DescribeProducers.Response.class,
            ApiKey.DESCRIBE_PRODUCERS,
            0,
            new DescribeProducers.Request(
                List.of(new DescribeProducers.Request.TopicRequest("t", List.of(0)))))
        .topics()
        .get(0)
        .partitions()
        .get(0);
  }

  private long lastStableOffset() {
    try (KafkaConsumer<byte[], byte[]> consumer = readCommittedConsumer()) {
      Long end = consumer.endOffsets(List.of(PARTITION)).get(PARTITION);
      return end == null ? -1 : end;
    }
  }

  private List<String> readCommitted() {
    List<String> found = new ArrayList<>();
    try (KafkaConsumer<byte[], byte[]> consumer = readCommittedConsumer()) {
      consumer.assign(List.of(PARTITION));
      consumer.seekToBeginning(List.of(PARTITION));
      while (consumer.position(PARTITION) < 4) {
        consumer
            .poll(Duration.ofMillis(100))
            .forEach(record -> found.add(new String(record.value(), StandardCharsets.UTF_8)));
      }
    }
    return found;
  }

  private KafkaConsumer<byte[], byte[]> readCommittedConsumer() {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", broker.bootstrap());
    properties.put("isolation.level", "read_committed");
    properties.put("enable.auto.commit", "false");
    return new KafkaConsumer<>(
        properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }
}
