package io.castellan.server.console.zookeeper;

import io.castellan.server.failure.OperationException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** The text encoding of znode data in an HTML form or in the JSON API. */
public enum ZnodeDataEncoding {
  /** UTF-8 text, stored exactly as it is sent. */
  TEXT,
  /** Text whose line endings are converted to LF before it is stored. */
  TEXT_LF,
  /** Text whose line endings are converted to CRLF before it is stored. */
  TEXT_CRLF,
  /**
   * Znode data encoded as two hexadecimal digits per byte. White space is ignored when decoding.
   */
  HEX,
  /** Znode data encoded in Base64. White space is ignored when decoding. */
  BASE64;

  private static final int HEX_BYTES_PER_LINE = 16;

  /**
   * The maximum size of znode data that is shown with spaces between its hex bytes. For larger
   * data, the spaces could push the submitted edit form over the request size limit.
   */
  private static final int MAX_SPACED_HEX_BYTES = 64 << 10;

  /**
   * Returns znode data as a string if it is valid UTF-8 with no control characters other than tab
   * and line breaks. Otherwise returns null.
   */
  static @Nullable String asText(byte[] data) {
    String text = new String(data, StandardCharsets.UTF_8);
    boolean printable =
        text.chars().noneMatch(c -> Character.isISOControl(c) && "\t\r\n".indexOf(c) < 0);
    return printable && Arrays.equals(text.getBytes(StandardCharsets.UTF_8), data) ? text : null;
  }

  /**
   * Returns an encoding that lets the user edit the data in an HTML text area without corrupting
   * it. Browsers normalize line endings, so text with mixed line endings must be edited as hex.
   */
  static ZnodeDataEncoding forEditing(byte[] data) {
    String text = asText(data);
    for (ZnodeDataEncoding encoding : List.of(TEXT_LF, TEXT_CRLF)) {
      if (text != null && Arrays.equals(encoding.decode(text), data)) {
        return encoding;
      }
    }
    return HEX;
  }

  String encode(byte[] data) {
    return switch (this) {
      case TEXT, TEXT_LF, TEXT_CRLF -> new String(data, StandardCharsets.UTF_8);
      case BASE64 -> Base64.getEncoder().encodeToString(data);
      case HEX -> hexLines(data);
    };
  }

  private static String hexLines(byte[] data) {
    HexFormat hex = HexFormat.ofDelimiter(data.length > MAX_SPACED_HEX_BYTES ? "" : " ");
    StringJoiner lines = new StringJoiner("\n");
    for (int from = 0; from < data.length; from += HEX_BYTES_PER_LINE) {
      lines.add(hex.formatHex(data, from, Math.min(data.length, from + HEX_BYTES_PER_LINE)));
    }
    return lines.toString();
  }

  byte[] decode(String text) {
    try {
      return switch (this) {
        case TEXT -> utf8(text);
        case TEXT_LF -> utf8(text.replaceAll("\r\n?", "\n"));
        case TEXT_CRLF -> utf8(text.replaceAll("\r\n?|\n", "\r\n"));
        case HEX -> HexFormat.of().parseHex(text.replaceAll("\\s", ""));
        case BASE64 -> Base64.getDecoder().decode(text.replaceAll("\\s", ""));
      };
    } catch (IllegalArgumentException e) {
      throw OperationException.badRequest(
          this == HEX
              ? "The data is not hexadecimal. Write each byte as two of the digits 0-9 and a-f."
              : "The data is not valid Base64.");
    }
  }

  private static byte[] utf8(String text) {
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw OperationException.badRequest(
          "The data is not valid Unicode. Send it as hex or Base64.");
    }
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
