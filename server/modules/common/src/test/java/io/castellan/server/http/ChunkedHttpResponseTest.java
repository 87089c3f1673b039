package io.castellan.server.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests HTTP responses whose body is generated as the client reads it. */
@Timeout(60)
class ChunkedHttpResponseTest {
  private static final int LARGE_CHUNK_BYTES = 1 << 20;
  private static final String CHUNKED_HEAD =
      "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\ncontent-type: text/plain\r\n";
  private static final String CHUNKED_BODY = "3\r\none\r\n3\r\ntwo\r\n0\r\n\r\n";
  private static final String LAST_REQUEST = "GET / HTTP/1.1\r\nConnection: close\r\n\r\n";
  private static final String LAST_RESPONSE =
      CHUNKED_HEAD + "connection: close\r\n\r\n" + CHUNKED_BODY;

  private final NettyTransport transport = NettyTransport.open("http-test", 1);
  private final AtomicLong generatedBytes = new AtomicLong();
  private final CountDownLatch requestEnded = new CountDownLatch(1);
  private HttpListener listener;

  @BeforeEach
  void listen() throws IOException {
    listener = bind(0);
  }

  @AfterEach
  void stop() {
    listener.close();
    transport.close();
  }

  private HttpListener bind(long idleMs) throws IOException {
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    return HttpListener.bind(transport, address, idleMs, this::handle);
  }

  private void handle(HttpCall request) {
    request.onEnd(requestEnded::countDown);
    Stream<byte[]> chunks =
        switch (request.path()) {
          case "/endless" -> Stream.generate(this::largeChunk);
          case "/failing" -> Stream.of("one", "").map(ChunkedHttpResponseTest::bytesOrFail);
          default -> Stream.of("one", "two").map(ChunkedHttpResponseTest::bytesOrFail);
        };
    request.respondInChunks("text/plain", chunks.iterator());
  }

  private byte[] largeChunk() {
    generatedBytes.addAndGet(LARGE_CHUNK_BYTES);
    return new byte[LARGE_CHUNK_BYTES];
  }

  private static byte[] bytesOrFail(String text) {
    if (text.isEmpty()) {
      throw new IllegalStateException("Injected failure");
    }
    return text.getBytes(US_ASCII);
  }

  @Test
  void connectionServesNextRequestAfterChunkedResponse() throws IOException {
    assertEquals(
        CHUNKED_HEAD + "\r\n" + CHUNKED_BODY + LAST_RESPONSE,
        exchange("GET / HTTP/1.1\r\n\r\n" + LAST_REQUEST));
  }

  @Test
  void headRequestGeneratesNoBody() throws IOException {
    assertEquals(
        CHUNKED_HEAD + "\r\n" + LAST_RESPONSE,
        exchange("HEAD /endless HTTP/1.1\r\n\r\n" + LAST_REQUEST));
    assertEquals(0, generatedBytes.get());
  }

  @Test
  void http10ClientGetsUnencodedBodyThatEndsWithTheConnection() throws IOException {
    assertEquals(
        "HTTP/1.1 200 OK\r\ncontent-type: text/plain\r\nconnection: close\r\n\r\nonetwo",
        exchange("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"));
  }

  @Test
  void failureWhileGeneratingBodyClosesConnectionWithoutLastChunk() throws IOException {
    assertEquals(CHUNKED_HEAD + "\r\n3\r\none\r\n", exchange("GET /failing HTTP/1.1\r\n\r\n"));
  }

  @Test
  void clientThatDoesNotReadStopsBodyGenerationAndTimesOut() throws Exception {
    listener.close();
    listener = bind(1_000);
    try (Socket socket = send("GET /endless HTTP/1.1\r\n\r\n")) {
      requestEnded.await();
      long receivedBytes = socket.getInputStream().readAllBytes().length;

      assertTrue(generatedBytes.get() <= receivedBytes + LARGE_CHUNK_BYTES);
    }
  }

  private String exchange(String requests) throws IOException {
    try (Socket socket = send(requests)) {
      return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    }
  }

  private Socket send(String requests) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), listener.address().getPort());
    socket.setSoTimeout(30_000);
    socket.getOutputStream().write(requests.getBytes(US_ASCII));
    return socket;
  }
}
