package io.castellan.compat.harness;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks a server's output for errors, uncaught exceptions and buffer leaks. These fail a test even
 * if the server's responses were correct.
 *
 * @param excepted patterns for the errors that the test causes on purpose
 */
record Complaints(List<Pattern> excepted) {
  private static final Pattern COMPLAINT =
      Pattern.compile("^\\S+ \\S+ ERROR |LEAK:|^Exception in thread ");

  static Complaints of(String... excepted) {
    return new Complaints(Stream.of(excepted).map(Pattern::compile).toList());
  }

  Complaints except(String regex) {
    return new Complaints(
        Stream.concat(excepted.stream(), Stream.of(Pattern.compile(regex))).toList());
  }

  /**
   * Scans a server's output.
   *
   * @throws IllegalStateException if it contains unexpected errors; the message lists up to five
   */
  void check(String server, String output) {
    List<String> found =
        output
            .lines()
            .filter(line -> COMPLAINT.matcher(line).find())
            .filter(line -> excepted.stream().noneMatch(known -> known.matcher(line).find()))
            .limit(5)
            .toList();
    if (!found.isEmpty()) {
      throw new IllegalStateException(
          server + " logged unexpected errors or buffer leaks:\n" + String.join("\n", found));
    }
  }
}
