package io.castellan.server.stomp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import org.jspecify.annotations.Nullable;

/** A socket that sends frames as a test spells them. */
final class RawStompClient implements AutoCloseable {
  private final Socket socket = new Socket();
  private final StompDecoder decoder = new StompDecoder(64 << 20, command -> {});
  private final ByteBuf unread = Unpooled.wrappedBuffer(new byte[64 * 1024]).clear();

  RawStompClient(InetSocketAddress address) throws IOException {
    socket.setReceiveBufferSize(64 * 1024);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) Await.scaledTimeout(30).toMillis());
    socket.connect(address);
  }

  /** Returns a frame whose command and headers are separated by spaces. */
  static String frame(String head, String body) {
    return head.replace(' ', '\n') + "\n\n" + body + "\0";
  }

  static String text(StompFrame frame) {
    return new String(frame.body(), UTF_8);
  }

  RawStompClient write(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(UTF_8));
    return this;
  }

  RawStompClient send(String head) throws IOException {
    return write(frame(head, ""));
  }

  /** Sends a frame, and waits for its receipt. */
  void call(String head) throws IOException {
    call(head, "");
  }

  void call(String head, String body) throws IOException {
    write(frame(head + " receipt:call", body)).expect("RECEIPT");
  }

  /** Returns the next frame, or null once the server has closed the connection. */
  @Nullable StompFrame read() throws IOException {
    StompFrame frame = decoder.next(unread);
    try {
      while (frame == null
          && unread.clear().writeBytes(socket.getInputStream(), unread.capacity()) > 0) {
        frame = decoder.next(unread);
      }
    } catch (SocketException reset) {
      return null;
    }
    return frame;
  }

  StompFrame expect(String command) throws IOException {
    StompFrame frame = requireNonNull(read(), "the connection has closed");
    assertEquals(command, frame.command(), () -> frame.headers() + text(frame));
    return frame;
  }

  /** Expects an ERROR as the last frame, and returns its body. */
  String expectFatal(String message) throws IOException {
    StompFrame error = expect("ERROR");
    assertEquals(message, error.header("message"), text(error));
    assertNull(read());
    return text(error);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
