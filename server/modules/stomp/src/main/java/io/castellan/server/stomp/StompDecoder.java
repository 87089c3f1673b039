package io.castellan.server.stomp;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.amqp.protocol.Utf8;
import io.castellan.server.amqp.message.MessageMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Splits a stream of bytes into frames. Its memory follows what has arrived, not what a header has
 * announced.
 *
 * <p>Netty's decoder does not fit, because RabbitMQ's clients send what it refuses or changes:
 * colons and arbitrary bytes in a header's value, and unknown commands.
 */
final class StompDecoder {
  private static final int MAX_COMMAND_BYTES = 32;
  private static final int MAX_HEAD_BYTES = 128 * 1024;
  private static final int MAX_HEADERS = 2000;
  private static final int INITIAL_BYTES = 256;

  private enum Part {
    COMMAND,
    HEADERS,
    BODY
  }

  private final Consumer<String> onCommand;
  private int maxFrameBytes;
  private boolean strictEscapes;

  private Part part = Part.COMMAND;
  private String command = "";
  private Map<String, String> headers = Map.of();
  private int headBytes;

  /** From {@code content-length}, or -1 for a body that ends at the first NUL. */
  private int bodyBytes = -1;

  /** What has arrived of the current part. */
  private byte[] buffer = StompFrame.NO_BODY;

  private int size;
  private int lineStart;

  /** Creates a decoder. The callback learns each command before the rest of its frame is read. */
  StompDecoder(int maxFrameBytes, Consumer<String> onCommand) {
    this.maxFrameBytes = maxFrameBytes;
    this.onCommand = onCommand;
  }

  /** Sets the limit, and whether an undefined escape is an error, as it is since STOMP 1.1. */
  void configure(int maxFrameBytes, boolean strictEscapes) {
    this.maxFrameBytes = maxFrameBytes;
    this.strictEscapes = strictEscapes;
  }

  /**
   * Returns the next frame, or null once all the bytes are read.
   *
   * @throws StompException if the input is malformed. Nothing after that can be decoded
   */
  @Nullable StompFrame next(ByteBuf in) {
    while (in.isReadable()) {
      if (part == Part.COMMAND) {
        readCommand(in);
      } else if (part == Part.HEADERS) {
        readHeader(in);
      } else if (readBody(in)) {
        StompFrame frame =
            new StompFrame(
                command, headers, size == buffer.length ? buffer : Arrays.copyOf(buffer, size));
        reset();
        return frame;
      }
    }
    return null;
  }

  /** Forgets the frame that has partly arrived. */
  void reset() {
    part = Part.COMMAND;
    headers = Map.of();
    headBytes = 0;
    bodyBytes = -1;
    buffer = StompFrame.NO_BODY;
    size = 0;
    lineStart = 0;
  }

  long partialBytes() {
    return (long) headBytes + buffer.length;
  }

  long announcedBytes() {
    return part == Part.BODY && bodyBytes < 0 && size >= MessageMemory.LARGE_BYTES
        ? maxFrameBytes
        : Math.max(0, bodyBytes);
  }

  private void readCommand(ByteBuf in) {
    byte next = in.getByte(in.readerIndex());
    if (next == '\r' || (size == 0 && (next == '\n' || next == 0))) {
      in.skipBytes(1); // Heart-beats come between frames.
    } else if (next == '\n') {
      in.skipBytes(1);
      command = new String(buffer, 0, size, UTF_8);
      size = 0;
      part = Part.HEADERS;
      onCommand.accept(command);
    } else if (next > ' ' && size < MAX_COMMAND_BYTES) {
      append(in, 1, INITIAL_BYTES);
    } else {
      // An HTTP request ends here at its first space. Any web page can make a browser send one to
      // this machine, with frames as its body.
      throw malformed("The frame does not start with a command. This port speaks STOMP");
    }
  }

  private void readHeader(ByteBuf in) {
    int before = in.bytesBefore((byte) '\n');
    int count = before < 0 ? in.readableBytes() : before + 1;
    int limit = Math.min(MAX_HEAD_BYTES, maxFrameBytes);
    if (count > limit - size) {
      throw tooLarge("The headers are larger than " + limit + " bytes");
    }
    append(in, count, limit);
    if (before >= 0 && lineEnd(size - 1) == lineStart) {
      beginBody();
    } else if (before >= 0) {
      lineStart = size;
    }
  }

  private int lineEnd(int lineFeed) {
    return lineFeed > 0 && buffer[lineFeed - 1] == '\r' ? lineFeed - 1 : lineFeed;
  }

  private void beginBody() {
    headers = new LinkedHashMap<>();
    ByteBuf head = Unpooled.wrappedBuffer(buffer);
    while (head.readerIndex() < lineStart) {
      int lineFeed = head.indexOf(head.readerIndex(), size, (byte) '\n');
      addHeader(Utf8.read(head, lineEnd(lineFeed) - head.readerIndex()));
      head.readerIndex(lineFeed + 1);
    }
    headBytes = size;
    String length = headers.get("content-length");
    if (length != null) {
      long announced = StompFrame.parseNumber("content-length", length, 0, Long.MAX_VALUE);
      checkBody(announced);
      bodyBytes = (int) announced;
    }
    size = 0;
    part = Part.BODY;
  }

  private void addHeader(String line) {
    int colon = line.indexOf(':');
    if (colon < 0 || line.indexOf(0) >= 0) {
      throw malformed(colon < 0 ? "A header has no colon" : "A header contains NUL");
    }
    headers.putIfAbsent(unescape(line.substring(0, colon)), unescape(line.substring(colon + 1)));
    if (headers.size() > MAX_HEADERS) {
      throw tooLarge("The frame has more than " + MAX_HEADERS + " headers");
    }
  }

  private String unescape(String text) {
    if (text.indexOf('\\') < 0) {
      return text;
    }
    StringBuilder plain = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      int escape =
          c == '\\' && i + 1 < text.length() ? StompFrame.ESCAPES.indexOf(text.charAt(i + 1)) : -1;
      if (escape >= 0) {
        c = StompFrame.ESCAPED.charAt(escape);
        i++;
      } else if (c == '\\' && strictEscapes) {
        throw malformed("A header has an undefined escape. Write a backslash as \\\\");
      }
      plain.append(c);
    }
    return plain.toString();
  }

  /** Returns whether the frame is complete. */
  private boolean readBody(ByteBuf in) {
    int missing = bodyBytes < 0 ? in.bytesBefore((byte) 0) : bodyBytes - size;
    int count = missing < 0 ? in.readableBytes() : Math.min(missing, in.readableBytes());
    checkBody((long) size + count);
    append(in, count, bodyBytes < 0 ? maxFrameBytes : bodyBytes);
    if (!in.isReadable()) {
      return false;
    } else if (in.readByte() != 0) {
      throw malformed("The body does not end after the " + bodyBytes + " bytes of content-length");
    }
    return true;
  }

  private void checkBody(long bytes) {
    if (bytes > maxFrameBytes - headBytes) {
      throw tooLarge("The frame is larger than " + maxFrameBytes + " bytes");
    }
  }

  private void append(ByteBuf in, int count, int limit) {
    if (size + count > buffer.length) {
      int wanted = Math.max(size + count, Math.max(INITIAL_BYTES, 2 * buffer.length));
      buffer = Arrays.copyOf(buffer, Math.min(wanted, limit));
    }
    in.readBytes(buffer, size, count);
    size += count;
  }

  private static StompException malformed(String detail) {
    return StompException.fatal("Malformed frame", detail + "\n");
  }

  private static StompException tooLarge(String detail) {
    return StompException.fatal("Frame too large", detail + "\n");
  }
}
