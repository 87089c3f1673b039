package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.OpenSegmentCache;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Damages a segment under a running broker. No reader may stall or skip a record in silence, and
 * the logged remedy must work. Each batch has one record, and each segment five batches.
 */
class DamagedSegmentTest {
  private static final int RECORDS = 15;
  private static final int VALUE_BYTES = 10_000;
  private static final Map<String, String> CONFIG =
      Map.of("segment.bytes", "55000", "retention.ms", "-1");
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final short CORRUPT = ErrorCode.CORRUPT_MESSAGE.code();

  enum Damage {
    ZEROS,
    MAGIC,
    HUGE_LENGTH,
    NEGATIVE_LENGTH,
    HIGH_OFFSET,
    LOW_OFFSET,
    CUT_BEFORE_BATCH,
    CUT_WITHIN_BATCH
  }

  @TempDir Path dir;

  @ParameterizedTest
  @EnumSource
  void readersLearnOfDamageInAnOldSegment(Damage damage) throws Exception {
    try (var log = new BrokerLoggingCapture();
        var broker = new TestBrokerWithoutZooKeeper(dir);
        var client = new RawKafkaClient(broker.address())) {
      broker.createTopic("t", 1, CONFIG);
      produce(client, 0, RECORDS);
      Path file = broker.partition("t", 0).view().segments()[1].path();
      apply(damage, file, 2);

      for (int version : List.of(0, 3, 4, 12)) {
        for (int isolation = 0; isolation <= 1; isolation++) {
          assertEquals(6, firstOffset(fetch(client, version, isolation, 6)));
          assertEquals(CORRUPT, fetch(client, version, isolation, 7).errorCode());
          assertEquals(10, firstOffset(fetch(client, version, isolation, 10)));
        }
      }
      assertEquals(CORRUPT, search(client, 7).errorCode());
      assertEquals(11, search(client, 11).offset());

      List<String> lines = log.containing("fault=SEGMENT_DAMAGED");
      assertEquals(1, lines.size(), lines::toString);
      assertTrue(
          lines.get(0).contains("file=" + file + " fromOffset=5 untilOffset=10"), lines::toString);
      Files.move(file, dir.resolve("damaged"));
      Await.strictly(() -> firstOffset(fetch(client, 12, 0, 7)) == 10);
      assertEquals(4, firstOffset(fetch(client, 12, 0, 4)));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"ZEROS", "CUT_BEFORE_BATCH"})
  void activeSegmentKeepsItsSoundBatchesAndItsEnd(Damage damage) throws Exception {
    try (var broker = new TestBrokerWithoutZooKeeper(dir);
        var client = new RawKafkaClient(broker.address())) {
      broker.createTopic("t", 1, CONFIG);
      produce(client, 0, RECORDS);
      Path file = broker.partition("t", 0).view().segments()[2].path();
      apply(damage, file, 3);
      assertEquals(CORRUPT, fetch(client, 12, 0, 13).errorCode());

      Files.move(file, dir.resolve("damaged"));
      Await.strictly(() -> fetch(client, 12, 0, 13).errorCode() == 0);
      produce(client, RECORDS, RECORDS + 1);
      assertEquals(12, firstOffset(fetch(client, 12, 0, 12)));
      assertEquals(damage == Damage.ZEROS ? 14 : 15, firstOffset(fetch(client, 12, 0, 13)));
    }
  }

  @Test
  void consumersStayInRangeWhenTheOldestSegmentIsGivenUp() throws Exception {
    try (var broker = new TestBrokerWithoutZooKeeper(dir);
        var client = new RawKafkaClient(broker.address())) {
      broker.createTopic("t", 1, CONFIG);
      produce(client, 0, RECORDS);
      Path file = broker.partition("t", 0).view().segments()[0].path();
      apply(Damage.ZEROS, file, 2);
      assertEquals(CORRUPT, fetch(client, 12, 0, 2).errorCode());

      Files.move(file, dir.resolve("damaged"));
      Await.strictly(() -> firstOffset(fetch(client, 12, 0, 2)) == 5);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 6})
  void fetchThatWaitsForTheDiskSkipsNothingThatAnotherReplicaHas(int replicaId) throws Exception {
    var disk = new CompletableFuture<Void>();
    try (var broker = new TestBrokerWithoutZooKeeper(dir);
        var client = new RawKafkaClient(broker.address())) {
      PartitionHandle partition = replicatedPartition(broker, client);
      LogSegment segment = partition.view().segments()[1];
      apply(Damage.ZEROS, segment.path(), 2);
      assertEquals(CORRUPT, fetch(client, 12, 0, 7).errorCode());

      int id;
      try {
        broker.readExecutor().execute(disk::join);
        Await.strictly(() -> broker.readExecutor().depth() == 0);
        id = client.send(ApiKey.FETCH, 12, fetchBy(replicaId, 7));
        Await.strictly(() -> broker.readExecutor().depth() > 0);
        Files.move(segment.path(), dir.resolve("damaged"));
        segment.requestRepair();
        Await.strictly(() -> partition.view().segments().length == 2);
      } finally {
        disk.complete(null);
      }
      var response = (Fetch.Response) client.receive(ApiKey.FETCH, 12, id);
      var data = response.responses().get(0).partitions().get(0);
      assertEquals(-1, firstOffset(data));
      assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER.code(), data.errorCode());
    }
  }

  @Test
  void searchThatWaitsForTheDiskSkipsNothingThatAnotherReplicaHas() throws Exception {
    var opening = new CompletableFuture<Void>();
    var disk = new CompletableFuture<Void>();
    try (var broker = new TestBrokerWithoutZooKeeper(dir);
        var client = new RawKafkaClient(broker.address())) {
      PartitionHandle partition = replicatedPartition(broker, client);
      LogSegment segment = partition.view().segments()[1];
      Await.strictly(
          () -> CompletableFuture.supplyAsync(segment::closeFiles, partition.lane()).get());
      // A cache without room calls its executor on the thread that opens the segment.
      segment.setOpenSegmentCache(
          new OpenSegmentCache(
              0,
              eviction -> {
                opening.complete(null);
                disk.join();
              }));

      int id;
      try {
        id = client.send(ApiKey.LIST_OFFSETS, 5, searchFor(7));
        Await.strictly(opening::isDone);
        Files.move(segment.path(), dir.resolve("damaged"));
        partition.view().segments()[0].requestRepair();
        Await.strictly(() -> partition.view().segments().length == 2);
      } finally {
        disk.complete(null);
      }
      var response = (ListOffsets.Response) client.receive(ApiKey.LIST_OFFSETS, 5, id);
      var found = response.topics().get(0).partitions().get(0);
      assertEquals(-1, found.offset());
      assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER.code(), found.errorCode());
    }
  }

  @Test
  @Tag("slow")
  void replicatedSegmentIsFetchedAgain() throws Exception {
    try (var cluster = new ThreeBrokerTestCluster(dir, Map.of());
        Admin admin = cluster.admin();
        var client = new RawKafkaClient(cluster.broker(0).address(0));
        var consumer =
            new KafkaConsumer<>(
                Map.of("bootstrap.servers", cluster.bootstrap()),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
      admin
          .createTopics(List.of(new NewTopic("t", Map.of(0, List.of(0, 1))).configs(CONFIG)))
          .all()
          .get();
      Await.strictly(() -> fetch(client, 12, 0, 0).errorCode() == 0);
      produce(client, 0, RECORDS);
      Path file = cluster.directory(0).resolve("t-0/00000000000000000005.log");
      byte[] sound = Files.readAllBytes(file);
      apply(Damage.HUGE_LENGTH, file, 2);

      List<Long> offsets = new ArrayList<>();
      List<KafkaException> errors = new ArrayList<>();
      Callable<Integer> poll =
          () -> {
            try {
              consumer.poll(Duration.ofMillis(50)).forEach(record -> offsets.add(record.offset()));
            } catch (KafkaException e) {
              errors.add(e);
            }
            return offsets.size();
          };
      consumer.assign(List.of(PARTITION));
      consumer.seek(PARTITION, 0);
      Await.strictly(() -> poll.call() == 7 && !errors.isEmpty());

      Files.move(file, dir.resolve("damaged"));
      Await.strictly(() -> poll.call() >= RECORDS);
      assertEquals(LongStream.range(0, RECORDS).boxed().toList(), offsets);
      Await.strictly(() -> file.toFile().length() == sound.length);
      assertArrayEquals(sound, Files.readAllBytes(file));
      cluster.awaitFullIsr("t");
    }
  }

  /** Returns a partition whose records broker 6 has too. */
  private static PartitionHandle replicatedPartition(
      TestBrokerWithoutZooKeeper broker, RawKafkaClient client) throws Exception {
    broker.createTopic("t", 1, List.of(TestBrokerWithoutZooKeeper.BROKER, 6), CONFIG);
    produce(client, 0, RECORDS, 1);
    client.sendAndReceive(Fetch.Response.class, ApiKey.FETCH, 12, fetchBy(6, RECORDS));
    PartitionHandle partition = broker.partition("t", 0);
    Await.strictly(() -> partition.view().highWatermark() == RECORDS);
    return partition;
  }

  private static void apply(Damage damage, Path segment, int batch) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
      long start = file.length() / 5 * batch;
      file.seek(
          start
              + switch (damage) {
                case MAGIC -> RecordBatch.MAGIC_OFFSET;
                case HUGE_LENGTH, NEGATIVE_LENGTH -> Long.BYTES;
                default -> 0;
              });
      switch (damage) {
        case ZEROS -> file.write(new byte[4096]);
        case MAGIC, HUGE_LENGTH, HIGH_OFFSET -> file.write(9);
        case NEGATIVE_LENGTH -> file.write(0x80);
        case LOW_OFFSET -> file.writeLong(0);
        case CUT_BEFORE_BATCH -> file.setLength(start);
        case CUT_WITHIN_BATCH -> file.setLength(start + 100);
      }
    }
  }

  /** Writes records whose timestamps are their offsets. */
  private static void produce(RawKafkaClient client, int from, int until) throws IOException {
    produce(client, from, until, -1);
  }

  private static void produce(RawKafkaClient client, int from, int until, int acks)
      throws IOException {
    for (int offset = from; offset < until; offset++) {
      ByteBuf batch = Unpooled.buffer();
      new RecordBatchBuilder(batch).append(offset, null, new byte[VALUE_BYTES]).finish();
      var data = new Produce.Request.PartitionProduceData(0, RecordsPayload.of(batch));
      var request =
          new Produce.Request(
              null,
              (short) acks,
              15_000,
              List.of(new Produce.Request.TopicProduceData("t", Uuid.ZERO, List.of(data))));
      assertEquals(
          offset,
          client
              .sendAndReceive(Produce.Response.class, ApiKey.PRODUCE, 9, request)
              .responses()
              .get(0)
              .partitionResponses()
              .get(0)
              .baseOffset());
    }
  }

  private static Fetch.Response.PartitionData fetch(
      RawKafkaClient client, int version, int isolation, long offset) throws IOException {
    var request = SampleKafkaRequests.fetch("t", Uuid.ZERO, 0, offset, -1, -1, isolation);
    return client
        .sendAndReceive(Fetch.Response.class, ApiKey.FETCH, version, request)
        .responses()
        .get(0)
        .partitions()
        .get(0);
  }

  private static Fetch.Request fetchBy(int replicaId, long offset) {
    var topics = SampleKafkaRequests.fetch("t", Uuid.ZERO, 0, offset, -1, -1, 0).topics();
    var state = new Fetch.Request.ReplicaState(-1, -1);
    return new Fetch.Request(
        null, replicaId, state, 10, 1, 1 << 20, (byte) 0, 0, -1, topics, List.of(), "");
  }

  private static long firstOffset(Fetch.Response.PartitionData data) {
    return data.records() instanceof BufferedRecords records && records.sizeInBytes() > 0
        ? records.buffer().readLong()
        : -1;
  }

  private static ListOffsets.Response.PartitionResponse search(
      RawKafkaClient client, long timestamp) throws IOException {
    return client
        .sendAndReceive(ListOffsets.Response.class, ApiKey.LIST_OFFSETS, 5, searchFor(timestamp))
        .topics()
        .get(0)
        .partitions()
        .get(0);
  }

  private static ListOffsets.Request searchFor(long timestamp) {
    var topic =
        new ListOffsets.Request.Topic(
            "t", List.of(new ListOffsets.Request.Partition(0, -1, timestamp, 1)));
    return new ListOffsets.Request(-1, (byte) 0, List.of(topic), 1000);
  }
}
