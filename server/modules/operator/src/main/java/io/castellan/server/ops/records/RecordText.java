package io.castellan.server.ops.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Tells text from binary data. */
public final class RecordText {
  private RecordText() {}

  /**
   * Returns null if the bytes are not valid UTF-8, or have control characters other than tab and
   * line breaks.
   *
   * @param whole false for the start of a field, which may end in the middle of a character
   */
  public static @Nullable String decode(byte[] bytes, boolean whole) {
    for (byte b : bytes) {
      if ((b >= 0 && b < ' ' && b != '\t' && b != '\n' && b != '\r') || b == 0x7f) {
        return null;
      }
    }
    return utf8(bytes, whole);
  }

  /** Like {@link #decode}, but allows all characters. */
  public static @Nullable String utf8(byte[] bytes, boolean whole) {
    String lenient = new String(bytes, UTF_8);
    if (lenient.indexOf(0xfffd) < 0) {
      return lenient;
    }
    CharBuffer text = CharBuffer.allocate(bytes.length);
    return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes), text, whole).isError()
        ? null
        : text.flip().toString();
  }

  /** Returns false if a text has half of a surrogate pair, as an escape in JSON can. */
  public static boolean isUnicode(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))
          && Character.isBmpCodePoint(text.codePointAt(i++))) {
        return false;
      }
    }
    return true;
  }

  /** Returns the same JSON in a form that UTF-8 can encode. */
  public static String escapeSurrogates(String json) {
    if (isUnicode(json)) {
      return json;
    }
    StringBuilder escaped = new StringBuilder();
    for (int i = 0; i < json.length(); i++) {
      char c = json.charAt(i);
      escaped.append(
          Character.isSurrogate(c) ? "\\u" + HexFormat.of().toHexDigits(c) : String.valueOf(c));
    }
    return escaped.toString();
  }
}
