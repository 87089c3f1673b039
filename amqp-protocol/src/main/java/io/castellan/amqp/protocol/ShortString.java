package io.castellan.amqp.protocol;

import io.netty.buffer.ByteBuf;

/**
 * A string of at most 255 bytes, after a byte that gives its length. Bytes that are not valid UTF-8
 * are read as lone surrogates, and written back as they came.
 */
public final class ShortString {
  public static final int MAX_LENGTH = 255;

  private ShortString() {}

  /** Throws {@link AmqpException} if the buffer ends first. */
  public static String read(ByteBuf in) {
    return new FieldReader(in).shortString();
  }

  /** Throws {@link AmqpException}, and writes nothing, if the text is too long. */
  public static void write(ByteBuf out, String text) {
    int length = length(text);
    if (length > MAX_LENGTH) {
      throw new AmqpException(
          ReplyCode.SYNTAX_ERROR,
          "short string of " + length + " bytes is longer than " + MAX_LENGTH);
    }
    out.writeByte(length);
    Utf8.write(out, text);
  }

  /** The whole characters that fit in so many bytes. Some clients fail on invalid UTF-8. */
  public static String truncate(String text, int maxBytes) {
    if (text.length() <= maxBytes / 3 || length(text) <= maxBytes) {
      return text;
    }
    for (int end = 0, room = maxBytes; ; ) {
      int next = text.offsetByCodePoints(end, 1);
      room -= length(text.substring(end, next));
      if (room < 0) {
        return text.substring(0, end);
      }
      end = next;
    }
  }

  /** The number of bytes of the text, without the byte that gives the length. */
  public static int length(String text) {
    return Utf8.length(text);
  }
}
