package io.castellan.testing.ci;

import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Patterns in which {@code *} is any text. Those that start with {@code !} are exceptions. */
final class Globs {
  private final List<String> patterns;
  private final Predicate<String> included;
  private final Predicate<String> excluded;

  Globs(List<String> patterns) {
    this.patterns = patterns;
    included = anyOf(patterns.stream().filter(p -> !p.startsWith("!")).toList());
    excluded =
        anyOf(patterns.stream().filter(p -> p.startsWith("!")).map(p -> p.substring(1)).toList());
  }

  List<String> patterns() {
    return patterns;
  }

  boolean match(String name) {
    return included.test(name) && !excluded.test(name);
  }

  private static Predicate<String> anyOf(List<String> globs) {
    List<String> regexes =
        globs.stream().map(glob -> Pattern.quote(glob).replace("*", "\\E.*\\Q")).toList();
    return Pattern.compile(String.join("|", regexes)).asMatchPredicate();
  }
}
