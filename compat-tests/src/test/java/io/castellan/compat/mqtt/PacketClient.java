package io.castellan.compat.mqtt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.amqp.AmqpNode;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * One MQTT connection, which reads only when it is asked to. It keeps messages apart from replies,
 * because the standard leaves their relative order open.
 */
final class PacketClient implements AutoCloseable {
  private static final PacketText CLOSED = PacketText.of("closed");
  private static final String SENTINEL = "$sentinel/";
  private static final AtomicInteger CLIENTS = new AtomicInteger();

  private final Socket socket;
  private final DataInputStream in;
  private final int level;
  private final Queue<PacketText> messages = new ArrayDeque<>();
  private final Queue<PacketText> replies = new ArrayDeque<>();
  private final String sentinelTopic = SENTINEL + CLIENTS.incrementAndGet() + "/";
  private final Set<String> awaitedSentinels = new HashSet<>();
  private int drains;
  private int lastId = 1000;

  PacketClient(Socket socket, int level) throws IOException {
    this.socket = socket;
    this.level = level;
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(Integer.getInteger("castellan.mqtt.timeout.ms", AmqpNode.TIMEOUT_MS));
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
  }

  boolean isOpen() {
    return !socket.isClosed();
  }

  /** Sends a packet, with a new id unless it has one. Returns the id. */
  int send(String line) throws IOException {
    PacketText packet = PacketText.of(line);
    packet = packet.type().equals("bytes") ? packet : packet.withDefault("id", ++lastId);
    socket.getOutputStream().write(packet.encode(level));
    return packet.number("id");
  }

  /** Sends a packet and completes its exchange, which must succeed. Returns the last reply. */
  PacketText call(String line) throws IOException {
    PacketText packet = PacketText.of(line);
    int id = send(line);
    return switch (packet.type() + (packet.type().equals("publish") ? packet.number("qos") : "")) {
      case "connect" -> expect("connack", 0);
      case "subscribe" -> expect("suback", id);
      case "unsubscribe" -> expect("unsuback", id);
      case "pingreq" -> expect("pingresp", 0);
      case "disconnect" -> expect("closed", 0);
      case "publish1" -> expect("puback", id);
      case "publish2" -> call("pubrel id=" + expect("pubrec", id).number("id"));
      case "pubrec" -> call("pubcomp id=" + expect("pubrel", id).number("id"));
      case "pubrel" -> expect("pubcomp", id);
      default -> call("pingreq");
    };
  }

  private PacketText expect(String type, int id) throws IOException {
    PacketText reply = reply();
    assertEquals(type + " " + id, reply.type() + " " + reply.number("id"), reply::toString);
    int firstError = type.equals("connack") ? 1 : 128;
    assertTrue(reply.codes().stream().allMatch(code -> code < firstError), reply::toString);
    return reply;
  }

  /** Returns the next packet that is not a message, or {@code closed}. */
  PacketText reply() throws IOException {
    while (replies.isEmpty() && isOpen()) {
      read();
    }
    return replies.isEmpty() ? CLOSED : replies.remove();
  }

  /** Returns the next message, and does not acknowledge it. */
  PacketText hold() throws IOException {
    while (messages.isEmpty()) {
      read();
    }
    return messages.remove();
  }

  /** Returns the next message, and acknowledges it. */
  PacketText take() throws IOException {
    PacketText message = hold();
    if (message.number("qos") > 0) {
      call((message.number("qos") == 1 ? "puback" : "pubrec") + " id=" + message.number("id"));
    }
    return message;
  }

  /** Returns the number of messages that have been read from the socket, but not handed out. */
  int unread() {
    return messages.size();
  }

  /** Takes all messages that precede a sentinel in each of the session's two queues. */
  List<PacketText> drain() throws IOException {
    if (drains++ == 0) {
      call("subscribe " + sentinelTopic + "0 " + sentinelTopic + "1,qos=1");
    }
    for (int qos = 0; qos < 2; qos++) {
      awaitedSentinels.add(sentinelTopic + qos + " " + drains + " " + qos);
      call("publish " + sentinelTopic + qos + " " + drains + " qos=1");
    }
    List<PacketText> taken = new ArrayList<>();
    while (!awaitedSentinels.isEmpty() || !messages.isEmpty()) {
      if (messages.isEmpty()) {
        read();
      } else {
        taken.add(take());
      }
    }
    call("pingreq");
    return taken;
  }

  /** Ends the connection without a DISCONNECT, and waits until the server has noticed. */
  void drop() throws IOException {
    socket.shutdownOutput();
    while (isOpen()) {
      read();
    }
  }

  private void read() throws IOException {
    assertTrue(isOpen(), () -> "The server has closed the connection, after " + replies);
    try {
      PacketText packet = PacketText.read(in, level);
      if (!packet.type().equals("publish")) {
        replies.add(packet);
      } else if (packet.words().get(1).startsWith(SENTINEL)) {
        awaitedSentinels.remove(
            packet.words().get(1) + " " + packet.words().get(2) + " " + packet.number("qos"));
        if (packet.number("qos") > 0) {
          send("puback id=" + packet.number("id"));
        }
      } else {
        messages.add(packet);
      }
    } catch (EOFException | SocketException e) {
      close();
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
