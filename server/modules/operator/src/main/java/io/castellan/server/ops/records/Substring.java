package io.castellan.server.ops.records;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.search.AbstractSearchProcessorFactory;
import io.netty.buffer.search.SearchProcessor;
import io.netty.buffer.search.SearchProcessorFactory;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Text to find in a record, ignoring the case of ASCII letters. It compares UTF-8 bytes in linear
 * time, so it also finds text inside binary data. In JSON it ignores white space around
 * punctuation, because the console indents what is stored on one line.
 */
final class Substring {
  private final SearchProcessorFactory literal;

  /** Null if the text has no JSON punctuation. */
  private final @Nullable SearchProcessorFactory compact;

  /** The bytes that the text spells, if the field is shown as hex. */
  private final @Nullable SearchProcessorFactory hex;

  Substring(String text, KeyValueDisplayFormat format) {
    ByteBuf bytes = utf8(text);
    literal = compile(bytes);
    compact = bytes.forEachByte(b -> !isPunctuation(b)) < 0 ? null : compile(compact(bytes));
    byte[] spelled = format == KeyValueDisplayFormat.HEX ? FieldEncoding.HEX.tryEncode(text) : null;
    hex =
        spelled == null || spelled.length == 0
            ? null
            : AbstractSearchProcessorFactory.newKmpSearchProcessorFactory(spelled);
  }

  boolean isIn(FilterCandidate.Field field) {
    ByteBuf bytes = field.bytes();
    if (bytes == null) {
      return false;
    }
    if (isIn(bytes) || (hex != null && bytes.forEachByte(hex.newSearchProcessor()) >= 0)) {
      return true;
    }
    String decoded = field.decoded();
    return decoded != null && isIn(utf8(decoded));
  }

  boolean isIn(ByteBuf bytes) {
    return contains(bytes, literal)
        || (compact != null && startsLikeJson(bytes) && contains(compact(bytes), compact));
  }

  /** Returns whether bytes start with a JSON object or array. */
  static boolean startsLikeJson(ByteBuf bytes) {
    int first = bytes.forEachByte(Substring::isSpace);
    return first >= 0 && (bytes.getByte(first) == '{' || bytes.getByte(first) == '[');
  }

  /**
   * Drops white space around punctuation, also in strings: a fragment has no telling where they
   * are.
   */
  private static ByteBuf compact(ByteBuf text) {
    byte[] bytes = ByteBufUtil.getBytes(text);
    int length = 0;
    for (byte b : bytes) {
      while (isPunctuation(b) && length > 0 && isSpace(bytes[length - 1])) {
        length--;
      }
      if (!isSpace(b) || (length > 0 && !isPunctuation(bytes[length - 1]))) {
        bytes[length++] = b;
      }
    }
    return Unpooled.wrappedBuffer(bytes, 0, length);
  }

  private static boolean isPunctuation(byte b) {
    return b == ':' || b == ',' || b == '{' || b == '}' || b == '[' || b == ']';
  }

  private static boolean isSpace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }

  private static boolean contains(ByteBuf bytes, SearchProcessorFactory substring) {
    SearchProcessor search = substring.newSearchProcessor();
    return bytes.forEachByte(b -> search.process(toLowerCase(b))) >= 0;
  }

  private static SearchProcessorFactory compile(ByteBuf substring) {
    byte[] bytes = ByteBufUtil.getBytes(substring);
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = toLowerCase(bytes[i]);
    }
    return AbstractSearchProcessorFactory.newKmpSearchProcessorFactory(bytes);
  }

  private static ByteBuf utf8(String text) {
    return Unpooled.wrappedBuffer(text.getBytes(StandardCharsets.UTF_8));
  }

  private static byte toLowerCase(byte b) {
    return b >= 'A' && b <= 'Z' ? (byte) (b + ('a' - 'A')) : b;
  }
}
