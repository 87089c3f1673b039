package io.castellan.server.config;

import static io.castellan.server.config.ConfigFileCharsetDecoder.isBlank;
import static io.castellan.server.config.ConfigFileCharsetDecoder.toHalfWidth;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.castellan.server.config.ConfigFileCharsetDecoder.Line;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A lenient parser for Java properties syntax. An ASCII file in standard syntax gives the same
 * result as {@link java.util.Properties}.
 *
 * <p>The parser also accepts the shell keyword {@code export} before a key, no-break spaces, and
 * full-width Unicode separators. A value may have quotes and a trailing comment if the {@link
 * ValueCleanupRules} of its key allow that.
 */
final class LenientPropertiesParser {
  private static final String EXPORT = "export";
  private static final String OPENING_QUOTES = "\"'“‘";
  private static final String CLOSING_QUOTES = "\"'”’";

  /**
   * One key and its value.
   *
   * @param line the entry's first line number, starting at 1
   * @param lastLine the entry's last line number
   * @param escaped the value before backslash escapes are resolved
   * @param extensions descriptions of the non-standard syntax that it uses, for warnings
   */
  record Entry(
      String key,
      String value,
      ValueCleanupRules syntax,
      int line,
      int lastLine,
      String escaped,
      Set<String> extensions) {
    /** Returns a description without the value, which may be a password. */
    @Override
    public String toString() {
      return "line " + line + ": " + key;
    }
  }

  private final List<Line> lines;
  private final int firstLine;
  private final Set<String> extensions = new LinkedHashSet<>();

  /**
   * The text of the entry being parsed: its first line joined with any backslash continuation
   * lines.
   */
  private final String text;

  /**
   * For each line of a multi-line property, the position in the joined {@link #text} where that
   * line ends.
   */
  private final List<Integer> lineEnds = new ArrayList<>();

  private int position;

  private LenientPropertiesParser(List<Line> lines, int firstLine) {
    this.lines = lines;
    this.firstLine = firstLine;
    StringBuilder joined = new StringBuilder();
    boolean more = true;
    for (int i = firstLine; more && i < lines.size(); i++) {
      String line = lines.get(i).text();
      int start = 0;
      while (i > firstLine && start < line.length() && isAsciiBlank(line.charAt(start))) {
        start++;
      }
      more = isEscaped(line, line.length());
      joined.append(line, start, line.length() - (more ? 1 : 0));
      lineEnds.add(joined.length());
    }
    this.text = joined.toString();
  }

  /**
   * Returns the entries in the order of the file, duplicates included.
   *
   * @throws ConfigException naming the line of a malformed Unicode escape
   */
  static List<Entry> parse(
      ConfigFileCharsetDecoder file, Function<String, ValueCleanupRules> syntaxOfKey) {
    List<Entry> entries = new ArrayList<>();
    List<Line> lines = file.lines();
    int next = 0;
    while (next < lines.size()) {
      if (startsEntry(lines.get(next).text())) {
        Entry entry = new LenientPropertiesParser(lines, next).entry(syntaxOfKey);
        entries.add(entry);
        next = entry.lastLine();
      } else {
        next++;
      }
    }
    return entries;
  }

  /** Returns whether an odd number of backslashes precedes the position. */
  static boolean isEscaped(CharSequence text, int at) {
    int from = at;
    while (from > 0 && text.charAt(from - 1) == '\\') {
      from--;
    }
    return (at - from) % 2 == 1;
  }

  static boolean startsWithQuote(String text) {
    return !text.isEmpty() && OPENING_QUOTES.indexOf(text.charAt(0)) >= 0;
  }

  private static boolean startsEntry(String line) {
    int at = skipBlanks(line, 0);
    if (at == line.length()) {
      return false;
    }
    char c = toHalfWidth(line.charAt(at));
    return c != '#' && c != '!' && !(c == '\\' && at + 1 == line.length());
  }

  private Entry entry(Function<String, ValueCleanupRules> syntaxOfKey) {
    skipBlanks();
    skipExport();
    int keyStart = position;
    while (position < text.length() && !endsKey(position)) {
      position++;
    }
    String key = unescape(text.substring(keyStart, position), "a key");
    ValueCleanupRules keySyntax = syntaxOfKey.apply(key);
    skipSeparator(keySyntax);
    ValueCleanupRules syntax = keySyntax.of(text.substring(position));
    String escaped = syntax.isVerbatim() ? asApacheReads(text.substring(position)) : value(syntax);
    int lastLine = firstLine + (syntax.isVerbatim() ? lineEnds.size() : linesUpTo(position));
    return new Entry(
        key, unescape(escaped, key), syntax, firstLine + 1, lastLine, escaped, extensions);
  }

  private void skipExport() {
    int end = position + EXPORT.length();
    if (text.startsWith(EXPORT, position)) {
      int key = skipBlanks(text, end);
      if (key > end && key < text.length() && !isSeparator(text.charAt(key))) {
        extensions.add("\"export\" before the key");
        position = key;
      }
    }
  }

  private boolean endsKey(int at) {
    char c = text.charAt(at);
    return (isBlank(c) || isSeparator(c)) && !isEscaped(text, at);
  }

  private void skipSeparator(ValueCleanupRules syntax) {
    int keyEnd = position;
    int separator = skipBlanks(text, position);
    if (separator < text.length() && isSeparator(text.charAt(separator))) {
      skipBlanks();
      toHalfWidthAndRecord(text.charAt(position++));
    }
    // A no-break space after the "=" could be the first character of a password or other verbatim
    // value, so it is normally kept. It is skipped as padding only if there is also a non-ASCII
    // space between the key and the "=".
    boolean nonAsciiAfterKey = keyEnd < text.length() && text.charAt(keyEnd) >= 0x80;
    if (!syntax.isVerbatim() || (nonAsciiAfterKey && isBlank(text.charAt(keyEnd)))) {
      skipBlanks();
    }
    while (position < text.length() && isAsciiBlank(text.charAt(position))) {
      position++;
    }
  }

  /** Reads a value up to the end of the text or a comment, and leaves {@link #position} there. */
  private String value(ValueCleanupRules syntax) {
    boolean list = syntax != ValueCleanupRules.PATH;
    StringBuilder value = new StringBuilder();
    boolean elementStart = true;
    while (position < text.length() && !startsComment(position, syntax)) {
      char c = text.charAt(position);
      int closing = elementStart ? closingQuote(list) : -1;
      if (closing >= 0) {
        extensions.add("quotes around the value");
        value.append(text, position + 1, closing);
        position = skipBlanks(text, closing + 1);
        elementStart = false;
      } else {
        value.append(c);
        position++;
        elementStart = (list && toHalfWidth(c) == ',') || (elementStart && isBlank(c));
      }
    }
    if (position < text.length()) {
      extensions.add("comment after the value");
    }
    trimEnd(value, position < text.length());
    if (syntax == ValueCleanupRules.PRINCIPALS) {
      normalizePrincipals(value);
    }
    if (syntax.isName()) {
      return asApacheReads(value.toString());
    }
    String result = list ? normalized(value, syntax) : value.toString();
    if (!result.equals(asApacheReads(result))) {
      extensions.add("non-ASCII text in " + lines.get(firstLine).charset());
    }
    return result;
  }

  private boolean startsComment(int at, ValueCleanupRules syntax) {
    if (toHalfWidth(text.charAt(at)) != '#' || at == 0 || !isBlank(text.charAt(at - 1))) {
      return false;
    }
    boolean numbered = at + 1 < text.length() && Character.isDigit(text.charAt(at + 1));
    // In a name such as "Rack #3", a # before a digit does not start a comment.
    return !isEscaped(text, at - 1) && !(numbered && syntax.isName());
  }

  /**
   * Returns the index of the closing quote that matches an opening quote at {@link #position}.
   * Returns -1 unless the quotes enclose the whole value or a whole list element.
   */
  private int closingQuote(boolean list) {
    int kind = OPENING_QUOTES.indexOf(text.charAt(position));
    int closing = kind < 0 ? -1 : text.indexOf(CLOSING_QUOTES.charAt(kind), position + 1);
    if (closing < 0) {
      return -1;
    }
    int next = skipBlanks(text, closing + 1);
    boolean whole =
        next == text.length()
            || (list && toHalfWidth(text.charAt(next)) == ',')
            || (next > closing + 1 && toHalfWidth(text.charAt(next)) == '#');
    return whole ? closing : -1;
  }

  /**
   * Trims a value's trailing whitespace if a comment follows, or if the whitespace includes a
   * non-ASCII space. Otherwise the whitespace is kept, as in Apache Kafka and Apache ZooKeeper.
   */
  private void trimEnd(StringBuilder value, boolean beforeComment) {
    int end = value.length();
    boolean ascii = true;
    while (end > 0 && isBlank(value.charAt(end - 1)) && !isEscaped(value, end - 1)) {
      end--;
      ascii &= recordIfNonAscii(value.charAt(end));
    }
    if (beforeComment || !ascii) {
      value.setLength(end);
    }
  }

  /**
   * Replaces full-width punctuation and no-break spaces with their ASCII equivalents. In a list of
   * paths, only the characters between the paths are replaced.
   */
  private String normalized(StringBuilder value, ValueCleanupRules syntax) {
    boolean plain = syntax == ValueCleanupRules.PLAIN;
    int at = 0;
    while (at < value.length()) {
      char c = value.charAt(at);
      int end = skipBlanks(value, at);
      if (end == at) {
        if (plain || toHalfWidth(c) == ',') {
          value.setCharAt(at, toHalfWidthAndRecord(c));
        }
        at++;
        continue;
      }
      boolean nextToComma =
          (at > 0 && value.charAt(at - 1) == ',')
              || (end < value.length() && toHalfWidth(value.charAt(end)) == ',');
      for (; at < end; at++) {
        if ((plain || nextToComma) && !recordIfNonAscii(value.charAt(at))) {
          value.setCharAt(at, ' ');
        }
      }
    }
    return value.toString();
  }

  /**
   * In a principal list such as {@code User:a;User:b}, replaces a full-width semicolon before
   * {@code User} and a full-width colon after it with ASCII. The user names are left unchanged.
   */
  private void normalizePrincipals(StringBuilder value) {
    Matcher type = Pattern.compile("(?:^|[;；])\\s*User[:：]").matcher(value.toString());
    while (type.find()) {
      for (int at = type.start(); at < type.end(); at++) {
        value.setCharAt(at, toHalfWidthAndRecord(value.charAt(at)));
      }
    }
  }

  private String asApacheReads(String part) {
    // Apache Kafka and Apache ZooKeeper decode the file as ISO-8859-1. ASCII text is the same in
    // that charset, so decode the entry again only if it has non-ASCII characters.
    for (int i = firstLine; i < firstLine + lineEnds.size(); i++) {
      Line line = lines.get(i);
      if (!isAscii(line.text())) {
        return line.readAs(ISO_8859_1, part);
      }
    }
    return part;
  }

  /**
   * Returns how many lines of the file a multi-line property has used up to the given character
   * position.
   */
  private int linesUpTo(int at) {
    int count = 1;
    while (count < lineEnds.size() && lineEnds.get(count - 1) <= at) {
      count++;
    }
    return count;
  }

  private String unescape(String escaped, String subject) {
    if (escaped.indexOf('\\') < 0) {
      return escaped;
    }
    StringBuilder plain = new StringBuilder();
    int at = 0;
    while (at < escaped.length()) {
      char c = escaped.charAt(at++);
      if (c != '\\') {
        plain.append(c);
      } else if (at < escaped.length()) {
        char code = escaped.charAt(at++);
        int control = "tnrf".indexOf(code);
        if (code == 'u') {
          plain.append(unicodeEscape(escaped, at, subject));
          at += 4;
        } else {
          plain.append(control < 0 ? code : "\t\n\r\f".charAt(control));
        }
      }
    }
    return plain.toString();
  }

  private char unicodeEscape(String escaped, int at, String subject) {
    try {
      return (char) HexFormat.fromHexDigits(escaped, at, at + 4);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new ConfigException(
          "line "
              + (firstLine + 1)
              + ": "
              + subject
              + " has a backslash before \"u\", which starts a Unicode escape. Write / in a path"
              + " and \\\\ for a backslash");
    }
  }

  private void skipBlanks() {
    while (position < text.length() && isBlank(text.charAt(position))) {
      recordIfNonAscii(text.charAt(position++));
    }
  }

  /**
   * Returns whether a whitespace character is ASCII. If it is not, records it as non-standard
   * syntax to warn about.
   */
  private boolean recordIfNonAscii(char blank) {
    if (!isAsciiBlank(blank)) {
      extensions.add("no-break or other non-ASCII space");
    }
    return isAsciiBlank(blank);
  }

  private char toHalfWidthAndRecord(char c) {
    if (toHalfWidth(c) != c) {
      extensions.add("full-width \"" + toHalfWidth(c) + "\"");
    }
    return toHalfWidth(c);
  }

  private static int skipBlanks(CharSequence text, int from) {
    int at = from;
    while (at < text.length() && isBlank(text.charAt(at))) {
      at++;
    }
    return at;
  }

  private static boolean isAscii(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) >= 0x80) {
        return false;
      }
    }
    return true;
  }

  private static boolean isAsciiBlank(char c) {
    return c < 0x80 && isBlank(c);
  }

  private static boolean isSeparator(char c) {
    return toHalfWidth(c) == '=' || toHalfWidth(c) == ':';
  }
}
