package io.castellan.server.amqp.definition;

import io.castellan.server.regex.Backtracking;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The unanchored regular expression of a permission or a policy. RabbitMQ's are PCRE, and users
 * rely on lookahead, so this is the JDK's backtracking engine with a bound on its steps.
 */
public final class NamePattern {
  private static final int MAX_STEPS = 200_000;
  private static final int MAX_CACHED = 1024;
  private static final Map<String, Pattern> CACHE = new ConcurrentHashMap<>();

  private NamePattern() {}

  public static boolean isValid(String regex) {
    try {
      var _ = PcreDialect.compile(regex);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Returns whether the expression occurs in the name. False if it is invalid or too costly. */
  public static boolean matches(String regex, String name) {
    if (regex.equals(".*")) {
      return true;
    }
    if (CACHE.size() > MAX_CACHED) {
      CACHE.clear();
    }
    try {
      return find(CACHE.computeIfAbsent(regex, PcreDialect::compile), name);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Like {@link #matches}, for an expression that only the caller uses. It bypasses the cache. */
  public static Predicate<String> compile(String regex) {
    try {
      Pattern pattern = PcreDialect.compile(regex);
      return name -> find(pattern, name);
    } catch (IllegalArgumentException e) {
      return name -> false;
    }
  }

  private static boolean find(Pattern pattern, String name) {
    try {
      return Backtracking.match(pattern, name, MAX_STEPS, Matcher::find);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }
}
