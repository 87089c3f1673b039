package io.castellan.amqp.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;

/**
 * UTF-8 that loses nothing. RabbitMQ takes any bytes in a routing key, correlation id or header, so
 * a byte that is not valid UTF-8 becomes the lone surrogate U+DC00 plus that byte, which valid
 * input never gives, and is written back as it came (the scheme of Python's PEP 383).
 */
public final class Utf8 {
  private static final char ESCAPE = 0xDC00;
  private static final char REPLACEMENT = 0xFFFD;

  private Utf8() {}

  public static String read(ByteBuf in, int length) {
    if (length == 0) {
      return "";
    }
    int start = in.readerIndex();
    String text = in.toString(start, length, UTF_8);
    in.skipBytes(length);
    return text.indexOf(REPLACEMENT) < 0 ? text : escape(in.nioBuffer(start, length));
  }

  public static void write(ByteBuf out, String text) {
    int start = 0;
    for (int i = nextEscape(text, 0); i >= 0; i = nextEscape(text, start)) {
      out.writeBytes(text.substring(start, i).getBytes(UTF_8)).writeByte(text.charAt(i));
      start = i + 1;
    }
    out.writeBytes(text.substring(start).getBytes(UTF_8));
  }

  static int length(String text) {
    int length = 0;
    for (int i = 0; i < text.length(); ) {
      int c = text.codePointAt(i);
      i += Character.charCount(c);
      if (c < 0x80 || (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE)) {
        length += 1; // A lone surrogate is an escaped byte, or is written as '?'.
      } else {
        length += c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
      }
    }
    return length;
  }

  private static String escape(ByteBuffer bytes) {
    CharsetDecoder decoder = UTF_8.newDecoder();
    CharBuffer text = CharBuffer.allocate(bytes.remaining());
    while (decoder.decode(bytes, text, true).isError()) {
      text.put((char) (ESCAPE | (bytes.get() & 0xFF)));
    }
    return text.flip().toString();
  }

  private static int nextEscape(String text, int from) {
    for (int i = from; i < text.length(); i++) {
      if ((text.charAt(i) & 0xFF80) == (ESCAPE | 0x80)
          && (i == 0 || !Character.isHighSurrogate(text.charAt(i - 1)))) {
        return i;
      }
    }
    return -1;
  }
}
