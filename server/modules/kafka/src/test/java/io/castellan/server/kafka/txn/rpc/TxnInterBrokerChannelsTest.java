package io.castellan.server.kafka.txn.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.WriteTxnMarkers;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Request.WritableTxnMarker;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerPartitionResult;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerResult;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerTopicResult;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.txn.core.TxnMarkerOutcome;
import io.castellan.server.kafka.txn.core.TxnMarkers;
import io.castellan.server.kafka.txn.core.TxnProducer;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.net.NettyTransport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the batching and failure handling of {@link TxnMarkerChannel} and {@link
 * AddPartitionsToTxnChannel} against a scripted broker socket.
 */
class TxnInterBrokerChannelsTest {
  private static final int TIMEOUT_MS = 20_000;
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final Codecs CODECS = Codecs.interpreted();

  private final NettyTransport transport = NettyTransport.open("txn-channels-test", 1);
  private final EventLoop loop = transport.eventLoops().next();
  private ServerSocket broker;
  private BrokerClient client;

  @BeforeEach
  void start() throws IOException {
    broker = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    broker.setSoTimeout(TIMEOUT_MS);
    client =
        new BrokerClient(
            loop,
            transport,
            CODECS,
            "127.0.0.1",
            broker.getLocalPort(),
            new BrokerClientConfig("test", TIMEOUT_MS, 60_000, 1 << 20));
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    broker.close();
    transport.close();
  }

  @Test
  void retriesTransactionMarkersThatAreMissingFromResponse() throws Exception {
    TxnMarkerChannel channel = new TxnMarkerChannel(client, loop);
    List<Future<TxnMarkerOutcome>> outcomes =
        List.of(send(channel, 7), send(channel, 3), send(channel, 7), send(channel, 5));
    // Wait until the event loop has queued all four markers. Otherwise it could read the first
    // response earlier and batch the markers differently.
    loop.submit(() -> {}).sync();
    TxnMarkerOutcome written = TxnMarkerSender.outcomeOf(ErrorCode.NONE);
    try (Socket socket = accept()) {
      respond(socket, apiVersions(ApiKey.WRITE_TXN_MARKERS, 1));
      assertEquals(List.of(7L, 3L), producerIds(respond(socket, markerWritten(3))));
      assertEquals(List.of(7L, 5L), producerIds(respond(socket, markerWritten(7))));

      assertEquals(TxnMarkerOutcome.RETRY, await(outcomes.get(0)));
      assertEquals(written, await(outcomes.get(1)));
      assertEquals(written, await(outcomes.get(2)));
      assertEquals(TxnMarkerOutcome.RETRY, await(outcomes.get(3)));
    }
  }

  @Test
  void reconnectsToCoordinatorAfterConnectionDropsDuringApiVersionsRequest() throws Exception {
    AddPartitionsToTxnChannel channel = new AddPartitionsToTxnChannel(client, loop);
    Future<ErrorCode> notNegotiated = submit(channel, true);
    try (Socket socket = accept()) {
      readRequest(socket);
    }
    assertEquals(ErrorCode.COORDINATOR_NOT_AVAILABLE, await(notNegotiated));

    Future<ErrorCode> withoutResponse = submit(channel, true);
    try (Socket socket = accept()) {
      respond(socket, apiVersions(ApiKey.ADD_PARTITIONS_TO_TXN, 5));
      assertEquals(ApiKey.ADD_PARTITIONS_TO_TXN.id(), readRequest(socket).readShort());
    }
    assertEquals(ErrorCode.COORDINATOR_NOT_AVAILABLE, await(withoutResponse));
  }

  @Test
  void skipsTransactionVerificationWhenCoordinatorIsTooOldToSupportIt() throws Exception {
    AddPartitionsToTxnChannel channel = new AddPartitionsToTxnChannel(client, loop);
    Future<ErrorCode> verification = submit(channel, false);
    try (Socket socket = accept()) {
      respond(socket, apiVersions(ApiKey.ADD_PARTITIONS_TO_TXN, 3));
      assertEquals(ErrorCode.NONE, await(verification));
      assertEquals(ErrorCode.UNSUPPORTED_VERSION, await(submit(channel, true)));
    }
  }

  private static Future<TxnMarkerOutcome> send(TxnMarkerChannel channel, long producerId) {
    CompletableFuture<TxnMarkerOutcome> result = new CompletableFuture<>();
    channel.send(
        new TxnMarkers("txn", producerId, (short) 0, true, false, 0, Set.of(PARTITION)),
        List.of(PARTITION),
        (partition, outcome) -> result.complete(outcome));
    return result;
  }

  private static Future<ErrorCode> submit(AddPartitionsToTxnChannel channel, boolean adds) {
    CompletableFuture<ErrorCode> result = new CompletableFuture<>();
    channel.submit(
        new AddPartitionsToTxnBatcher.BatchKey(new TxnProducer("txn", 1, (short) 0), adds),
        List.of(PARTITION),
        errors -> result.complete(errors.apply(PARTITION)));
    return result;
  }

  private static <T> T await(Future<T> future) throws Exception {
    return future.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  private Socket accept() throws IOException {
    Socket socket = broker.accept();
    socket.setSoTimeout(TIMEOUT_MS);
    return socket;
  }

  /** Returns an ApiVersions v0 response that lists one API. */
  private static ByteBuf apiVersions(ApiKey api, int maxVersion) {
    return Unpooled.buffer()
        .writeShort(0)
        .writeInt(1)
        .writeShort(api.id())
        .writeShort(0)
        .writeShort(maxVersion);
  }

  /** Returns a WriteTxnMarkers v1 response, preceded by the empty tagged fields of its header. */
  private static ByteBuf markerWritten(long producerId) {
    WritableTxnMarkerTopicResult topic =
        new WritableTxnMarkerTopicResult(
            "t", List.of(new WritableTxnMarkerPartitionResult(0, ErrorCode.NONE.code())));
    ByteBuf out = Unpooled.buffer().writeByte(0);
    CODECS
        .of(WriteTxnMarkers.Response.class, (short) 1)
        .write(
            new WriteTxnMarkers.Response(
                List.of(new WritableTxnMarkerResult(producerId, List.of(topic)))),
            out);
    return out;
  }

  private static List<Long> producerIds(ByteBuf request) {
    // Skip the API key, API version and correlation id of the request header.
    request.skipBytes(8);
    // Skip the client id and the empty tagged fields of the request header.
    request.skipBytes(request.readShort() + 1);
    return CODECS.of(WriteTxnMarkers.Request.class, (short) 1).read(request).markers().stream()
        .map(WritableTxnMarker::producerId)
        .toList();
  }

  private static ByteBuf readRequest(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    return Unpooled.wrappedBuffer(in.readNBytes(in.readInt()));
  }

  /** Responds to the next request on the socket and returns that request. */
  private static ByteBuf respond(Socket socket, ByteBuf body) throws IOException {
    ByteBuf request = readRequest(socket);
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(4 + body.readableBytes());
    out.writeInt(request.getInt(4)); // Echo the request's correlation id.
    out.write(ByteBufUtil.getBytes(body));
    out.flush();
    return request;
  }
}
