package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.network.ListenerContext;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests clients that do not read, pipeline many requests, stay idle or disconnect abruptly. */
class SlowKafkaClientTest {
  private static final int BATCH_BYTES = 1 << 20;
  private static final int BATCHES = 24;
  private static final int FOREVER_MS = Integer.MAX_VALUE;

  @TempDir Path dir;
  private TestBrokerWithoutZooKeeper broker;

  @BeforeEach
  void start() throws Exception {
    broker = new TestBrokerWithoutZooKeeper(dir);
    broker.createTopic("t", 1, Map.of("max.message.bytes", "2000000"));
    broker.createTopic("empty", 1, Map.of());
  }

  @AfterEach
  void stop() {
    broker.close();
  }

  @Test
  @Tag("slow")
  void respondsToPipelinedRequestsInOrder() throws Exception {
    int count = 10_000;
    try (RawKafkaClient client = new RawKafkaClient(broker.address())) {
      ApiVersions.Request request = new ApiVersions.Request("test", "1.0", null, -1);
      int first = client.send(ApiKey.API_VERSIONS, 3, request);
      CompletableFuture<Void> sent =
          CompletableFuture.runAsync(() -> {
            try {
              for (int i = 1; i < count; i++) {
                client.send(ApiKey.API_VERSIONS, 3, request);
              }
            } catch (IOException e) {
              throw new AssertionError(e);
            }
          });
      for (int i = 0; i < count; i++) {
        assertInstanceOf(
            ApiVersions.Response.class, client.receive(ApiKey.API_VERSIONS, 3, first + i));
      }
      sent.get(20, TimeUnit.SECONDS);
    }
  }

  @Test
  void clientThatDoesNotReadDoesNotBlockOthers() throws Exception {
    fill();
    List<RawKafkaClient> slow = new ArrayList<>();
    try (RawKafkaClient quick = new RawKafkaClient(broker.address())) {
      for (int i = 0; i < 8; i++) { // Use more slow clients than there are event loops.
        RawKafkaClient client = new RawKafkaClient(broker.address(), 4096);
        slow.add(client);
        for (int j = 0; j < 20; j++) {
          client.send(ApiKey.FETCH, 12, fetch("t", 1, 100));
        }
      }
      for (int i = 0; i < 20; i++) {
        Fetch.Response response =
            quick.sendAndReceive(Fetch.Response.class, ApiKey.FETCH, 12, fetch("t", 1, 100));
        assertTrue(recordBytes(response) > 20 * BATCH_BYTES);
      }
      Fetch.Response late = (Fetch.Response) slow.get(0).receive(ApiKey.FETCH, 12, 1);
      assertTrue(
          recordBytes(late) > 20 * BATCH_BYTES, "the slow client gets its response once it reads");
    } finally {
      for (RawKafkaClient client : slow) {
        client.close();
      }
    }
  }

  /**
   * A file slice in an unsent fetch response must be released, or it keeps its segment file open
   * after the log is closed.
   */
  @Test
  @EnabledOnOs(OS.LINUX)
  void connectionResetDuringSendReleasesSegmentFiles() throws Exception {
    fill();
    for (int i = 0; i < 10; i++) {
      RawKafkaClient client = new RawKafkaClient(broker.address(), 4096);
      for (int j = 0; j <= i; j++) {
        client.send(ApiKey.FETCH, 12, fetch("t", 1, 100));
      }
      client.send(ApiKey.FETCH, 12, fetch("empty", 1, FOREVER_MS));
      // The broker reads the data for this fetch, but queues the response behind the delayed fetch.
      client.send(ApiKey.FETCH, 12, fetch("t", 1, 100));
      client.reset();
    }
    try (RawKafkaClient client = new RawKafkaClient(broker.address())) {
      assertTrue(
          recordBytes(
                  client.sendAndReceive(Fetch.Response.class, ApiKey.FETCH, 12, fetch("t", 1, 100)))
              > BATCH_BYTES);
    }
    assertTrue(openFiles() > 0, "the log is open");
    broker.close();
    assertEquals(0, openFiles());
    start();
  }

  @Test
  @Tag("slow")
  void idleTimeoutClosesIdleConnectionButNotDelayedFetch() throws Exception {
    broker.close();
    broker = new TestBrokerWithoutZooKeeper(dir, ListenerContext.unlimited(), 1_000);
    broker.createTopic("empty", 1, Map.of());
    try (Socket idle = new Socket();
        RawKafkaClient waiting = new RawKafkaClient(broker.address())) {
      idle.connect(broker.address());
      idle.setSoTimeout(20_000);
      assertEquals(
          0,
          recordBytes(
              waiting.sendAndReceive(
                  Fetch.Response.class, ApiKey.FETCH, 12, fetch("empty", 1, 3_000))));
      assertEquals(-1, idle.getInputStream().read());
    }
  }

  /**
   * If a slow reader's connection were closed as idle, the client would repeat the same fetch
   * forever.
   */
  @Test
  @Tag("slow")
  void slowReaderIsNotClosedAsIdle() throws Exception {
    fill();
    broker.close();
    broker = new TestBrokerWithoutZooKeeper(dir, ListenerContext.unlimited(), 1_000);
    broker.createTopic("t", 1, Map.of("max.message.bytes", "2000000"));
    try (RawKafkaClient client = new RawKafkaClient(broker.address());
        Socket slow = new Socket()) {
      slow.setReceiveBufferSize(4096);
      slow.connect(broker.address());
      slow.setSoTimeout(20_000);
      slow.getOutputStream().write(client.frame(ApiKey.FETCH, 12, "slow", fetch("t", 1, 100)));
      DataInputStream in = new DataInputStream(slow.getInputStream());
      int remaining = in.readInt();
      assertTrue(remaining > 20 * BATCH_BYTES);
      while (remaining > 0) {
        int bytesRead = in.readNBytes(Math.min(remaining, BATCH_BYTES)).length;
        assertTrue(bytesRead > 0, remaining + " bytes were not received");
        remaining -= bytesRead;
        // Sleep so that reading the whole response takes longer than several idle timeouts.
        TimeUnit.MILLISECONDS.sleep(120);
      }
    }
  }

  private long openFiles() throws IOException {
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
      return descriptors.filter(this::isInLog).count();
    }
  }

  private boolean isInLog(Path descriptor) {
    try {
      Path file = Files.readSymbolicLink(descriptor);
      return file.startsWith(dir) && file.toString().contains(".log");
    } catch (IOException closed) {
      return false;
    }
  }

  private void fill() throws IOException {
    try (RawKafkaClient producer = new RawKafkaClient(broker.address())) {
      for (int i = 0; i < BATCHES; i++) {
        ByteBuf batch = Unpooled.buffer(BATCH_BYTES + 100);
        new RecordBatchBuilder(batch).append(1, null, new byte[BATCH_BYTES]).finish();
        Produce.Response response =
            producer.sendAndReceive(
                Produce.Response.class, ApiKey.PRODUCE, 9, produce(RecordsPayload.of(batch)));
        assertEquals(0, response.responses().get(0).partitionResponses().get(0).errorCode());
      }
    }
  }

  private static Produce.Request produce(RecordsPayload records) {
    return new Produce.Request(
        null,
        (short) 1,
        1000,
        List.of(
            new Produce.Request.TopicProduceData(
                "t", Uuid.ZERO, List.of(new Produce.Request.PartitionProduceData(0, records)))));
  }

  private static Fetch.Request fetch(String topic, int minBytes, int maxWaitMs) {
    return new Fetch.Request(
        null,
        -1,
        new Fetch.Request.ReplicaState(-1, -1),
        maxWaitMs,
        minBytes,
        50 << 20,
        (byte) 0,
        0,
        -1,
        List.of(
            new Fetch.Request.Topic(
                topic,
                Uuid.ZERO,
                List.of(
                    new Fetch.Request.Partition(
                        0, -1, 0, -1, -1, 50 << 20, Uuid.ZERO, Long.MAX_VALUE)))),
        List.of(),
        "");
  }

  private static int recordBytes(Fetch.Response response) {
    RecordsPayload records = response.responses().get(0).partitions().get(0).records();
    return records == null ? 0 : records.sizeInBytes();
  }
}
