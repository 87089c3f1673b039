package io.castellan.server.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the limits on connections and on buffered request bodies. */
// Some sockets are opened in try-with-resources but never used, which would cause a compiler
// warning.
@SuppressWarnings("try")
@Timeout(60)
class HttpListenerLimitsTest {
  private static final int MAX_CONNECTIONS = 2;
  private static final int BUDGET_BYTES = 100;
  private static final int LARGE_BODY_BYTES = BufferedHttpBody.UNBUDGETED_BYTES + BUDGET_BYTES;

  private final NettyTransport transport = NettyTransport.open("http-test", 1);
  private final Semaphore budget = new Semaphore(BUDGET_BYTES);
  private final BlockingQueue<BufferedHttpBody> heldBodies = new LinkedBlockingQueue<>();
  private HttpListener listener;

  @BeforeEach
  void listen() throws IOException {
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    listener = HttpListener.bind(transport, address, 0, MAX_CONNECTIONS, null, this::handle);
  }

  @AfterEach
  void stop() {
    listener.close();
    transport.close();
  }

  /** A request for /hold gets no response. */
  private void handle(HttpCall request) {
    BufferedHttpBody.receive(
        request,
        LARGE_BODY_BYTES,
        budget,
        body -> {
          if (request.path().equals("/hold")) {
            heldBodies.add(body);
          } else {
            request.respond(200, null, "");
          }
        });
  }

  @Test
  void exceedingConnectionLimitClosesOldestConnectionAndServesNewOne() throws Exception {
    try (Socket oldest = post("/hold", 1)) {
      heldBodies.take();
      try (var _ = post("/hold", 1);
          Socket newest = post("/", 1)) {
        assertEquals("HTTP/1.1 200", status(newest));
        assertEquals(-1, oldest.getInputStream().read());
      }
    }
  }

  @Test
  void smallRequestBodyIsAcceptedWhenLargeBodiesExhaustMemoryBudget() throws Exception {
    try (var _ = post("/hold", LARGE_BODY_BYTES)) {
      heldBodies.take();
      assertEquals(0, budget.availablePermits());

      try (Socket small = post("/", 200)) {
        assertEquals("HTTP/1.1 200", status(small));
      }
    }
  }

  @Test
  void closingConnectionDiscardsRequestBodyAndReleasesItsMemory() throws Exception {
    try (var _ = post("/hold", LARGE_BODY_BYTES)) {
      BufferedHttpBody body = heldBodies.take();
      assertArrayEquals("x".repeat(LARGE_BODY_BYTES).getBytes(US_ASCII), body.bytes());

      listener.close();

      budget.acquire(BUDGET_BYTES);
      assertNull(body.bytes());
    }
  }

  private Socket post(String path, int bodyBytes) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), listener.address().getPort());
    socket.setSoTimeout(30_000);
    String head = "POST " + path + " HTTP/1.1\r\nContent-Length: " + bodyBytes + "\r\n\r\n";
    socket.getOutputStream().write((head + "x".repeat(bodyBytes)).getBytes(US_ASCII));
    return socket;
  }

  private static String status(Socket socket) throws IOException {
    return new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), US_ASCII);
  }
}
