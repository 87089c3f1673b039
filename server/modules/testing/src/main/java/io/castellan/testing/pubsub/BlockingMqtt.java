package io.castellan.testing.pubsub;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An anonymous MQTT 3.1.1 or 5 connection that sends nothing by itself, so that a test can cut it
 * between any two packets. A refusal is an {@link IOException}. Used by one thread.
 */
public final class BlockingMqtt implements AutoCloseable {
  /** The packet types, in the order of their codes. */
  public enum PacketType {
    RESERVED,
    CONNECT,
    CONNACK,
    PUBLISH,
    PUBACK,
    PUBREC,
    PUBREL,
    PUBCOMP,
    SUBSCRIBE,
    SUBACK,
    UNSUBSCRIBE,
    UNSUBACK,
    PINGREQ,
    PINGRESP,
    DISCONNECT
  }

  /**
   * A packet from the server.
   *
   * @param id the packet id, or the flags of a CONNACK
   */
  public record Packet(PacketType type, int flags, int id, String topic, String payload) {
    int qos() {
      return flags >> 1 & 3;
    }
  }

  /** A session expiry interval that outlasts any test. */
  public static final int DAY_SECONDS = 86_400;

  /** The flags of a PUBLISH. */
  static final int RETAIN = 1;

  public static final int QOS_1 = 2;
  static final int DUP = 8;

  private static final List<PacketType> TYPES = List.of(PacketType.values());
  private static final int SESSION_EXPIRY = 0x11;
  private static final int KEEP_ALIVE_SECONDS = 60;

  /** The packet id of the requests whose response is awaited at once. */
  private static final int REQUEST_ID = 0xffff;

  private final PolledSocket socket;
  private final boolean v5;
  private final ByteBuffer body = ByteBuffer.allocate(1024);
  private final Deque<Packet> skipped = new ArrayDeque<>();

  public BlockingMqtt(InetSocketAddress address, boolean v5, int timeoutMs) throws IOException {
    this.socket = new PolledSocket(address, timeoutMs);
    this.v5 = v5;
  }

  /** Logs in without a will, and returns whether a session was present. */
  public boolean connect(String clientId, boolean persistent) throws IOException {
    sendConnect(clientId, !persistent, persistent ? DAY_SECONDS : 0, "");
    return awaitConnAck();
  }

  /** Sends a CONNECT. Unless the will's topic is empty, it has a will with QoS 1. */
  public void sendConnect(String clientId, boolean clean, int expirySeconds, String willTopic)
      throws IOException {
    putText("MQTT");
    body.put((byte) (v5 ? 5 : 4));
    body.put((byte) ((clean ? 0x02 : 0) | (willTopic.isEmpty() ? 0 : 0x0c)));
    body.putShort((short) KEEP_ALIVE_SECONDS);
    if (v5) {
      body.put((byte) 5).put((byte) SESSION_EXPIRY).putInt(expirySeconds);
    }
    putText(clientId);
    if (!willTopic.isEmpty()) {
      putNoProperties();
      putText(willTopic);
      putText("gone");
    }
    send(PacketType.CONNECT, 0);
  }

  /** Returns whether a session was present. */
  public boolean awaitConnAck() throws IOException {
    return await(PacketType.CONNACK).id() == 1;
  }

  public void subscribe(String filter, int qos) throws IOException {
    body.putShort((short) REQUEST_ID);
    putNoProperties();
    putText(filter);
    body.put((byte) qos);
    send(PacketType.SUBSCRIBE, QOS_1);
    await(PacketType.SUBACK);
  }

  /** Publishes with QoS 1, and waits for the acknowledgement. */
  public void publish(String topic, String payload, boolean retain) throws IOException {
    sendPublish(REQUEST_ID, QOS_1 | (retain ? RETAIN : 0), topic, payload);
    await(PacketType.PUBACK);
  }

  public void sendPublish(int id, int flags, String topic, String payload) throws IOException {
    putText(topic);
    body.putShort((short) id);
    putNoProperties();
    body.put(payload.getBytes(UTF_8));
    send(PacketType.PUBLISH, flags);
  }

  /** Sends a PUBACK, PUBREC, PUBREL or PUBCOMP. */
  public void acknowledge(PacketType type, int id) throws IOException {
    body.putShort((short) id);
    send(type, type == PacketType.PUBREL ? QOS_1 : 0);
  }

  public void ping() throws IOException {
    send(PacketType.PINGREQ, 0);
    await(PacketType.PINGRESP);
  }

  /** Sends a DISCONNECT, and waits until the server closes the connection. */
  public void disconnect() throws IOException {
    send(PacketType.DISCONNECT, 0);
    if (!socket.isClosedWithin(socket.timeoutMs)) {
      throw new SocketTimeoutException("The connection is open after a DISCONNECT");
    }
  }

  /** Discards input, and returns whether the server has closed the connection. */
  boolean isClosed() {
    return socket.isClosedWithin(1);
  }

  /** Returns the next packet of a type, and keeps the others for later. */
  public Packet await(PacketType type) throws IOException {
    Packet packet = skipped.stream().filter(one -> one.type() == type).findFirst().orElse(null);
    if (packet != null) {
      skipped.remove(packet);
      return packet;
    }
    while ((packet = read(socket.timeoutMs)) != null) {
      if (packet.type() == type) {
        return packet;
      }
      skipped.add(packet);
    }
    throw new SocketTimeoutException("No " + type);
  }

  @Nullable Packet poll() throws IOException {
    return skipped.isEmpty() ? read(1) : skipped.remove();
  }

  private @Nullable Packet read(int waitMs) throws IOException {
    int first = socket.poll(waitMs);
    if (first < 0) {
      return null;
    }
    byte[] bytes = new byte[readVarInt(socket.input)];
    socket.input.readFully(bytes);
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    PacketType type = TYPES.get(first >> 4);
    String topic = type == PacketType.PUBLISH ? in.readUTF() : "";
    int id =
        switch (type) {
          case CONNACK -> in.readUnsignedByte();
          case PINGRESP, DISCONNECT -> 0;
          case PUBLISH -> (first & 6) == 0 ? 0 : in.readUnsignedShort();
          default -> in.readUnsignedShort();
        };
    if (v5 && (type == PacketType.PUBLISH || type == PacketType.SUBACK)) {
      in.skipNBytes(readVarInt(in));
    }
    int reason = type == PacketType.PUBLISH ? 0 : in.read();
    boolean refused =
        switch (type) {
          case DISCONNECT -> true;
          case CONNACK -> reason != 0;
          case PUBREL, PUBCOMP -> false; // An unknown packet id is normal after a reconnect.
          default -> reason >= 0x80;
        };
    if (refused) {
      throw new IOException(type + " with the reason " + reason);
    }
    String payload = type == PacketType.PUBLISH ? new String(in.readAllBytes(), UTF_8) : "";
    return new Packet(type, first & 15, id, topic, payload);
  }

  private static int readVarInt(DataInputStream in) throws IOException {
    int low = in.readUnsignedByte();
    return low < 0x80 ? low : (low & 0x7f) | readVarInt(in) << 7;
  }

  private void putText(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    body.putShort((short) bytes.length).put(bytes);
  }

  private void putNoProperties() {
    if (v5) {
      body.put((byte) 0);
    }
  }

  private void send(PacketType type, int flags) throws IOException {
    ByteArrayOutputStream packet = new ByteArrayOutputStream();
    packet.write(TYPES.indexOf(type) << 4 | flags);
    int length = body.position();
    for (; length >= 0x80; length >>= 7) {
      packet.write(length | 0x80);
    }
    packet.write(length);
    packet.write(body.array(), body.arrayOffset(), body.position());
    body.clear();
    socket.write(packet.toByteArray());
  }

  /** Closes the socket without a DISCONNECT. */
  @Override
  public void close() {
    socket.close();
  }
}
