package io.castellan.server.stomp;

import io.castellan.amqp.protocol.ShortString;
import io.castellan.amqp.protocol.Utf8;
import io.castellan.server.amqp.frontend.SocketOutput;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A frame. Its headers are unescaped, and of a repeated one only the first counts. */
record StompFrame(String command, Map<String, String> headers, byte[] body) {
  static final byte[] NO_BODY = {};

  /** The characters that a header escapes, and at the same places what follows the backslash. */
  static final String ESCAPED = "\\:\n\r";

  static final String ESCAPES = "\\cnr";

  /** Clients that read lines need the line feed. */
  private static final byte[] END = {0, '\n'};

  private static final int FRAME_BYTES = 256;
  private static final int HEADER_BYTES = 128;

  StompFrame(String command) {
    this(command, new LinkedHashMap<>(), NO_BODY);
  }

  /** Adds a header, unless it is there or has no value. */
  StompFrame with(String name, @Nullable Object value) {
    if (value != null) {
      headers.putIfAbsent(name, value.toString());
    }
    return this;
  }

  @Nullable String header(String name) {
    return headers.get(name);
  }

  boolean flag(String name, boolean otherwise) {
    return switch (headers.getOrDefault(name, "")) {
      case "true", "True" -> true; // Python's clients send the latter.
      case "false", "False" -> false;
      default -> otherwise;
    };
  }

  @Nullable Long number(String name) {
    return number(name, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  @Nullable Long number(String name, long min, long max) {
    String text = header(name);
    return text == null ? null : parseNumber(name, text, min, max);
  }

  static long parseNumber(String header, String text, long min, long max) {
    long number;
    try {
      number = Long.parseLong(text.strip());
    } catch (NumberFormatException e) {
      throw StompException.badValue(header, "an integer");
    }
    if (number < min || number > max) {
      throw StompException.badValue(header, "between " + min + " and " + max);
    }
    return number;
  }

  int heapBytes() {
    int bytes = FRAME_BYTES + body.length;
    for (Map.Entry<String, String> header : headers.entrySet()) {
      bytes += HEADER_BYTES + 2 * (header.getKey().length() + header.getValue().length());
    }
    return bytes;
  }

  /** Returns the frame with its {@code content-length}. A large body is shared, not copied. */
  ByteBuf encode() {
    StringBuilder head = new StringBuilder(FRAME_BYTES).append(command).append('\n');
    headers.forEach((name, value) -> {
      // NUL has no escape, and clients would take what follows it for another frame.
      if (name.indexOf(0) < 0 && value.indexOf(0) < 0) {
        escape(name, head).append(':');
        escape(value, head).append('\n');
      }
    });
    if (body.length > 0) {
      head.append("content-length:").append(body.length).append('\n');
    }
    String text = head.append('\n').toString();
    boolean small = body.length < SocketOutput.CHUNK_BYTES;
    byte[] bytes = new byte[ShortString.length(text) + (small ? body.length + END.length : 0)];
    ByteBuf out = Unpooled.wrappedBuffer(bytes).clear();
    Utf8.write(out, text);
    return small ? out.writeBytes(body).writeBytes(END) : Unpooled.wrappedBuffer(bytes, body, END);
  }

  private static StringBuilder escape(String text, StringBuilder out) {
    int start = 0;
    for (int i = 0; i < text.length(); i++) {
      int escape = ESCAPED.indexOf(text.charAt(i));
      if (escape >= 0) {
        out.append(text, start, i).append('\\').append(ESCAPES.charAt(escape));
        start = i + 1;
      }
    }
    return start == 0 ? out.append(text) : out.append(text, start, text.length());
  }

  /** Leaves out the headers, which may hold a password. */
  @Override
  public String toString() {
    return command;
  }
}
