package io.castellan.server.config.env;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Resolves the backslashes in a variable. The original images copy values into a properties file as
 * they are, so compose files are written with that format's escapes.
 */
public final class PropertiesEscapes {
  private static final Pattern ESCAPE =
      Pattern.compile("(?s)\\\\(u\\p{XDigit}{4}|(?:\\r\\n?|\\n)[ \\t\\f]*|.|\\z)");

  /** Text in which every backslash has a purpose in a properties file. */
  private static final Pattern PROPERTIES_TEXT =
      Pattern.compile("(?:[^\\\\]|\\\\[\\\\:=#!\"'\\stnrf]|\\\\u\\p{XDigit}{4})*+");

  /** JAAS text whose quotes are paired, with backslashes only before a quote or a backslash. */
  private static final Pattern JAAS_TEXT =
      Pattern.compile("(?:[^\"\\\\]|\"(?:[^\"\\\\]|\\\\[\"\\\\])*+\"(?![^\\s;]))*+");

  private static final Pattern QUOTED_OR_FOLDED =
      Pattern.compile("(\"(?:[^\"\\\\]|\\\\.)*+\")|\\\\(?=\\s|\\z)");

  private PropertiesEscapes() {}

  /**
   * Returns the value that a variable gives a key. A value that was evidently not written for a
   * properties file, such as the regular expression {@code \w+}, keeps its backslashes. So does a
   * secret, in which any backslash may be meant.
   */
  static String resolve(String key, String value) {
    if (value.indexOf('\\') < 0 || isSecret(key)) {
      return value;
    }
    String resolved = unescape(value);
    if (key.endsWith("sasl.jaas.config")) {
      return JAAS_TEXT.matcher(resolved).matches() ? resolved : unfold(value);
    }
    return value.startsWith("-----BEGIN") || PROPERTIES_TEXT.matcher(value).matches()
        ? resolved
        : value;
  }

  private static boolean isSecret(String key) {
    return key.matches("(?i).*(password|secret|(secret|master)\\.key)");
  }

  /** Returns what {@link java.util.Properties} would read, but keeps unescaped line breaks. */
  static String unescape(String value) {
    return ESCAPE
        .matcher(value)
        .replaceAll(escape -> Matcher.quoteReplacement(meaning(escape.group(1))));
  }

  /** Returns the text of a properties file with these entries, in their order. */
  public static String format(Map<String, String> entries) {
    StringBuilder text = new StringBuilder();
    entries.forEach((key, value) ->
        text.append(escape(key).replaceAll("[ :=]", "\\\\$0"))
            .append('=')
            .append(escape(value))
            .append('\n'));
    return text.toString();
  }

  /** Escapes only what a properties file requires, so that scripts can edit the result. */
  public static String escape(String value) {
    StringBuilder text = new StringBuilder(value.startsWith(" ") ? "\\" : "");
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c < ' ' || c > '~') {
        text.append("\\u%04x".formatted((int) c));
      } else {
        text.append(c == '\\' ? "\\" : "").append(c);
      }
    }
    return text.toString();
  }

  private static String meaning(String escaped) {
    if (escaped.isEmpty()) {
      return "";
    }
    return switch (escaped.charAt(0)) {
      case '\r', '\n' -> "";
      case 't' -> "\t";
      case 'n' -> "\n";
      case 'r' -> "\r";
      case 'f' -> "\f";
      case 'u' ->
          escaped.length() == 1
              ? escaped
              : Character.toString(Integer.parseInt(escaped.substring(1), 16));
      default -> escaped;
    };
  }

  /** Joins the lines of a JAAS config, and leaves the escapes in its quoted values to JAAS. */
  private static String unfold(String jaas) {
    return QUOTED_OR_FOLDED.matcher(jaas.replaceAll("\\\\\\r?\\n[ \\t]*", "")).replaceAll("$1");
  }
}
