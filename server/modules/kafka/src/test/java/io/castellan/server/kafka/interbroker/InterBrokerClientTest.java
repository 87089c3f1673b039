package io.castellan.server.kafka.interbroker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.PasswordSaslClientLogin;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.ClientSecurityInitializer;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.FreePorts;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.security.sasl.SaslException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the inter-broker client against a scripted socket. */
class InterBrokerClientTest {
  private static final int TIMEOUT_MS = 60_000;
  private static final String TOO_LARGE = "response too large: ";

  private final NettyTransport transport = NettyTransport.open("link-test", 1);
  private ServerSocket peer;
  private BrokerClient client;

  @BeforeEach
  void start() throws IOException {
    peer = new ServerSocket(FreePorts.free(), 5, InetAddress.getLoopbackAddress());
    client = newClient(transport, peer.getLocalPort(), TIMEOUT_MS);
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    peer.close();
    transport.close();
  }

  @Test
  void matchesResponsesToRequests() throws Exception {
    CompletableFuture<Short> first = sendStopReplica(1);
    CompletableFuture<Short> second = sendStopReplica(2);
    try (Socket socket = peer.accept()) {
      int firstCorrelationId = readRequest(socket);
      int secondCorrelationId = readRequest(socket);
      respond(socket, firstCorrelationId, 11);
      respond(socket, secondCorrelationId, 77);
      assertEquals((short) 11, await(first));
      assertEquals((short) 77, await(second));
    }
  }

  @Test
  void negotiatesOncePerConnectionAndKeepsTheOrderOfCalls() throws Exception {
    CompletableFuture<Short> first = callStopReplica();
    CompletableFuture<Short> second = callStopReplica();
    CompletableFuture<Short> lost;
    try (Socket socket = peer.accept()) {
      offer(socket, ApiKey.STOP_REPLICA, 3);
      respond(socket, readRequest(socket), 11);
      respond(socket, readRequest(socket), 77);
      assertEquals((short) 11, await(first));
      assertEquals((short) 77, await(second));
      lost = callStopReplica();
      readRequest(socket);
    }
    assertTrue(failureReason(lost).contains("closed the connection"));

    CompletableFuture<Short> afterDowngrade = callStopReplica();
    try (Socket socket = peer.accept()) {
      offer(socket, ApiKey.STOP_REPLICA, 2);
      assertTrue(failureReason(afterDowngrade).contains("does not support"));
    }
  }

  @Test
  void locatesTheBrokerAtEachAttempt() throws Exception {
    AtomicInteger attempts = new AtomicInteger();
    BrokerClient.Locator locator =
        () -> {
          if (attempts.incrementAndGet() == 1) {
            throw new IOException("not registered");
          }
          return new HostPort("127.0.0.1", peer.getLocalPort());
        };
    client =
        new BrokerClient(
            transport.eventLoops().next(),
            transport,
            Codecs.interpreted(),
            locator,
            new BrokerClientConfig("test", 2_000, TIMEOUT_MS, 1 << 20));
    assertEquals("not registered", failureReason(callStopReplica()));
    CompletableFuture<Short> next = callStopReplica();
    try (Socket socket = peer.accept()) {
      offer(socket, ApiKey.STOP_REPLICA, 3);
      respond(socket, readRequest(socket), 11);
      assertEquals((short) 11, await(next));
    }
  }

  private CompletableFuture<Short> callStopReplica() {
    var request = new StopReplica.Request(1, false, 1, -1, false, List.of(), List.of(), List.of());
    return client.send(
        KafkaCall.of(request, StopReplica.Response.class)
            .since(3)
            .map(StopReplica.Response::errorCode));
  }

  /** Responds to ApiVersions with that one API. */
  private static void offer(Socket socket, ApiKey api, int maxVersion) throws IOException {
    ByteBuffer frame =
        ByteBuffer.allocate(20)
            .putInt(16)
            .putInt(readRequest(socket, ApiKey.API_VERSIONS))
            .putShort((short) 0)
            .putInt(1);
    frame.putShort(api.id()).putShort((short) 0).putShort((short) maxVersion);
    socket.getOutputStream().write(frame.array());
  }

  @Test
  void failsInFlightRequestsOnDisconnectAndReconnects() throws Exception {
    CompletableFuture<Short> lost = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      readRequest(socket);
    }
    assertTrue(failureReason(lost).contains("closed the connection"), failureReason(lost));

    CompletableFuture<Short> next = sendStopReplica(2);
    try (Socket socket = peer.accept()) {
      respond(socket, readRequest(socket), 0);
      assertEquals((short) 0, await(next));
    }
  }

  /**
   * The client must log in again before its SASL session expires. Otherwise the other broker would
   * close the connection at the next request, and the outcome of that request would be unknown.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void renewsItsSaslSessionAfterTheRequestsInFlightOrElseReconnects(boolean accepted)
      throws Exception {
    client.close();
    NettyTransport secured =
        transport.withSecurity(
            new ClientSecurityInitializer(
                null,
                new PasswordSaslClientLogin("PLAIN", "kafka", "", "broker", "secret"),
                Codecs.interpreted()));
    client = newClient(secured, peer.getLocalPort(), 60_000);
    CompletableFuture<Boolean> disconnected = new CompletableFuture<>();
    client.setDisconnectListener(() -> disconnected.complete(true));

    CompletableFuture<Short> first = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      offer(socket, ApiKey.SASL_AUTHENTICATE, 1);
      answerLogin(socket, ErrorCode.NONE, 1);
      int firstCorrelationId = readRequest(socket);
      CompletableFuture<Short> second = sendStopReplica(2);
      CompletableFuture<Short> third = sendStopReplica(3);
      secured.eventLoops().submit(() -> {}).get();
      assertEquals(0, socket.getInputStream().available());
      respond(socket, firstCorrelationId, 11);
      assertEquals((short) 11, await(first));

      answerLogin(socket, accepted ? ErrorCode.NONE : ErrorCode.SASL_AUTHENTICATION_FAILED, 1);
      try (Socket next = accepted ? socket : peer.accept()) {
        if (!accepted) {
          offer(next, ApiKey.SASL_AUTHENTICATE, 1);
          answerLogin(next, ErrorCode.NONE, 0);
        }
        respond(next, readRequest(next), 77);
        respond(next, readRequest(next), 78);
        assertEquals((short) 77, await(second));
        assertEquals((short) 78, await(third));
        assertEquals(!accepted, disconnected.isDone());
      }
    }
  }

  @Test
  void slowSaslLoginDoesNotBlockEventLoop() throws Exception {
    CompletableFuture<Boolean> loginStarted = new CompletableFuture<>();
    CompletableFuture<String> kdc = new CompletableFuture<>();
    SaslClientLogin blockingLogin =
        new SaslClientLogin() {
          @Override
          public String mechanism() {
            return "GSSAPI";
          }

          @Override
          public ClientExchange newExchange(String host) throws SaslException {
            loginStarted.complete(true);
            throw new SaslException(kdc.join());
          }
        };
    client.close();
    NettyTransport secured =
        transport.withSecurity(
            new ClientSecurityInitializer(null, blockingLogin, Codecs.interpreted()));
    client = newClient(secured, peer.getLocalPort(), 60_000);
    CompletableFuture<Short> response = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      offer(socket, ApiKey.SASL_AUTHENTICATE, 0);
      acceptHandshake(socket);
      assertTrue(loginStarted.get(10, TimeUnit.SECONDS));
      boolean eventLoopResponsive =
          transport.eventLoops().submit(() -> {}).await(10, TimeUnit.SECONDS);
      kdc.complete("KDC is unreachable");
      assertTrue(eventLoopResponsive);
      assertTrue(failureReason(response).contains("KDC is unreachable"), failureReason(response));
    }
  }

  /** Accepts a SaslHandshake request with any mechanism. */
  private static void acceptHandshake(Socket socket) throws IOException {
    int correlationId = readRequest(socket, ApiKey.SASL_HANDSHAKE);
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(10);
    out.writeInt(correlationId);
    out.writeShort(0);
    out.writeInt(0); // The response lists no SASL mechanisms.
  }

  private static void answerLogin(Socket socket, ErrorCode error, long sessionMs)
      throws IOException {
    acceptHandshake(socket);
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    int correlationId = readRequest(socket, ApiKey.SASL_AUTHENTICATE);
    out.writeInt(20);
    out.writeInt(correlationId);
    out.writeShort(error.code());
    out.writeShort(-1); // A length of -1 encodes a null error message.
    out.writeInt(0); // The response carries an empty SASL token.
    out.writeLong(sessionMs);
    out.flush();
  }

  @Test
  void closesConnectionOnRequestTimeout() throws Exception {
    client.close();
    client = newClient(transport, peer.getLocalPort(), 1_000);
    CompletableFuture<Short> unanswered = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      readRequest(socket);
      assertTrue(
          failureReason(unanswered).contains("no response to StopReplica"),
          failureReason(unanswered));
      assertEquals(-1, socket.getInputStream().read());
    }
  }

  @Test
  void aTimeoutRenewsTheIdleConnectionsToThatHostOnce() throws Exception {
    CompletableFuture<Short> before = callStopReplica();
    try (Socket forgotten = peer.accept()) {
      offer(forgotten, ApiKey.STOP_REPLICA, 3);
      respond(forgotten, readRequest(forgotten), 11);
      assertEquals((short) 11, await(before));

      BrokerClient idle = client;
      client = newClient(transport, peer.getLocalPort(), 200);
      assertTrue(failureReason(sendStopReplica(1)).contains("no response to StopReplica"));
      peer.accept().close();
      client = idle;

      CompletableFuture<Short> after = callStopReplica();
      assertEquals(-1, forgotten.getInputStream().read());
      try (Socket renewed = peer.accept()) {
        offer(renewed, ApiKey.STOP_REPLICA, 3);
        respond(renewed, readRequest(renewed), 77);
        assertEquals((short) 77, await(after));
        CompletableFuture<Short> later = callStopReplica();
        respond(renewed, readRequest(renewed), 78);
        assertEquals((short) 78, await(later));
      }
    }
  }

  @Test
  void closesAnIdleConnectionAndOpensAnotherForTheNextRequest() throws Exception {
    client =
        new BrokerClient(
            transport.eventLoops().next(),
            transport,
            Codecs.interpreted(),
            "127.0.0.1",
            peer.getLocalPort(),
            new BrokerClientConfig("test", 2_000, 60_000, 1 << 20)
                .with(Map.of("connections.max.idle.ms", "100")));
    for (int error : new int[] {11, 77}) {
      CompletableFuture<Short> response = sendStopReplica(1);
      try (Socket socket = peer.accept()) {
        int correlationId = readRequest(socket);
        socket.setSoTimeout(300);
        assertThrows(SocketTimeoutException.class, socket.getInputStream()::read, "not idle yet");
        respond(socket, correlationId, error);
        assertEquals((short) error, await(response));
        socket.setSoTimeout(20_000);
        assertEquals(-1, socket.getInputStream().read());
      }
    }
  }

  @Test
  void rejectsResponseWithWrongCorrelationId() throws Exception {
    CompletableFuture<Short> response = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      respond(socket, readRequest(socket) + 5, 0);
      assertTrue(
          failureReason(response).contains("correlation id 5 (expected: 0)"),
          failureReason(response));
    }
  }

  @Test
  void rejectsOversizedResponse() throws Exception {
    CompletableFuture<Short> response = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      readRequest(socket);
      new DataOutputStream(socket.getOutputStream()).writeInt(1 << 30);
      assertTrue(
          failureReason(response).contains("frame length: 1073741824"), failureReason(response));
    }
  }

  @Test
  void reportsOversizedResponseOnlyForTheRequestThatItAnswers() throws Exception {
    client.close();
    client = newClient(transport, peer.getLocalPort(), 60_000);
    CompletableFuture<Short> first = sendStopReplica(1);
    CompletableFuture<Short> second = sendStopReplica(2);
    try (Socket socket = peer.accept()) {
      readRequest(socket);
      readRequest(socket);
      new DataOutputStream(socket.getOutputStream()).writeInt(1 << 30);
      assertTrue(failureReason(first).startsWith(TOO_LARGE), failureReason(first));
      assertFalse(failureReason(second).startsWith(TOO_LARGE), failureReason(second));
    }
  }

  @Test
  void errorNamesAddressOfUnreachableBroker() throws Exception {
    int closedPort = peer.getLocalPort();
    peer.close();
    assertTrue(
        failureReason(sendStopReplica(1))
            .contains("127.0.0.1:" + closedPort + ": cannot be reached"));
  }

  private static BrokerClient newClient(NettyTransport clientTransport, int port, int timeoutMs) {
    return new BrokerClient(
        clientTransport.eventLoops().next(),
        clientTransport,
        Codecs.interpreted(),
        "127.0.0.1",
        port,
        new BrokerClientConfig("test", 2_000, timeoutMs, 1 << 20));
  }

  private CompletableFuture<Short> sendStopReplica(int controllerEpoch) {
    CompletableFuture<Short> outcome = new CompletableFuture<>();
    client.send(
        ApiKey.STOP_REPLICA,
        3,
        new StopReplica.Request(
            1, false, controllerEpoch, -1, false, List.of(), List.of(), List.of()),
        StopReplica.Response.class,
        response -> outcome.complete(response.errorCode()),
        failure ->
            outcome.completeExceptionally(
                new IOException(
                    (failure.kind() == BrokerException.Kind.RESPONSE_TOO_LARGE ? TOO_LARGE : "")
                        + failure.getMessage())));
    return outcome;
  }

  /** Reads a StopReplica request and returns its correlation ID. */
  private static int readRequest(Socket socket) throws IOException {
    return readRequest(socket, ApiKey.STOP_REPLICA);
  }

  private static int readRequest(Socket socket, ApiKey expected) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] frame = in.readNBytes(in.readInt());
    assertEquals(expected.id(), (short) (frame[0] << 8 | frame[1]));
    return (frame[4] & 0xff) << 24 | (frame[5] & 0xff) << 16 | (frame[6] & 0xff) << 8 | frame[7];
  }

  private static void respond(Socket socket, int correlationId, int error) throws IOException {
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(9);
    out.writeInt(correlationId);
    out.writeByte(0); // No tagged fields in the header.
    out.writeShort(error);
    out.writeByte(1); // An empty compact array: the response has no partition errors.
    out.writeByte(0);
    out.flush();
  }

  private static short await(CompletableFuture<Short> outcome) throws Exception {
    return outcome.get(10, TimeUnit.SECONDS);
  }

  private static String failureReason(CompletableFuture<Short> outcome) throws Exception {
    try {
      return "responded with " + await(outcome);
    } catch (ExecutionException failed) {
      return String.valueOf(requireNonNull(failed.getCause()).getMessage());
    }
  }
}
