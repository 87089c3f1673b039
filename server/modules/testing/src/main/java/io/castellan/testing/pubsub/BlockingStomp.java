package io.castellan.testing.pubsub;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A STOMP 1.2 connection for text, which sends nothing by itself. Headers are given as {@code
 * name:value}, and stay escaped. An ERROR is an {@link IOException}. Used by one thread.
 */
public final class BlockingStomp implements AutoCloseable {
  /** A frame from the server. */
  public record Frame(String command, List<String> headers, String body) {
    public String header(String name) {
      return headers.stream()
          .filter(line -> line.startsWith(name + ":"))
          .findFirst()
          .orElseThrow()
          .substring(name.length() + 1);
    }
  }

  private final PolledSocket socket;
  private final Deque<Frame> skipped = new ArrayDeque<>();

  /** Logs in as guest. */
  public BlockingStomp(InetSocketAddress address, int timeoutMs) throws IOException {
    socket = new PolledSocket(address, timeoutMs);
    try {
      // With heart-beats, the server notices a close that the network has lost.
      send(
          "CONNECT",
          "",
          "accept-version:1.2",
          "host:/",
          "login:guest",
          "passcode:guest",
          "heart-beat:0,5000");
      await("CONNECTED");
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  public void send(String command, String body, String... headers) throws IOException {
    socket.write(
        (command + "\n" + String.join("\n", headers) + "\n\n" + body + "\0").getBytes(UTF_8));
  }

  /** Sends a frame, and waits for its receipt. No other receipt may be outstanding. */
  public void call(String command, String body, String... headers) throws IOException {
    send(command, body, String.join("\n", headers), "receipt:call");
    await("RECEIPT");
  }

  public void disconnect() throws IOException {
    send("DISCONNECT", "", "receipt:call");
    await("RECEIPT");
  }

  /** Starts or resumes a durable subscription to a topic. */
  public void subscribe(String id, String topic, String ackMode, int prefetch) throws IOException {
    call("SUBSCRIBE", "", durable(id, topic), "ack:" + ackMode, "prefetch-count:" + prefetch);
  }

  void unsubscribe(String id, String topic) throws IOException {
    call("UNSUBSCRIBE", "", durable(id, topic));
  }

  private static String durable(String id, String topic) {
    return String.join(
        "\n", "id:" + id, "destination:/topic/" + topic, "durable:true", "auto-delete:false");
  }

  /** Returns the next frame with a command, and keeps the others for later. */
  public Frame await(String command) throws IOException {
    Frame frame =
        skipped.stream().filter(one -> one.command().equals(command)).findFirst().orElse(null);
    if (frame != null) {
      skipped.remove(frame);
      return frame;
    }
    while ((frame = read(socket.timeoutMs)) != null) {
      if (frame.command().equals(command)) {
        return frame;
      }
      skipped.add(frame);
    }
    throw new SocketTimeoutException("No " + command);
  }

  @Nullable Frame poll() throws IOException {
    return skipped.isEmpty() ? read(1) : skipped.remove();
  }

  private @Nullable Frame read(int waitMs) throws IOException {
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    int next = socket.poll(waitMs);
    while (next == '\n') {
      next =
          socket.poll(
              (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime())));
    }
    if (next < 0) {
      return null;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (; next != 0; next = socket.input.readUnsignedByte()) {
      bytes.write(next);
    }
    String[] parts = bytes.toString(UTF_8).split("\n\n", 2);
    List<String> lines = parts[0].lines().toList();
    if (lines.get(0).equals("ERROR")) {
      throw new IOException(lines + " " + parts[1]);
    }
    return new Frame(lines.get(0), lines.subList(1, lines.size()), parts[1]);
  }

  /** Closes the socket without a DISCONNECT. */
  @Override
  public void close() {
    socket.close();
  }
}
