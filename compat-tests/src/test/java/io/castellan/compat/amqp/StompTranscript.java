package io.castellan.compat.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Plays a transcript of STOMP frames, and checks the server's side of it.
 *
 * <p>{@code a> SEND destination:q | body} is a frame from the client {@code a}, and {@code a<}
 * begins one that it receives, with sorted headers. Clients connect when they first send, and all
 * but x, y and z then log in with STOMP 1.2. V stands for the vhost, S for the session, and
 * GENERATED for the last name that the server has made up.
 */
final class StompTranscript implements AutoCloseable {
  private static final Pattern GENERATED =
      Pattern.compile("amq\\.(gen-|rabbitmq\\.reply-to\\.)\\S+");
  private static final Pattern SESSION = Pattern.compile("session-[\\w-]{22}");
  private static final String ERROR_HEADERS =
      "content-length:\\d+|content-type:text/plain|version:1.0,1.1,1.2";

  private final Vhost vhost;
  private final Map<Character, Socket> sockets = new HashMap<>();
  private final Map<Character, String> sessions = new HashMap<>();
  private String generated = "";

  StompTranscript(Vhost vhost) {
    this.vhost = vhost;
  }

  /** Gives a client a socket of the caller's choice. */
  void attach(char client, Socket socket) throws IOException {
    socket.setSoTimeout(AmqpNode.TIMEOUT_MS);
    socket.setTcpNoDelay(true);
    sockets.put(client, socket);
  }

  void play(String transcript) throws IOException {
    for (String step : transcript.split("(?m)^(?=.> )", -1)) {
      List<String> expected = new ArrayList<>();
      List<String> actual = new ArrayList<>();
      for (String line : step.lines().filter(text -> !text.startsWith("#")).toList()) {
        char client = line.charAt(0);
        if (line.charAt(1) == '>') {
          send(client, line.substring(3));
        } else {
          expected.add(line);
          actual.add(client + "< " + assertDoesNotThrow(() -> read(client), step));
        }
      }
      // Receipts and messages race. The messages' ids show their order.
      assertEquals(expected.stream().sorted().toList(), actual.stream().sorted().toList(), step);
    }
  }

  /** Checks that no client has further frames waiting. */
  void finish() throws IOException {
    for (char client : List.copyOf(sessions.keySet())) {
      play("%1$s> DISCONNECT receipt:end\n%1$s< RECEIPT receipt-id:end".formatted(client));
    }
  }

  private void send(char client, String frame) throws IOException {
    if (!sockets.containsKey(client)) {
      attach(
          client,
          new Socket(InetAddress.getLoopbackAddress(), vhost.node().port(ProtocolPlugin.STOMP)));
      if (client < 'x') {
        send(client, "CONNECT host:V accept-version:1.2");
        assertTrue(read(client).startsWith("CONNECTED"));
      }
    }
    String[] parts =
        frame
            .replace("host:V", "host:" + vhost.name())
            .replace("@@S@@", "@@" + sessions.get(client) + "@@")
            .replace("GENERATED", generated)
            .split(" \\| ", 2);
    String wire = parts[0].replace(' ', '\n') + "\n\n" + (parts.length > 1 ? parts[1] : "") + "\0";
    requireNonNull(sockets.get(client)).getOutputStream().write(wire.getBytes(UTF_8));
  }

  private String read(char client) throws IOException {
    InputStream in = requireNonNull(sockets.get(client)).getInputStream();
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (int next = in.read(); next != 0; next = in.read()) {
      if (next < 0) {
        requireNonNull(sockets.remove(client)).close();
        sessions.remove(client);
        return "closed";
      }
      bytes.write(next);
    }
    assertEquals('\n', in.read());
    String frame = vhost.anonymize(bytes.toString(UTF_8).stripLeading());
    SESSION.matcher(frame).results().forEach(found -> sessions.putIfAbsent(client, found.group()));
    GENERATED.matcher(frame).results().forEach(found -> generated = found.group());
    return describe(
        GENERATED.matcher(SESSION.matcher(frame).replaceAll("S")).replaceAll("GENERATED"));
  }

  private static String describe(String frame) {
    String[] parts = frame.split("\n\n", 2);
    List<String> head = new ArrayList<>(parts[0].lines().toList());
    Collections.sort(head.subList(1, head.size()));
    if (head.get(0).equals("ERROR")) {
      int size = head.size();
      head.removeIf(header -> header.matches(ERROR_HEADERS));
      assertEquals(size - 3, head.size(), frame);
    }
    return String.join(" ", head)
        + (parts[1].isEmpty() ? "" : " | " + parts[1].replace("\n", "\\n"));
  }

  @Override
  public void close() throws IOException {
    for (Socket socket : sockets.values()) {
      socket.close();
    }
  }
}
