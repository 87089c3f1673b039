package io.castellan.server.objectstore.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A server on loopback that answers each request with the next text of a script, and records it.
 */
final class ScriptedServer implements AutoCloseable {
  /** Ends a response after which the connection is closed. After any other it stays open. */
  static final String CLOSE = "<close>";

  /** Starts a response that is sent without reading the request's body, then or later. */
  static final String EARLY = "<early>";

  static final String CONTINUE = "HTTP/1.1 100 Continue\r\n\r\n";

  record Seen(String line, Map<String, String> headers, String body) {
    String header(String name) {
      return headers.getOrDefault(name, "");
    }
  }

  final List<Seen> seen = new CopyOnWriteArrayList<>();
  final List<Socket> connections = new CopyOnWriteArrayList<>();
  final Semaphore arrivals = new Semaphore(0);
  private final Queue<String> script = new ConcurrentLinkedQueue<>();
  private final ServerSocket listener;

  ScriptedServer() {
    this(plainListener());
  }

  ScriptedServer(ServerSocket listener) {
    this.listener = listener;
    start(() -> {
      while (true) {
        Socket socket = listener.accept();
        connections.add(socket);
        start(() -> serve(socket));
      }
    });
  }

  private static ServerSocket plainListener() {
    try {
      return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static String response(int status, String body, String... headers) {
    return head(status, body.length(), headers) + body;
  }

  static String head(int status, int length, String... headers) {
    String lines = Stream.of(headers).map(line -> line + "\r\n").collect(Collectors.joining());
    return "HTTP/1.1 " + status + " X\r\nContent-Length: " + length + "\r\n" + lines + "\r\n";
  }

  static String error(int status, String code) {
    return response(status, "<Error><Code>" + code + "</Code><Message>Text</Message></Error>");
  }

  int port() {
    return listener.getLocalPort();
  }

  String url() {
    return "http://127.0.0.1:" + port();
  }

  void respond(String... responses) {
    script.addAll(List.of(responses));
  }

  /** Returns the method and target of each request. */
  List<String> lines() {
    return seen.stream().map(Seen::line).toList();
  }

  private void serve(Socket socket) throws IOException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      Map<String, String> headers = new HashMap<>();
      for (String next = in.readLine(); next != null && !next.isEmpty(); next = in.readLine()) {
        headers.put(next.split(": ", 2)[0].toLowerCase(Locale.ROOT), next.split(": ", 2)[1]);
      }
      String response = script.isEmpty() ? error(400, "NotInScript") : script.remove();
      boolean early = response.startsWith(EARLY);
      if (!early && headers.containsKey("expect")) {
        socket.getOutputStream().write(CONTINUE.getBytes(ISO_8859_1));
      }
      char[] body =
          new char[early ? 0 : Integer.parseInt(headers.getOrDefault("content-length", "0"))];
      for (int done = 0, count; done < body.length; done += count) {
        count = in.read(body, done, body.length - done);
        if (count < 0) {
          return;
        }
      }
      seen.add(new Seen(line.replace(" HTTP/1.1", ""), headers, new String(body)));
      arrivals.release();
      socket
          .getOutputStream()
          .write(response.replace(EARLY, "").replace(CLOSE, "").getBytes(ISO_8859_1));
      if (response.endsWith(CLOSE)) {
        socket.close();
      }
      if (early || socket.isClosed()) {
        return;
      }
    }
  }

  private interface Task {
    void run() throws IOException;
  }

  private static void start(Task task) {
    Thread thread =
        new Thread(
            () -> {
              try {
                task.run();
              } catch (IOException closed) {
                // One side has closed its socket.
              }
            },
            "scripted-server");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Socket socket : connections) {
      socket.close();
    }
  }
}
