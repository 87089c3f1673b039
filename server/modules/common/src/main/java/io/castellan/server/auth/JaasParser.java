package io.castellan.server.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.config.ConfigFileCharsetDecoder;
import java.io.IOException;
import java.io.StreamTokenizer;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import javax.security.auth.login.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * Parses JAAS text: either a whole file, or the body of one section as in {@code sasl.jaas.config}
 * ({@code some.LoginModule required name="value";}).
 *
 * <p>Between tokens it also accepts {@code #} comments, no-break spaces and a full-width {@code =}
 * or {@code ;}, and records each as a syntax extension. Option values are never altered and never
 * appear in error messages.
 */
final class JaasParser {
  private static final Pattern PROPERTY = Pattern.compile("\\$\\{([^{}]*)}");
  private static final Set<String> PATH_OPTIONS = Set.of("keyTab", "ticketCache");

  /** A UTF-8 no-break space as it appears when a properties file is read as ISO-8859-1. */
  private static final String MISREAD_SPACE = "\u00c2\u00a0";

  private final String text;
  private final @Nullable ConfigFileCharsetDecoder file;

  /**
   * Maps each kind of non-standard JAAS syntax found, such as a {@code #} comment, to the line
   * where it first occurs.
   */
  private final Map<String, Integer> extensions = new LinkedHashMap<>();

  private final List<String> duplicates = new ArrayList<>();
  private int undecodableLine;
  private int position;
  private int line = 1;

  private JaasParser(String text, @Nullable ConfigFileCharsetDecoder file) {
    this.text = text;
    this.file = file;
  }

  /**
   * Returns a parser for the body of one JAAS section, to be read with {@link #modules}. Quotes
   * around the whole text are removed.
   */
  static JaasParser ofSection(String text) {
    String trimmed = text.trim();
    boolean quoted =
        (trimmed.startsWith("\"") && trimmed.endsWith(";\""))
            || (trimmed.startsWith("'") && trimmed.endsWith(";'"));
    JaasParser parser =
        new JaasParser(quoted ? trimmed.substring(1, trimmed.length() - 1) : text, null);
    if (quoted) {
      parser.recordExtension("quotes around the value");
    }
    return parser;
  }

  /** Returns a parser for a whole JAAS file, to be read with {@link #sections}. */
  static JaasParser ofFile(ConfigFileCharsetDecoder file) {
    String text =
        file.lines().stream()
            .map(ConfigFileCharsetDecoder.Line::text)
            .collect(Collectors.joining("\n"));
    JaasParser parser = new JaasParser(text, file);
    String encoding = file.unsupportedEncoding();
    if (encoding != null) {
      parser.recordExtension(encoding);
    }
    return parser;
  }

  /**
   * Parses the login modules of one section.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  List<AppConfigurationEntry> modules() {
    List<AppConfigurationEntry> entries = new ArrayList<>();
    while (hasToken()) {
      entries.add(module());
    }
    if (entries.isEmpty()) {
      throw new IllegalArgumentException("the value is empty, but must name a login module");
    }
    return entries;
  }

  /**
   * Parses a file.
   *
   * @throws IllegalArgumentException naming the line, if it is malformed
   */
  Map<String, List<AppConfigurationEntry>> sections() {
    Map<String, List<AppConfigurationEntry>> sections = new HashMap<>();
    while (hasToken()) {
      String name = name();
      List<AppConfigurationEntry> entries = new ArrayList<>();
      if (sections.put(name, entries) != null) {
        throw error("section " + name + " is defined twice. Remove one definition");
      }
      if (!accept('{')) {
        throw error("missing { after the section name");
      }
      while (!accept('}')) {
        entries.add(module());
      }
      if (!accept(';')) {
        throw error("missing ; after the } of section " + name);
      }
    }
    return sections;
  }

  /**
   * Describes the non-standard syntax found so far, with line numbers. This parser accepts that
   * syntax, but the JDK and Apache Kafka do not.
   */
  List<String> extensions() {
    List<String> found = new ArrayList<>();
    extensions.forEach((extension, lineNumber) ->
        found.add(file == null ? extension : "line " + lineNumber + ": " + extension));
    return found;
  }

  /** Returns a warning for each option that a module sets more than once. */
  List<String> duplicates() {
    return duplicates;
  }

  /**
   * Returns the number of the first line that has a name or password that is not valid UTF-8, or 0
   * if there is none.
   */
  int undecodableLine() {
    return undecodableLine;
  }

  private AppConfigurationEntry module() {
    String module = name();
    LoginModuleControlFlag flag =
        switch (name().toLowerCase(Locale.ROOT)) {
          case "required" -> LoginModuleControlFlag.REQUIRED;
          case "requisite" -> LoginModuleControlFlag.REQUISITE;
          case "sufficient" -> LoginModuleControlFlag.SUFFICIENT;
          case "optional" -> LoginModuleControlFlag.OPTIONAL;
          default ->
              throw error(
                  "the login module must be followed by required, requisite, sufficient or"
                      + " optional");
        };
    Map<String, String> options = new HashMap<>();
    while (!accept(';')) {
      String name = asJdkReads(name());
      if (!accept('=')) {
        throw error(
            "an option of "
                + module
                + " is missing its =, or the last option is not followed by ;");
      }
      if (options.put(name, value(name)) != null) {
        duplicates.add(
            (file == null ? "" : "line " + line + ": ")
                + name
                + " is a duplicate option. The last value is used; remove one");
      }
    }
    return new AppConfigurationEntry(module, flag, options);
  }

  private String name() {
    if (!hasToken()) {
      throw error("unexpected end of the JAAS config. It must end with ;");
    }
    return isAtQuote() ? quoted() : word(false);
  }

  private String value(String option) {
    while (position < text.length() && text.charAt(position) <= ' ') {
      advance(1);
    }
    // Skip non-ASCII whitespace, such as a no-break space, only if a quote follows. Without a
    // quote, that character may be the start of an unquoted value.
    int start = position;
    while (blankLength() > 0) {
      position += blankLength();
    }
    boolean beforeQuote = isAtQuote();
    position = start;
    if (beforeQuote || (file != null && text.startsWith("/", position))) {
      var _ = hasToken();
    }
    if (position == text.length()) {
      throw error("unexpected end of the JAAS config. It must end with ;");
    }
    String value = isAtQuote() ? quoted() : word(true);
    if (file == null) {
      return value;
    }
    if (!PATH_OPTIONS.contains(option)) {
      return expandProperties(asJdkReads(value));
    }
    if (!value.equals(file.lines().get(line - 1).readAs(UTF_8, value))) {
      recordExtension("a path that is not UTF-8");
    }
    return expandProperties(value);
  }

  /**
   * Decodes a name or value from the JAAS text as UTF-8. The JDK reads JAAS files as UTF-8, and
   * clients encode their passwords in UTF-8.
   */
  private String asJdkReads(String token) {
    String decoded = file == null ? token : file.lines().get(line - 1).readAs(UTF_8, token);
    if (undecodableLine == 0 && !decoded.equals(token)) {
      undecodableLine = line;
    }
    return decoded;
  }

  /** Replaces {@code ${name}} with that system property, as the JDK does in a JAAS file. */
  private String expandProperties(String value) {
    return PROPERTY
        .matcher(value)
        .replaceAll(reference -> {
          String name = reference.group(1);
          String property =
              name.isEmpty()
                  ? null
                  : System.getProperty(name.equals("/") ? "file.separator" : name);
          if (property == null) {
            throw error("a value refers to a system property that is not set");
          }
          return Matcher.quoteReplacement(property);
        });
  }

  private boolean isAtQuote() {
    return text.startsWith("\"", position)
        || (text.startsWith("'", position) && text.indexOf('\'', position + 1) >= 0);
  }

  private String quoted() {
    char quote = text.charAt(position);
    StringBuilder value = new StringBuilder();
    int end = position + 1;
    while (end < text.length() && text.charAt(end) != quote) {
      if (file != null && text.charAt(end) == '\n') {
        break;
      }
      end += text.charAt(end) == '\\' && end + 1 < text.length() ? 1 : 0;
      value.append(text.charAt(end++));
    }
    if (end == text.length() || text.charAt(end) != quote) {
      throw error("missing closing quote");
    }
    if (file != null && quote == '\'') {
      recordExtension("single quotes");
    }
    String token = text.substring(position, end + 1);
    advance(token.length());
    return file == null ? value.toString() : withJdkEscapes(token);
  }

  private static String withJdkEscapes(String quoted) {
    StreamTokenizer tokenizer = new StreamTokenizer(new StringReader(quoted));
    try {
      tokenizer.nextToken();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return tokenizer.sval;
  }

  private String word(boolean isValue) {
    int start = position;
    String delimiters = file == null ? "=;\"" : "=;\"{}/";
    while (position < text.length()) {
      char c = text.charAt(position);
      if (c <= ' '
          || delimiters.indexOf(isValue ? c : ConfigFileCharsetDecoder.toHalfWidth(c)) >= 0) {
        break;
      }
      boolean wideDelimiter = blankLength() > 0 || ConfigFileCharsetDecoder.toHalfWidth(c) == ';';
      if (wideDelimiter && (!isValue || isBoolean(start, position))) {
        break;
      }
      position++;
    }
    if (position == start) {
      throw error("unexpected " + text.charAt(position) + " where a name or value is required");
    }
    return text.substring(start, position);
  }

  /**
   * Returns whether the text between the two indexes is {@code true} or {@code false}. An unquoted
   * boolean ends at a no-break space or a full-width semicolon. Any other unquoted value, such as a
   * password, may contain those characters.
   */
  private boolean isBoolean(int from, int to) {
    return to - from <= "false".length() && text.substring(from, to).matches("(?i)true|false");
  }

  private boolean accept(char symbol) {
    if (!hasToken() || ConfigFileCharsetDecoder.toHalfWidth(text.charAt(position)) != symbol) {
      return false;
    }
    if (text.charAt(position++) != symbol) {
      recordExtension("full-width \"" + symbol + "\"");
    }
    return true;
  }

  /** Skips whitespace and comments, and returns whether a token follows. */
  private boolean hasToken() {
    while (position < text.length()) {
      char c = text.charAt(position);
      if (c <= ' ') {
        advance(1);
      } else if (blankLength() > 0) {
        recordExtension("no-break or other non-ASCII space");
        advance(blankLength());
      } else if (text.startsWith("/*", position)) {
        int end = text.indexOf("*/", position + 2);
        advance((end < 0 ? text.length() : end + 2) - position);
      } else if (c == '/' || ConfigFileCharsetDecoder.toHalfWidth(c) == '#') {
        if (c != '/') {
          recordExtension("comment with #");
        }
        int end = text.indexOf('\n', position);
        position = end < 0 ? text.length() : end;
      } else {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the length of the whitespace character at the current position, or 0 if there is none.
   */
  private int blankLength() {
    if (position == text.length()) {
      return 0;
    }
    if (file == null && text.startsWith(MISREAD_SPACE, position)) {
      return MISREAD_SPACE.length();
    }
    // When UTF-8 text is read as ISO-8859-1, the byte 0xA0 within a multi-byte letter looks like a
    // no-break space. Therefore 0xA0 does not count as whitespace if it follows another non-ASCII
    // character.
    char c = text.charAt(position);
    boolean partOfLetter =
        file == null && c == '\u00a0' && position > 0 && text.charAt(position - 1) >= 0x80;
    return ConfigFileCharsetDecoder.isBlank(c) && !partOfLetter ? 1 : 0;
  }

  private void advance(int count) {
    for (int i = 0; i < count; i++) {
      line += text.charAt(position++) == '\n' ? 1 : 0;
    }
  }

  private void recordExtension(String extension) {
    extensions.putIfAbsent(extension, line);
  }

  private IllegalArgumentException error(String message) {
    return new IllegalArgumentException(file == null ? message : "line " + line + ": " + message);
  }

  /**
   * Returns a JAAS {@code Configuration} that calls the given function to find the login modules of
   * a section.
   */
  static Configuration configuration(
      Function<String, @Nullable List<AppConfigurationEntry>> sections) {
    return new Configuration() {
      @Override
      public AppConfigurationEntry @Nullable [] getAppConfigurationEntry(String name) {
        List<AppConfigurationEntry> entries = sections.apply(name);
        return entries == null || entries.isEmpty()
            ? null
            : entries.toArray(AppConfigurationEntry[]::new);
      }
    };
  }
}
