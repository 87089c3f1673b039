package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A blocking connection to a broker that can send any request in any version and decode the
 * response.
 */
public final class RawKafkaConnection implements AutoCloseable {
  private static final int FIRST_FLEXIBLE_HEADER = 1;
  private static final Codecs CODECS = Codecs.interpreted();
  private final int port;
  private Socket socket;
  private DataInputStream in;

  /** Connects to a port on 127.0.0.1. */
  public RawKafkaConnection(int port) throws IOException {
    this.port = port;
    this.socket = connect();
    this.in = input();
  }

  private Socket connect() throws IOException {
    Socket connected = new Socket(InetAddress.getLoopbackAddress(), port);
    connected.setSoTimeout(60_000);
    return connected;
  }

  private DataInputStream input() throws IOException {
    return new DataInputStream(new BufferedInputStream(socket.getInputStream()));
  }

  /** Sends a request without reading a response. */
  <Q extends Record> void send(ApiKey api, int version, Q request) throws IOException {
    write(encode(api, version, request));
  }

  /** Encodes a request as a complete frame. */
  public static <Q extends Record> byte[] encode(ApiKey api, int version, Q request) {
    // the cast is safe, because request classes have no type parameters
    @SuppressWarnings("unchecked")
    Class<Q> type = (Class<Q>) request.getClass();
    OutboundFrame frame =
        OutboundFrame.request(
            UnpooledByteBufAllocator.DEFAULT,
            new RequestHeader(api, (short) version, 1, "tests"),
            CODECS.of(type, version),
            request);
    List<Object> parts = new ArrayList<>();
    frame.transferTo(parts);
    byte[] bytes = new byte[frame.sizeInBytes()];
    int position = 0;
    for (Object part : parts) {
      ByteBuf buffer = (ByteBuf) part;
      int length = buffer.readableBytes();
      buffer.readBytes(bytes, position, length);
      position += length;
      buffer.release();
    }
    return bytes;
  }

  /** Sends a frame produced by {@link #encode}. */
  public void write(byte[] request) throws IOException {
    socket.getOutputStream().write(request);
  }

  /** Reads the next response frame, which can be passed to {@link #decode}. */
  public byte[] read() throws IOException {
    byte[] bytes = new byte[in.readInt()];
    in.readFully(bytes);
    return bytes;
  }

  /** Decodes a response frame. */
  public static <R extends Record> R decode(
      ApiKey api, int version, Class<R> responseType, byte[] bytes) {
    boolean tagged = api.responseHeaderVersion(version) >= FIRST_FLEXIBLE_HEADER;
    int header = Integer.BYTES + (tagged ? 1 : 0);
    return CODECS
        .of(responseType, version)
        .read(Unpooled.wrappedBuffer(bytes, header, bytes.length - header));
  }

  /**
   * Sends a request and returns its response. If the broker closes the connection, reconnects and
   * returns null.
   */
  public <Q extends Record, R extends Record> @Nullable R sendAndReceive(
      ApiKey api, int version, Q request, Class<R> responseType) throws IOException {
    send(api, version, request);
    try {
      return decode(api, version, responseType, read());
    } catch (EOFException | SocketException closed) {
      socket.close();
      socket = connect();
      in = input();
      return null;
    }
  }

  /** Repeats a request while its response is retriable, and returns the last response. */
  static <R> R retry(Callable<R> request, Predicate<R> isRetriable) {
    List<R> last = new ArrayList<>();
    Await.strictly(
        "a response that is not retriable",
        () -> {
          R response = request.call();
          return !isRetriable.test(response) && last.add(response);
        });
    return last.get(0);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
