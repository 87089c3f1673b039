package io.castellan.server.kafka.broker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.log.segment.PageCacheFixtures;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests cold fetches: fetches of data that the broker does not know to be in the page cache. */
class PageCacheMissFetchTest {
  private static final int VERSION = 12;
  private static final int PARTITIONS = 4;
  private static final int BATCHES = 10;
  private static final int VALUE_BYTES = 100_000;
  private static final int LARGE_BYTES = 10 << 20;
  private static final int LONG_MS = 600_000;

  private final Random random = new Random(1);
  @TempDir Path dir;
  private TestBrokerWithoutZooKeeper broker;
  private RawKafkaClient client;

  @BeforeEach
  void fill() throws Exception {
    start();
    for (int i = 0; i < PARTITIONS * BATCHES; i++) {
      produce(i % PARTITIONS);
    }
  }

  private void start() throws Exception {
    broker = new TestBrokerWithoutZooKeeper(dir);
    broker.createTopic("t", PARTITIONS, Map.of());
    client = new RawKafkaClient(broker.address());
  }

  private void restart() throws Exception {
    stop();
    start();
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    broker.close();
  }

  @Test
  void fetchReturnsSameResponseFromDiskAsFromPageCache() throws Exception {
    Fetch.Request request = fetch(1, 0, 1_250_000, 3, BATCHES + 1, 0, 5);
    List<Fetch.Response.PartitionData> warm = sendAndReceive(request);
    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE.code(), warm.get(1).errorCode());
    assertEquals(1_250_000, records(warm.get(0)).length + records(warm.get(2)).length);
    restart();
    List<Fetch.Response.PartitionData> cold = sendAndReceive(request);
    for (int i = 0; i < PARTITIONS; i++) {
      assertEquals(warm.get(i).errorCode(), cold.get(i).errorCode());
      assertArrayEquals(records(warm.get(i)), records(cold.get(i)), "partition " + i);
    }
  }

  @Test
  void fetchMaxBytesIsEnforcedWhenFirstPartitionIsReadFromDisk() throws Exception {
    restart();
    produce(1);
    List<Fetch.Response.PartitionData> response = sendAndReceive(fetch(1, 0, 1, 0, BATCHES));
    assertTrue(
        records(response.get(0)).length > VALUE_BYTES,
        "the first batch is returned regardless of its size");
    assertEquals(0, records(response.get(1)).length);
  }

  @Test
  void fetchOfUncachedDataWaitsForMinBytes() throws Exception {
    restart();
    try (RawKafkaClient waiting = new RawKafkaClient(broker.address())) {
      int id =
          waiting.send(ApiKey.FETCH, VERSION, fetch(VALUE_BYTES * 5 / 2, LONG_MS, LARGE_BYTES, 9));
      produce(0);
      produce(0);
      assertEquals(3, records(receive(waiting, id).get(0)).length / VALUE_BYTES);
    }
  }

  @Test
  void fetchOfUncachedDataReturnsAvailableDataAtMaxWait() throws Exception {
    restart();
    assertEquals(
        1,
        records(sendAndReceive(fetch(LARGE_BYTES, 50, LARGE_BYTES, 9)).get(0)).length
            / VALUE_BYTES);
  }

  @Test
  void blockedDiskReadDoesNotDelayCaughtUpConsumers() throws Exception {
    restart();
    CompletableFuture<Void> disk = new CompletableFuture<>();
    broker.readExecutor().execute(disk::join);
    try (RawKafkaClient laggingClient = new RawKafkaClient(broker.address())) {
      int id = laggingClient.send(ApiKey.FETCH, VERSION, fetch(1, 0, LARGE_BYTES, 0));
      for (int offset = BATCHES; offset < BATCHES + 6; offset += 2) {
        produce(0);
        produce(0);
        assertEquals(
            2,
            records(sendAndReceive(fetch(1, 0, LARGE_BYTES, offset)).get(0)).length / VALUE_BYTES);
      }
      disk.complete(null);
      assertTrue(records(receive(laggingClient, id).get(0)).length > BATCHES * VALUE_BYTES);
    } finally {
      disk.complete(null);
    }
  }

  @Test
  void cachedBacklogIsServedWithoutDiskReadThreadAfterRestart() throws Exception {
    PageCacheFixtures.assumePageCacheControl(dir);
    int batches = 200;
    for (int i = BATCHES; i < batches; i++) {
      produce(0);
    }
    restart();
    // The first read of a segment opens its files on the disk read thread.
    sendAndReceive(fetch(1, 0, 1, 0));
    CompletableFuture<Void> disk = new CompletableFuture<>();
    broker.readExecutor().execute(disk::join);
    try {
      for (int offset = 0; offset < batches; offset += 10) {
        assertEquals(
            10 * VALUE_BYTES,
            records(sendAndReceive(fetch(1, 0, 10 * VALUE_BYTES, offset)).get(0)).length);
      }
    } catch (SocketTimeoutException e) {
      Path file = dir.resolve("t-0").resolve("00000000000000000000.log");
      PageCacheFixtures.assumeStillCached(file, 0, Files.size(file));
      throw e;
    } finally {
      disk.complete(null);
    }
  }

  /**
   * The test blocks the disk read thread and temporarily fills the segment file with zeros. If the
   * event loop read the file itself, the fetch would return those zeros.
   */
  @Test
  void eventLoopDoesNotReadUncachedDataFromDisk() throws Exception {
    restart();
    Path file = dir.resolve("t-0").resolve("00000000000000000000.log");
    byte[] stored = Files.readAllBytes(file);
    CompletableFuture<Void> disk = new CompletableFuture<>();
    broker.readExecutor().execute(disk::join);
    try (RawKafkaClient laggingClient = new RawKafkaClient(broker.address())) {
      Files.write(file, new byte[stored.length]);
      int id = laggingClient.send(ApiKey.FETCH, VERSION, fetch(1, 0, LARGE_BYTES, 0));
      laggingClient.send(ApiKey.PRODUCE, 9, batchFor(1));
      // Wait until the produced batch is visible. That proves that the event loop has already
      // handled the fetch, which was sent earlier on the same connection.
      sendAndReceive(fetch(1, LONG_MS, LARGE_BYTES, BATCHES, BATCHES));
      Files.write(file, stored);
      disk.complete(null);
      assertArrayEquals(stored, records(receive(laggingClient, id).get(0)));
    } finally {
      disk.complete(null);
    }
  }

  /**
   * The client first fetches at the log end offset, so that the broker treats it as a caught-up
   * consumer. When it then fetches old data that is not in the page cache, the broker has to
   * schedule a disk read.
   */
  @Test
  @EnabledOnOs(OS.LINUX)
  void pipelinedFetchResponsesStayInOrderDespitePageCacheMiss() throws Exception {
    restart();
    byte[][] stored = new byte[PARTITIONS - 1][];
    for (int i = 0; i < stored.length; i++) {
      Path file = dir.resolve("t-" + i).resolve("00000000000000000000.log");
      stored[i] = Files.readAllBytes(file);
      Process evict = new ProcessBuilder("dd", "if=" + file, "iflag=nocache", "count=0").start();
      assertEquals(0, evict.waitFor());
    }
    produce(PARTITIONS - 1);
    Fetch.Request atTheEnd = fetch(1, 0, LARGE_BYTES, BATCHES, BATCHES, BATCHES, BATCHES);
    byte[] last = records(sendAndReceive(atTheEnd).get(PARTITIONS - 1));
    int first = client.send(ApiKey.FETCH, VERSION, fetch(1, 0, LARGE_BYTES, 0, 0, 0));
    int second = client.send(ApiKey.FETCH, VERSION, atTheEnd);
    List<Fetch.Response.PartitionData> cold = receive(client, first);
    for (int i = 0; i < stored.length; i++) {
      assertArrayEquals(stored[i], records(cold.get(i)), "partition " + i);
    }
    assertArrayEquals(last, records(receive(client, second).get(PARTITIONS - 1)));
  }

  private void produce(int partition) throws IOException {
    Produce.Response response =
        client.sendAndReceive(Produce.Response.class, ApiKey.PRODUCE, 9, batchFor(partition));
    assertEquals(0, response.responses().get(0).partitionResponses().get(0).errorCode());
  }

  private Produce.Request batchFor(int partition) {
    byte[] value = new byte[VALUE_BYTES];
    random.nextBytes(value);
    ByteBuf batch = Unpooled.buffer();
    new RecordBatchBuilder(batch).append(1, null, value).finish();
    List<Produce.Request.PartitionProduceData> records =
        List.of(new Produce.Request.PartitionProduceData(partition, RecordsPayload.of(batch)));
    return new Produce.Request(
        null,
        (short) -1,
        LONG_MS,
        List.of(new Produce.Request.TopicProduceData("t", Uuid.ZERO, records)));
  }

  /** Builds a fetch request that reads partition {@code i} from {@code offsets[i]}. */
  private static Fetch.Request fetch(int minBytes, int maxWaitMs, int maxBytes, long... offsets) {
    List<Fetch.Request.Partition> partitions =
        IntStream.range(0, offsets.length)
            .mapToObj(i ->
                new Fetch.Request.Partition(
                    i, -1, offsets[i], -1, -1, LARGE_BYTES, Uuid.ZERO, Long.MAX_VALUE))
            .toList();
    return new Fetch.Request(
        null,
        -1,
        new Fetch.Request.ReplicaState(-1, -1),
        maxWaitMs,
        minBytes,
        maxBytes,
        (byte) 0,
        0,
        -1,
        List.of(new Fetch.Request.Topic("t", Uuid.ZERO, partitions)),
        List.of(),
        "");
  }

  private List<Fetch.Response.PartitionData> sendAndReceive(Fetch.Request request)
      throws IOException {
    return receive(client, client.send(ApiKey.FETCH, VERSION, request));
  }

  private static List<Fetch.Response.PartitionData> receive(RawKafkaClient from, int id)
      throws IOException {
    Fetch.Response response = (Fetch.Response) from.receive(ApiKey.FETCH, VERSION, id);
    return response.responses().get(0).partitions();
  }

  private static byte[] records(Fetch.Response.PartitionData response) {
    return ByteBufUtil.getBytes(((BufferedRecords) requireNonNull(response.records())).buffer());
  }
}
