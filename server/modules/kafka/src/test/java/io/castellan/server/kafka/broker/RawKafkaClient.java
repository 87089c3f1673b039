package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.ResponseHeader;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.FieldSchema;
import io.castellan.kafka.protocol.schema.FieldType;
import io.castellan.kafka.protocol.schema.MessageSchema;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A blocking test client that can send any Kafka API in any version. */
public final class RawKafkaClient implements AutoCloseable {
  private static final int TIMEOUT_MS = 20_000;

  /**
   * An allocator without leak detection, which would record a stack trace for each field of a large
   * request.
   */
  private static final ByteBufAllocator UNTRACKED = new UnpooledByteBufAllocator(false, true);

  private final Codecs codecs = Codecs.interpreted();
  private final Socket socket;
  private final DataInputStream in;
  private int correlationId;

  public RawKafkaClient(InetSocketAddress address) throws IOException {
    this(address, 1 << 16);
  }

  /**
   * Connects to a broker.
   *
   * @param receiveBytes the size of the socket receive buffer
   */
  RawKafkaClient(InetSocketAddress address, int receiveBytes) throws IOException {
    socket = new Socket();
    socket.setReceiveBufferSize(receiveBytes);
    socket.connect(address);
    socket.setSoTimeout(TIMEOUT_MS);
    in = new DataInputStream(socket.getInputStream());
  }

  /**
   * Sends a request and reads its complete response.
   *
   * @param responseType the response class of {@code api}
   * @param request the request; fields that the version lacks are omitted
   */
  public <R extends Record> R sendAndReceive(
      Class<R> responseType, ApiKey api, int version, Record request) throws IOException {
    return responseType.cast(receive(api, version, send(api, version, request)));
  }

  /** Sends a request without waiting for the response, and returns its correlation ID. */
  int send(ApiKey api, int version, Record request) throws IOException {
    return send(api, version, "wire-client", request);
  }

  int send(ApiKey api, int version, String clientId, Record request) throws IOException {
    socket.getOutputStream().write(frame(api, version, clientId, request));
    return correlationId;
  }

  /**
   * Sends a request without first removing the fields that its API version lacks, which is faster
   * for a large request. The request must not use such fields.
   */
  int sendAsIs(ApiKey api, int version, Record request) throws IOException {
    socket.getOutputStream().write(write(api, version, "wire-client", request));
    return correlationId;
  }

  /**
   * Sends a request with invalid UTF-8 and waits for the broker to close the connection.
   *
   * @param clientId the client ID; every 0x01 byte in it and in the request is sent as 0xFF
   */
  void sendInvalidUtf8(ApiKey api, int version, String clientId, Record request)
      throws IOException {
    byte[] frame = frame(api, version, clientId, request);
    for (int i = 14; i < frame.length; i++) {
      frame[i] = frame[i] == 1 ? -1 : frame[i];
    }
    socket.getOutputStream().write(frame);
    if (in.read() != -1) {
      throw new AssertionError(
          api + " v" + version + ": expected the connection to close, but got a response");
    }
  }

  /** Returns the encoded request, including its length prefix. */
  byte[] frame(ApiKey api, int version, String clientId, Record request) {
    return write(
        api,
        version,
        clientId,
        restrictToVersion(MessageSchema.of(request.getClass(), version), request));
  }

  // The cast is safe because request.getClass() is the class of the type parameter Q.
  @SuppressWarnings("unchecked")
  private <Q extends Record> byte[] write(ApiKey api, int version, String clientId, Q request) {
    List<Object> parts = new ArrayList<>();
    OutboundFrame.request(
            UNTRACKED,
            new RequestHeader(api, (short) version, ++correlationId, clientId),
            codecs.of((Class<Q>) request.getClass(), version),
            request)
        .transferTo(parts);
    ByteBuf frame = UNTRACKED.buffer();
    for (Object part : parts) {
      ByteBuf bytes = (ByteBuf) part;
      frame.writeBytes(bytes);
      bytes.release();
    }
    return ByteBufUtil.getBytes(frame);
  }

  /**
   * Reads the next response and checks that it has the expected correlation ID and no trailing
   * bytes.
   */
  Record receive(ApiKey api, int version, int expectedId) throws IOException {
    byte[] bytes;
    try {
      bytes = new byte[in.readInt()];
    } catch (EOFException closed) {
      throw new AssertionError(
          api + " v" + version + ": expected a response, but the connection was closed", closed);
    }
    in.readFully(bytes);
    ByteBuf frame = Unpooled.wrappedBuffer(bytes);
    ResponseHeader header = ResponseHeader.read(frame, api.responseHeaderVersion(version));
    Record response = codecs.of(responseType(api), version).read(frame);
    if (header.correlationId() != expectedId || frame.isReadable()) {
      throw new AssertionError(
          api
              + " v"
              + version
              + ": wrong correlation ID or trailing bytes in response: "
              + response);
    }
    return response;
  }

  private static Class<? extends Record> responseType(ApiKey api) {
    String name = "io.castellan.kafka.protocol.message." + api.displayName() + "$Response";
    try {
      return Class.forName(name).asSubclass(Record.class);
    } catch (ClassNotFoundException e) {
      throw new AssertionError(name, e);
    }
  }

  /** Returns a copy of the message with the default value in every field that the version lacks. */
  static <T extends Record> T restrictToVersion(MessageSchema schema, T message) {
    RecordComponent[] components = message.getClass().getRecordComponents();
    @Nullable Object[] values = new @Nullable Object[components.length];
    try {
      for (FieldSchema field : schema.fields()) {
        Object value = field.accessor().invoke(message);
        boolean encodable = field.present() && (value != null || field.nullable());
        values[field.index()] =
            encodable ? restrictToVersion(field.type(), value) : field.defaultValue();
      }
      // The cast is safe because message.getClass() is the class of the type parameter T.
      @SuppressWarnings("unchecked")
      Constructor<T> canonical =
          (Constructor<T>)
              message
                  .getClass()
                  .getDeclaredConstructor(
                      Arrays.stream(components)
                          .map(RecordComponent::getType)
                          .toArray(Class<?>[]::new));
      return canonical.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(schema.toString(), e);
    }
  }

  private static @Nullable Object restrictToVersion(FieldType type, @Nullable Object value) {
    if (value instanceof Record message && type instanceof FieldType.Struct struct) {
      return restrictToVersion(struct.schema(), message);
    }
    if (value instanceof List<?> list && type instanceof FieldType.ArrayOf array) {
      return list.stream().map(element -> restrictToVersion(array.element(), element)).toList();
    }
    return value;
  }

  /**
   * Closes the connection with a TCP reset, as happens when a process is killed with unread input.
   */
  void reset() throws IOException {
    socket.setOption(StandardSocketOptions.SO_LINGER, 0);
    socket.close();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
