package io.castellan.server.amqp.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.Locale;
import java.util.Map;

/**
 * One HTTP exchange on a socket of {@link NodeConnector}. It does without Netty's codec, whose
 * loading would take longer than all the rest of a health check. The peer has proved the cookie,
 * and HTTP/1.0 rules out chunks, so there is little to parse.
 */
public final class NodeHttp {
  /** A response, with its body as text. */
  public record Response(int status, String body) {
    public boolean isSuccess() {
      return status / 100 == 2;
    }
  }

  private NodeHttp() {}

  /**
   * Sends a request and reads the response. The socket cannot be used again.
   *
   * @param body JSON, or empty
   */
  public static Response exchange(
      Socket socket, String method, String target, Map<String, String> headers, String body)
      throws IOException {
    StringBuilder request = new StringBuilder(method + " " + target + " HTTP/1.0\r\n");
    headers.forEach(
        (name, value) ->
            request.append(name + ": " + value.replaceAll("\\p{Cntrl}", " ") + "\r\n"));
    request.append("Host: localhost\r\nContent-Type: application/json\r\nContent-Length: ");
    request.append(body.getBytes(UTF_8).length).append("\r\n\r\n").append(body);
    socket.getOutputStream().write(request.toString().getBytes(UTF_8));

    InputStream in = new BufferedInputStream(socket.getInputStream());
    try {
      String statusLine = readLine(in);
      int status = Integer.parseInt(statusLine.substring(9, 12));
      int length = -1;
      for (String line = readLine(in); !line.isEmpty(); line = readLine(in)) {
        if (line.toLowerCase(Locale.ROOT).startsWith("content-length:")) {
          length = Integer.parseInt(line.substring(line.indexOf(':') + 1).strip());
        }
      }
      byte[] content = length < 0 ? in.readAllBytes() : in.readNBytes(length);
      if (content.length < length) {
        throw closedEarly();
      }
      return new Response(status, new String(content, UTF_8));
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      throw new IOException("the response is not HTTP", e);
    }
  }

  private static String readLine(InputStream in) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int b = in.read(); b != '\n'; b = in.read()) {
      if (b < 0) {
        throw closedEarly();
      }
      line.write(b);
    }
    return line.toString(UTF_8).strip();
  }

  private static EOFException closedEarly() {
    return new EOFException("the connection was closed before the end of the response");
  }
}
