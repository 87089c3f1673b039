package io.castellan.server.logging.config;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Guards patterns that have the shape of a JSON object. The libraries print a field as it is, so a
 * quote in a client's text would end its string and forge further fields.
 */
final class JsonPatterns {
  private static final Pattern TOKEN = Pattern.compile("\"|%%|\\\\[%\"]|%[-.\\d]*([a-zA-Z]*)");

  /** The conversions whose text the pattern's author has not escaped. */
  private static final String TEXT =
      "m|msg|message|t|tn|thread(Name)?|([xr]E|e|rootE)x(ception)?|([xr]T|t)hrowable|maxLen(gth)?";

  private JsonPatterns() {}

  /** Returns the pattern with each conversion for text inside a JSON string wrapped. */
  static String guard(String pattern, UnaryOperator<String> wrap) {
    if (!pattern.matches("(?s)\\s*\\{\\s*\".*")) {
      return pattern;
    }
    StringBuilder guarded = new StringBuilder();
    boolean quoted = false;
    int from = 0;
    for (Matcher token = TOKEN.matcher(pattern); token.find(from); ) {
      guarded.append(pattern, from, token.start());
      String word = token.group(1);
      // The option of %notEmpty is more of the object.
      from =
          word == null || word.equals("notEmpty")
              ? token.end()
              : endOfOptions(pattern, token.end());
      String text = pattern.substring(token.start(), from);
      quoted ^= text.equals("\"");
      guarded.append(quoted && word != null && word.matches(TEXT) ? wrap.apply(text) : text);
    }
    return guarded + pattern.substring(from);
  }

  static String escape(String text) {
    return new String(JsonStringEncoder.getInstance().quoteAsString(text));
  }

  private static int endOfOptions(String pattern, int start) {
    int end = start;
    while (pattern.startsWith("(", end) || pattern.startsWith("{", end)) {
      char open = pattern.charAt(end++);
      char close = open == '(' ? ')' : '}';
      for (int depth = 1; depth > 0 && end < pattern.length(); end++) {
        depth += pattern.charAt(end) == open ? 1 : pattern.charAt(end) == close ? -1 : 0;
      }
    }
    return end;
  }
}
