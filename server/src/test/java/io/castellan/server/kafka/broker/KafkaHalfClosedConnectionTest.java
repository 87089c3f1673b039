package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.net.HalfClosingClient;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that clients which half-close the connection after their last request still get every
 * response promptly.
 */
class KafkaHalfClosedConnectionTest {
  private static final int FOREVER_MS = Integer.MAX_VALUE;

  @TempDir private static Path directory;
  private static Path keys;
  private static SingleBrokerTestCluster broker;
  private static Admin admin;
  private static RawKafkaClient openClient;
  private static int plainPort;
  private static int tlsPort;

  @BeforeAll
  static void start() throws Exception {
    keys = TestKeyStoreGenerator.make(directory.resolve("broker.p12"), "CN=broker", "");
    plainPort = FreePorts.free();
    tlsPort = FreePorts.free();
    broker =
        new SingleBrokerTestCluster(
            directory,
            Map.of(
                "listeners",
                "PLAINTEXT://127.0.0.1:" + plainPort + ",SSL://127.0.0.1:" + tlsPort,
                "ssl.keystore.type",
                "PKCS12",
                "ssl.keystore.location",
                keys.toString(),
                "ssl.keystore.password",
                TestKeyStoreGenerator.PASSWORD));
    admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + plainPort));
    openClient =
        new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), plainPort));
  }

  @AfterAll
  static void stop() throws IOException {
    openClient.close();
    admin.close();
    broker.close();
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void pendingFetchesCompleteAfterClientHalfClosesMidRequest(HalfClosingClient client)
      throws Exception {
    String topic = "fetch-" + client;
    create(topic);
    openClient.sendAndReceive(
        Produce.Response.class, ApiKey.PRODUCE, 9, produce(topic, 1, 900_000));
    int large = 8;
    // This many delayed fetches exceed the broker's limit on in-flight requests per connection.
    int waiting = 40;
    ByteArrayOutputStream requests = new ByteArrayOutputStream();
    for (int i = 0; i < large + waiting; i++) {
      requests.writeBytes(
          openClient.frame(ApiKey.FETCH, 12, "test", fetch(topic, i < large ? 0 : 1, FOREVER_MS)));
    }
    requests.writeBytes(new byte[] {0, 0});

    List<ByteBuf> responses = exchange(client, requests.toByteArray());

    assertEquals(large + waiting, responses.size());
    for (int i = 0; i < responses.size(); i++) {
      Fetch.Response response = decode(Fetch.Response.class, 12, responses.get(i));
      var partition = response.responses().get(0).partitions().get(0);
      assertEquals(0, partition.errorCode());
      assertEquals(i < large, Objects.requireNonNull(partition.records()).sizeInBytes() > 900_000);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAINTEXT", "TLS13_CLOSE_NOTIFY_AND_FIN"})
  void appendsAllAcksZeroRecordsBeforeClosing(HalfClosingClient client) throws Exception {
    String topic = "acks0-" + client;
    create(topic);
    ByteArrayOutputStream requests = new ByteArrayOutputStream();
    for (int i = 0; i < 1000; i++) {
      requests.writeBytes(openClient.frame(ApiKey.PRODUCE, 9, "test", produce(topic, 0, 10)));
    }

    assertEquals(List.of(), exchange(client, requests.toByteArray()));

    Produce.Response next =
        openClient.sendAndReceive(Produce.Response.class, ApiKey.PRODUCE, 9, produce(topic, 1, 1));
    assertEquals(1000, next.responses().get(0).partitionResponses().get(0).baseOffset());
  }

  /** The JDK pads two bytes of data to the length of its close_notify. */
  @Test
  void recordOfAlertLengthIsServedAndLaterFetchesStillWait() throws Exception {
    create("short-record");
    try (Socket socket = HalfClosingClient.connectWithTls13(tlsPort, keys)) {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      OutputStream out = socket.getOutputStream();
      out.write(openClient.frame(ApiKey.FETCH, 12, "test", fetch("short-record", 0, FOREVER_MS)));
      byte[] produce = openClient.frame(ApiKey.PRODUCE, 9, "test", produce("short-record", 1, 1));
      out.write(produce, 0, produce.length - 2);
      out.write(produce, produce.length - 2, 2);
      in.skipNBytes(in.readInt());
      ByteBuf response = Unpooled.wrappedBuffer(in.readNBytes(in.readInt()));
      var produced = decode(Produce.Response.class, 9, response).responses().get(0);
      assertEquals(0, produced.partitionResponses().get(0).errorCode());

      long startNanos = System.nanoTime();
      out.write(openClient.frame(ApiKey.FETCH, 12, "test", fetch("short-record", 1, 500)));
      in.skipNBytes(in.readInt());
      assertTrue(Duration.ofNanos(System.nanoTime() - startNanos).toMillis() >= 400);
    }
  }

  @Test
  void delayedShareFetchCompletesAfterHalfClose() throws Exception {
    Uuid id = create("shared");
    var topics =
        List.of(
            new ShareFetch.Request.FetchTopic(
                id, List.of(new ShareFetch.Request.FetchPartition(0, List.of()))));
    ByteArrayOutputStream requests = new ByteArrayOutputStream();
    for (int epoch = 0; epoch < 2; epoch++) {
      // Send two fetches, because the first fetch of a share session is never delayed.
      requests.writeBytes(
          openClient.frame(
              ApiKey.SHARE_FETCH,
              2,
              "test",
              new ShareFetch.Request(
                  "group",
                  "member",
                  epoch,
                  FOREVER_MS,
                  1,
                  1000,
                  10,
                  10,
                  (byte) 0,
                  false,
                  topics,
                  List.of())));
    }

    List<ByteBuf> responses = exchange(HalfClosingClient.PLAINTEXT, requests.toByteArray());

    assertEquals(2, responses.size());
    assertEquals(0, decode(ShareFetch.Response.class, 2, responses.get(1)).errorCode());
  }

  private static Uuid create(String topic) throws Exception {
    var id = admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).topicId(topic).get();
    Await.strictly(() ->
        openClient
                .sendAndReceive(Fetch.Response.class, ApiKey.FETCH, 12, fetch(topic, 0, 0))
                .responses()
                .get(0)
                .partitions()
                .get(0)
                .errorCode()
            == 0);
    return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  private static List<ByteBuf> exchange(HalfClosingClient client, byte[] requests)
      throws Exception {
    int port = client == HalfClosingClient.PLAINTEXT ? plainPort : tlsPort;
    ByteBuf all = Unpooled.wrappedBuffer(client.exchange(port, keys, requests));
    List<ByteBuf> frames = new ArrayList<>();
    while (all.isReadable()) {
      frames.add(all.readSlice(all.readInt()));
    }
    return frames;
  }

  private static <R extends Record> R decode(Class<R> type, int version, ByteBuf frame) {
    int flexibleHeaderBytes = Integer.BYTES + 1;
    return Codecs.interpreted().of(type, version).read(frame.skipBytes(flexibleHeaderBytes));
  }

  private static Produce.Request produce(String topic, int acks, int valueBytes) {
    ByteBuf batch = Unpooled.buffer();
    new RecordBatchBuilder(batch)
        .append(System.currentTimeMillis(), null, new byte[valueBytes])
        .finish();
    var partition = new Produce.Request.PartitionProduceData(0, RecordsPayload.of(batch));
    return new Produce.Request(
        null,
        (short) acks,
        30_000,
        List.of(new Produce.Request.TopicProduceData(topic, Uuid.ZERO, List.of(partition))));
  }

  private static Fetch.Request fetch(String topic, long offset, int maxWaitMs) {
    var partition =
        new Fetch.Request.Partition(0, -1, offset, -1, -1, 1 << 20, Uuid.ZERO, Long.MAX_VALUE);
    return new Fetch.Request(
        null,
        -1,
        new Fetch.Request.ReplicaState(-1, -1),
        maxWaitMs,
        1,
        1 << 20,
        (byte) 0,
        0,
        -1,
        List.of(new Fetch.Request.Topic(topic, Uuid.ZERO, List.of(partition))),
        List.of(),
        "");
  }
}
