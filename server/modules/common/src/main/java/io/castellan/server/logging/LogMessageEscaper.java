package io.castellan.server.logging;

import java.util.HexFormat;

/** Makes untrusted text safe to print on one line of a log or a terminal. */
public final class LogMessageEscaper {
  private LogMessageEscaper() {}

  /**
   * Replaces characters that end a line, control a terminal or reorder text with their Java escape
   * sequences. Returns the same instance if there are none.
   */
  public static String escape(String text) {
    return escape(text, false);
  }

  /** As {@link #escape(String)}, but keeps tabs, which separate the fields of audit log lines. */
  static String escapeKeepingTabs(String text) {
    return escape(text, true);
  }

  /**
   * Escapes a text and, if the result has more than {@code maxChars} characters, omits its middle.
   * The end is kept because it often names the client or the cause.
   */
  static String escapeAndShorten(String text, int maxChars) {
    if (text.length() <= maxChars) {
      String escaped = escape(text);
      if (escaped.length() <= maxChars) {
        return escaped;
      }
    }
    int headEnd = 0;
    for (int left = maxChars * 3 / 4; left > 0; headEnd++) {
      left -= width(text.charAt(headEnd));
    }
    int tailStart = text.length();
    for (int left = maxChars / 4; left > 0 && tailStart > headEnd; tailStart--) {
      left -= width(text.charAt(tailStart - 1));
    }
    return escape(text.substring(0, headEnd))
        + "...["
        + (tailStart - headEnd)
        + " characters omitted]..."
        + escape(text.substring(tailStart));
  }

  private static String escape(String text, boolean keepTabs) {
    StringBuilder escaped = null;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (isUnsafe(c) && !(keepTabs && c == '\t')) {
        if (escaped == null) {
          escaped = new StringBuilder(text.length() + 16).append(text, 0, i);
        }
        escaped.append(sequence(c));
      } else if (escaped != null) {
        escaped.append(c);
      }
    }
    return escaped == null ? text : escaped.toString();
  }

  private static int width(char c) {
    return isUnsafe(c) ? sequence(c).length() : 1;
  }

  private static String sequence(char c) {
    return switch (c) {
      case '\n' -> "\\n";
      case '\r' -> "\\r";
      case '\t' -> "\\t";
      default -> "\\u" + HexFormat.of().toHexDigits(c);
    };
  }

  private static boolean isUnsafe(char c) {
    return Character.isISOControl(c)
        || c == 0x061c // Unicode Arabic letter mark
        || c == 0x200e // Unicode left-to-right mark
        || c == 0x200f // Unicode right-to-left mark
        // Unicode line and paragraph separators and text direction overrides
        || (c >= 0x2028 && c <= 0x202e)
        || (c >= 0x2066 && c <= 0x2069); // Unicode bidirectional isolate control characters
  }
}
