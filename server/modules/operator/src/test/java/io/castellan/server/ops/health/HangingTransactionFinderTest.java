package io.castellan.server.ops.health;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.ResponseHeader;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.DescribeAcls;
import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.ListTransactions;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.transactions.OpenTransaction;
import io.castellan.server.ops.transactions.TransactionAborter;
import io.castellan.server.ops.transactions.TransactionSearch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** A scripted broker has one old transaction, which its coordinator does not list. */
class HangingTransactionFinderTest {
  private static final short OK = 0;

  private int port;
  private String topic = "__transaction_state";
  private int coordinator = 1;
  private long startOffset = 5;
  private int offsetLookups;
  private ApiKey missing = ApiKey.DESCRIBE_CONFIGS;
  private Runnable onListing = () -> {};

  @Test
  void transactionThatStaysOpenHangs() throws IOException {
    assertFinds(List.of(new HangingTransaction(new PartitionId("t", 0), 7, 5)));
  }

  @Test
  void transactionThatHasJustEndedDoesNotHang() throws IOException {
    onListing = () -> startOffset = -1;
    assertFinds(List.of());
  }

  @Test
  void nextTransactionOfTheProducerDoesNotHang() throws IOException {
    onListing = () -> startOffset = 9;
    assertFinds(List.of());
  }

  @Test
  void offlineCoordinatorSkipsTheCheck() throws IOException {
    coordinator = -1;
    assertFinds(List.of(), "A transaction coordinator is offline.");
  }

  @Test
  void coordinatorThatGoesOfflineMeanwhileSkipsTheCheck() throws IOException {
    onListing = () -> coordinator = -1;
    assertFinds(List.of(), "A transaction coordinator is offline.");
  }

  @Test
  void transactionIsNotSaidToHangWhileACoordinatorIsOffline() throws IOException {
    coordinator = -1;
    connect(kafka -> {
      OpenTransaction open = search(kafka).get(0);
      assertEquals(OpenTransaction.Status.UNKNOWN, open.status());
      assertFails(Kind.CONFLICT, () -> TransactionAborter.risk(open));
    });
  }

  /** The scripted broker would fail on a marker. */
  @Test
  void transactionThatEndsDuringTheQuestionGetsNoMarker() throws IOException {
    connect(kafka -> {
      OpenTransaction open = search(kafka).get(0);
      assertEquals(OpenTransaction.Status.HANGING, open.status());
      topic = "t";
      offsetLookups = 0;
      startOffset = 6;
      assertFails(Kind.CONFLICT, () -> new TransactionAborter(kafka).abort(open));
    });
  }

  @Test
  void oldBrokerIsToldFromOneWithoutTransactions() throws IOException {
    missing = ApiKey.LIST_TRANSACTIONS;
    connect(kafka ->
        assertTrue(assertFails(Kind.UNSUPPORTED, () -> search(kafka)).contains("Kafka 3.0")));
  }

  private List<OpenTransaction> search(KafkaClusterClient kafka) {
    return new TransactionSearch(kafka, metadata("t", 1), gap -> {}, failure -> {}).all();
  }

  private static String assertFails(Kind kind, Executable call) {
    OperationException failure = assertThrows(OperationException.class, call);
    assertEquals(kind, failure.kind(), failure::getMessage);
    return failure.getMessage();
  }

  private void assertFinds(List<HangingTransaction> hanging, String... reasons) throws IOException {
    connect(kafka -> {
      List<SkippedHealthCheck> skipped = new ArrayList<>();
      var found = new HangingTransactionFinder().find(kafka, metadata("t", 1), List.of(1), skipped);
      assertEquals(List.of(reasons), skipped.stream().map(SkippedHealthCheck::reason).toList());
      assertEquals(hanging, found);
    });
  }

  private void connect(Consumer<KafkaClusterClient> test) throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        NettyTransport transport = NettyTransport.open("test", 1);
        KafkaClusterClient kafka =
            new KafkaClusterClient(
                ClusterClient.open(
                    transport,
                    List.of(new HostPort("127.0.0.1", server.getLocalPort())),
                    KafkaClientSecurityConfig.NONE,
                    new BrokerClientConfig("test", 3_000, 15_000, 1 << 20)))) {
      port = server.getLocalPort();
      new Thread(() -> serve(server), "scripted-broker").start();
      test.accept(kafka);
    }
  }

  @SuppressWarnings("unchecked")
  private void serve(ServerSocket server) {
    try (Socket socket = server.accept()) {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      while (true) {
        ByteBuffer request = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        ApiKey api = requireNonNull(ApiKey.forId(request.getShort()));
        short version = request.getShort();
        ByteBuf frame = Unpooled.buffer().writeInt(0);
        new ResponseHeader(request.getInt()).write(frame, api.responseHeaderVersion(version));
        Record response = respond(api);
        Codecs.interpreted()
            .of((Class<Record>) response.getClass(), version)
            .write(response, frame);
        frame.setInt(0, frame.readableBytes() - Integer.BYTES);
        frame.readBytes(socket.getOutputStream(), frame.readableBytes());
      }
    } catch (IOException disconnected) {
      // The search is over.
    }
  }

  private Record respond(ApiKey api) {
    return switch (api) {
      case API_VERSIONS -> {
        var apis =
            Stream.of(ApiKey.values())
                .filter(each -> each != missing)
                .map(each -> new ApiVersions.Response.ApiVersion(each.id(), (short) 0, (short) 4))
                .toList();
        yield new ApiVersions.Response(OK, apis, 0, List.of(), -1, List.of(), false);
      }
      case METADATA -> metadata(topic, coordinator);
      case LIST_OFFSETS -> {
        // The high watermark is asked for first, and then the last stable offset.
        long offset = offsetLookups++ == 0 ? 8 : startOffset;
        var partition =
            new ListOffsets.Response.PartitionResponse(0, OK, List.of(), -1, offset, -1);
        yield new ListOffsets.Response(
            0, List.of(new ListOffsets.Response.TopicResponse("t", List.of(partition))));
      }
      case DESCRIBE_PRODUCERS -> {
        var producer = new DescribeProducers.Response.ProducerState(7, 0, 0, 0, 0, startOffset);
        var partition =
            new DescribeProducers.Response.PartitionResponse(0, OK, null, List.of(producer));
        yield new DescribeProducers.Response(
            0, List.of(new DescribeProducers.Response.TopicResponse("t", List.of(partition))));
      }
      case LIST_TRANSACTIONS -> {
        onListing.run();
        yield new ListTransactions.Response(0, OK, List.of(), List.of());
      }
      case DESCRIBE_ACLS ->
          new DescribeAcls.Response(0, ErrorCode.SECURITY_DISABLED.code(), null, List.of());
      default -> throw new IllegalStateException(api.toString());
    };
  }

  private Metadata.Response metadata(String name, int leader) {
    var partition =
        new Metadata.Response.Partition(OK, 0, leader, -1, List.of(1), List.of(1), List.of());
    var topic =
        new Metadata.Response.Topic(
            OK, name, Uuid.ZERO, false, List.of(partition), Integer.MIN_VALUE);
    var broker = new Metadata.Response.Broker(1, "127.0.0.1", port, null);
    return new Metadata.Response(
        0, List.of(broker), null, 1, List.of(topic), Integer.MIN_VALUE, OK);
  }
}
