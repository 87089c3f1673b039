package io.castellan.server.kafka.interbroker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.JdkLogin;
import io.castellan.server.auth.SaslLogin;
import io.castellan.server.net.Transport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import javax.security.sasl.SaslException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the inter-broker client against a scripted socket. */
class BrokerLinkTest {
  private static final int TIMEOUT_MS = 400;

  private final Transport transport = Transport.open("link-test", 1);
  private ServerSocket peer;
  private BrokerLink link;

  @BeforeEach
  void start() throws IOException {
    peer = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    link = link(transport, peer.getLocalPort(), TIMEOUT_MS);
  }

  @AfterEach
  void stop() throws IOException {
    link.close();
    peer.close();
    transport.close();
  }

  @Test
  void matchesResponsesToRequests() throws Exception {
    CompletableFuture<Short> first = sendStopReplica(1);
    CompletableFuture<Short> second = sendStopReplica(2);
    try (Socket socket = peer.accept()) {
      int one = readRequest(socket);
      int two = readRequest(socket);
      answer(socket, one, 11);
      answer(socket, two, 77);
      assertEquals((short) 11, soon(first));
      assertEquals((short) 77, soon(second));
    }
  }

  @Test
  void failsInFlightRequestsOnDisconnectAndReconnects() throws Exception {
    CompletableFuture<Short> lost = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      readRequest(socket);
    }
    assertTrue(reason(lost).contains("closed the connection"), reason(lost));

    CompletableFuture<Short> next = sendStopReplica(2);
    try (Socket socket = peer.accept()) {
      answer(socket, readRequest(socket), 0);
      assertEquals((short) 0, soon(next));
    }
  }

  /**
   * Otherwise the other broker would close the connection on a request whose outcome is then
   * unknown.
   */
  @Test
  void reconnectsBeforeSaslSessionExpires() throws Exception {
    link.close();
    Transport secured =
        transport.securedBy(
            new LinkSecurity(
                null,
                new JdkLogin("PLAIN", "kafka", "", "broker", "secret"),
                1,
                Codecs.interpreted()));
    link = link(secured, peer.getLocalPort(), 60_000);
    CompletableFuture<Boolean> told = new CompletableFuture<>();
    link.onBroken(() -> told.complete(true));

    CompletableFuture<Short> first = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      logIn(socket);
      int one = readRequest(socket);
      // There is one event loop, so the session timer has fired once this later task has run.
      secured.eventLoops().next().schedule(() -> {}, 1, TimeUnit.MILLISECONDS).get();
      CompletableFuture<Short> second = sendStopReplica(2);
      answer(socket, one, 11);
      assertEquals((short) 11, soon(first));
      assertEquals(-1, socket.getInputStream().read());
      try (Socket next = peer.accept()) {
        logIn(next);
        answer(next, readRequest(next), 77);
        assertEquals((short) 77, soon(second));
      }
    }
    assertTrue(told.get(10, TimeUnit.SECONDS));
  }

  @Test
  void slowLoginDoesNotBlockEventLoopAndReportsItsFailure() throws Exception {
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    CompletableFuture<String> kdc = new CompletableFuture<>();
    SaslLogin waiting =
        new SaslLogin() {
          @Override
          public String mechanism() {
            return "GSSAPI";
          }

          @Override
          public Attempt begin(String host) throws SaslException {
            begun.complete(true);
            throw new SaslException(kdc.join());
          }
        };
    link.close();
    Transport secured =
        transport.securedBy(new LinkSecurity(null, waiting, 0, Codecs.interpreted()));
    link = link(secured, peer.getLocalPort(), 60_000);
    CompletableFuture<Short> asked = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      agree(socket);
      assertTrue(begun.get(10, TimeUnit.SECONDS));
      boolean free = transport.eventLoops().submit(() -> {}).await(10, TimeUnit.SECONDS);
      kdc.complete("KDC is unreachable");
      assertTrue(free);
      assertTrue(reason(asked).contains("KDC is unreachable"), reason(asked));
    }
  }

  /** Accepts a SaslHandshake request with any mechanism. */
  private static void agree(Socket socket) throws IOException {
    int handshake = readRequest(socket, ApiKey.SASL_HANDSHAKE);
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(10);
    out.writeInt(handshake);
    out.writeShort(0);
    out.writeInt(0); // Empty mechanism list.
  }

  /** Accepts a SASL login with any credentials. */
  private static void logIn(Socket socket) throws IOException {
    agree(socket);
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    int token = readRequest(socket, ApiKey.SASL_AUTHENTICATE);
    out.writeInt(12);
    out.writeInt(token);
    out.writeShort(0);
    out.writeShort(-1); // Null error message.
    out.writeInt(0); // Empty token.
    out.flush();
  }

  @Test
  void closesConnectionOnRequestTimeout() throws Exception {
    CompletableFuture<Short> never = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      readRequest(socket);
      assertTrue(reason(never).contains("no response to StopReplica"), reason(never));
      assertEquals(-1, socket.getInputStream().read());
    }
  }

  @Test
  void rejectsResponseWithWrongCorrelationId() throws Exception {
    CompletableFuture<Short> asked = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      answer(socket, readRequest(socket) + 5, 0);
      assertTrue(reason(asked).contains("correlation id 5 (expected: 0)"), reason(asked));
    }
  }

  @Test
  void rejectsOversizedResponse() throws Exception {
    CompletableFuture<Short> asked = sendStopReplica(1);
    try (Socket socket = peer.accept()) {
      readRequest(socket);
      new DataOutputStream(socket.getOutputStream()).writeInt(1 << 30);
      assertTrue(reason(asked).contains("frame length: 1073741824"), reason(asked));
    }
  }

  @Test
  void includesAddressWhenBrokerIsUnreachable() throws Exception {
    int gone = peer.getLocalPort();
    peer.close();
    assertTrue(reason(sendStopReplica(1)).contains("127.0.0.1:" + gone + ": cannot be reached"));
  }

  private static BrokerLink link(Transport through, int port, int timeoutMs) {
    return new BrokerLink(
        through.eventLoops().next(),
        through,
        Codecs.interpreted(),
        "127.0.0.1",
        port,
        new LinkSettings("test", 2_000, timeoutMs, 1 << 20));
  }

  private CompletableFuture<Short> sendStopReplica(int controllerEpoch) {
    CompletableFuture<Short> outcome = new CompletableFuture<>();
    link.send(
        ApiKey.STOP_REPLICA,
        3,
        new StopReplica.Request(
            1, false, controllerEpoch, -1, false, List.of(), List.of(), List.of()),
        StopReplica.Response.class,
        new Reply<>() {
          @Override
          public void onAnswer(StopReplica.Response answer) {
            outcome.complete(answer.errorCode());
          }

          @Override
          public void onFailure(String reason) {
            outcome.completeExceptionally(new IOException(reason));
          }
        });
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

  private static void answer(Socket socket, int correlationId, int error) throws IOException {
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(9);
    out.writeInt(correlationId);
    out.writeByte(0); // No tagged fields in the header.
    out.writeShort(error);
    out.writeByte(1); // No partition errors.
    out.writeByte(0);
    out.flush();
  }

  private static short soon(CompletableFuture<Short> outcome) throws Exception {
    return outcome.get(10, TimeUnit.SECONDS);
  }

  private static String reason(CompletableFuture<Short> outcome) throws Exception {
    try {
      return "responded with " + soon(outcome);
    } catch (ExecutionException failed) {
      return String.valueOf(requireNonNull(failed.getCause()).getMessage());
    }
  }
}
