package io.castellan.server.tool.smoketest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.logging.LogMessageEscaper;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import org.jspecify.annotations.Nullable;

/** Sends to a queue of its own, which ends with the connection. */
record StompRoundTrip(QueueListener listener, @Nullable String vhost) implements RoundTrip {
  private static final int MAX_FRAME_BYTES = 8192;

  @Override
  public String run(String name) throws IOException {
    listener.connect(socket -> exchange(socket, name));
    return "sent and received a message";
  }

  private void exchange(Socket socket, String name) throws IOException {
    String host = vhost == null ? "" : "host:" + escape(vhost) + "\n";
    call(
        socket,
        "CONNECT\naccept-version:1.2\n%slogin:%s\npasscode:%s\n\n"
            .formatted(host, escape(listener.user()), escape(listener.password())),
        "CONNECTED");
    call(
        socket,
        "SUBSCRIBE\nid:1\nreceipt:1\ndestination:/queue/%s\ndurable:false\nauto-delete:true\nexclusive:true\n\n"
            .formatted(name),
        "RECEIPT");
    String message =
        call(socket, "SEND\ndestination:/amq/queue/%1$s\n\n%1$s".formatted(name), "MESSAGE");
    call(socket, "DISCONNECT\nreceipt:2\n\n", "RECEIPT");
    RoundTrip.requireMessage(name, message.getBytes(UTF_8));
  }

  /** Like RabbitMQ, the server also unescapes the headers of CONNECT. */
  private static String escape(String value) {
    return value.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r");
  }

  /** Sends a frame, and returns the body of the response. */
  private static String call(Socket socket, String frame, String expected) throws IOException {
    socket.getOutputStream().write((frame + "\0").getBytes(UTF_8));
    InputStream in = socket.getInputStream();
    var bytes = new ByteArrayOutputStream();
    for (int next = in.read(); next != 0 && bytes.size() < MAX_FRAME_BYTES; next = in.read()) {
      if (next < 0) {
        throw new EOFException();
      }
      bytes.write(next);
    }
    String response = bytes.toString(UTF_8).stripLeading();
    String body = response.substring(response.indexOf("\n\n") + 1).strip();
    if (!response.startsWith(expected + "\n")) {
      throw new IOException(
          response.startsWith("ERROR\n")
              ? LogMessageEscaper.escape(body)
              : "The answer is not STOMP's " + expected + ".");
    }
    return body;
  }
}
