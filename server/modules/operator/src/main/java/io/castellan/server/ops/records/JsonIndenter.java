package io.castellan.server.ops.records;

import com.fasterxml.jackson.core.JsonParser;
import io.castellan.server.json.JsonFactories;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Indents JSON by changing only whitespace, so numbers, escapes and repeated names stay as they
 * are.
 */
public final class JsonIndenter {

  private JsonIndenter() {}

  /**
   * Returns the JSON text with indentation. Returns null if the text is not JSON, or is nested so
   * deeply that indenting would make it far longer.
   */
  public static @Nullable String indent(String json) {
    if (!isJson(json)) {
      return null;
    }
    int maxLength = 4 * json.length() + 4_096;
    StringBuilder out = new StringBuilder();
    int depth = 0;
    boolean inString = false;
    boolean escaped = false;
    boolean justOpened = false;
    for (int i = 0; i < json.length() && out.length() <= maxLength; i++) {
      char c = json.charAt(i);
      if (inString) {
        out.append(c);
        inString = escaped || c != '"';
        escaped = !escaped && c == '\\';
      } else if (c > ' ') {
        boolean closes = c == '}' || c == ']';
        depth -= closes ? 1 : 0;
        if (closes != justOpened) { // An empty object or array stays on one line.
          out.append('\n').append("  ".repeat(depth));
        }
        out.append(c);
        justOpened = c == '{' || c == '[';
        depth += justOpened ? 1 : 0;
        inString = c == '"';
        if (c == ',') {
          out.append('\n').append("  ".repeat(depth));
        } else if (c == ':') {
          out.append(' ');
        }
      }
    }
    return out.length() > maxLength ? null : out.toString();
  }

  /** Returns JSON without the white space between its tokens. */
  static String compact(String json) {
    StringBuilder out = new StringBuilder();
    boolean inString = false;
    boolean escaped = false;
    for (int i = 0; i < json.length(); i++) {
      char c = json.charAt(i);
      if (inString || c > ' ') {
        out.append(c);
      }
      inString ^= c == '"' && !escaped;
      escaped = !escaped && c == '\\';
    }
    return out.toString();
  }

  private static boolean isJson(String text) {
    try (JsonParser parser = JsonFactories.UNCACHED.createParser(text)) {
      if (parser.nextToken() == null) {
        return false;
      }
      parser.skipChildren();
      return parser.nextToken() == null;
    } catch (IOException e) {
      return false;
    }
  }
}
