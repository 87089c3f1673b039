package io.castellan.compat.harness;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks a server's output for errors, uncaught exceptions and buffer leaks. These fail a test even
 * if the server's responses were correct.
 *
 * @param allowed patterns for the errors that the test causes on purpose
 */
public record ServerLogErrorScanner(List<Pattern> allowed) {
  /** Castellan's lines start with a date and a time, and Apache's with both in one word. */
  private static final Pattern ERROR_LINE =
      Pattern.compile("^\\S+ (\\S+ )?(ERROR|FATAL) |LEAK:|^Exception in thread ");

  /** The end of a line, unless the next line names the exception that was logged with it. */
  private static final Pattern ENTRY_END = Pattern.compile("\n(?![a-z]+\\.[\\w.$]+Exception\\b)");

  public static ServerLogErrorScanner of(String... allowed) {
    return new ServerLogErrorScanner(Stream.of(allowed).map(Pattern::compile).toList());
  }

  ServerLogErrorScanner allow(String regex) {
    return new ServerLogErrorScanner(
        Stream.concat(allowed.stream(), Stream.of(Pattern.compile(regex))).toList());
  }

  /**
   * Scans a server's output for errors, uncaught exceptions and buffer leaks.
   *
   * @throws IllegalStateException if it contains unexpected errors; the message lists up to five
   */
  public void check(String server, String output) {
    List<String> found =
        ENTRY_END
            .splitAsStream(output)
            .filter(line -> ERROR_LINE.matcher(line).find())
            .filter(line -> allowed.stream().noneMatch(pattern -> pattern.matcher(line).find()))
            .limit(5)
            .toList();
    if (!found.isEmpty()) {
      throw new IllegalStateException(
          server + " logged unexpected errors or buffer leaks:\n" + String.join("\n", found));
    }
  }
}
