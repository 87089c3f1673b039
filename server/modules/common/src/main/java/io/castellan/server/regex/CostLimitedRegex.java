package io.castellan.server.regex;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * A client-supplied RE2 regular expression with bounded cost.
 *
 * <p>RE2 matches in linear time, but counted repetitions multiply the size of the compiled program,
 * so the size is estimated before compiling. RE2 also recurses when it compiles nested groups and
 * when it matches optional characters, and a stack overflow on a lane stops the process. Groups and
 * optional repetitions are therefore limited too, and an expression that still overflows the stack
 * matches nothing.
 */
public final class CostLimitedRegex {
  private static final java.util.regex.Pattern REPETITION =
      java.util.regex.Pattern.compile("\\{(\\d*+),?(\\d*+)}");
  private static final java.util.regex.Pattern IGNORES_CASE =
      java.util.regex.Pattern.compile("\\(\\?[msU]*+i");
  private static final java.util.regex.Pattern CHARACTER =
      java.util.regex.Pattern.compile("(?s)\\\\x\\{0*(\\p{XDigit}{1,6})}|\\\\?(.)");
  private static final int FIRST_UNFOLDABLE = 0x1c80;
  private static final int LAST_UNFOLDABLE = 0x1c88;
  private static final long MAX_PROGRAM_SIZE = 32 * 1024;
  private static final int MAX_GROUPS = 200;

  /**
   * The maximum number of optional repetitions in a regex; for example, {@code a{2,5}} has three.
   * The limit equals the maximum length of a topic name, so that {@code .{0,249}} is allowed.
   */
  private static final int MAX_OPTIONAL_REPETITIONS = 249;

  private final Pattern pattern;

  /**
   * Whether matching this regex has ever overflowed the stack. If so, the regex matches nothing
   * from then on. Volatile because several lanes use the same regex.
   */
  private volatile boolean stackOverflowed;

  private CostLimitedRegex(Pattern pattern) {
    this.pattern = pattern;
  }

  /** Compiles an expression, or returns null if it is invalid or too large. */
  public static @Nullable CostLimitedRegex compile(String regex) {
    if (exceedsLimits(regex)) {
      return null;
    }
    try {
      CostLimitedRegex compiled = new CostLimitedRegex(Pattern.compile(regex));
      // Run a trial match, so that an expression that overflows the stack is rejected now, while
      // the error can still be returned to the client.
      compiled.matches("a");
      return compiled.stackOverflowed ? null : compiled;
    } catch (PatternSyntaxException | StackOverflowError e) {
      // A StackOverflowError is possible if RE2 recurses in a way that the limits on regex size and
      // group count do not prevent.
      return null;
    }
  }

  /** Returns why {@link #compile} rejects the expression, or null if it does not. */
  public static @Nullable String validationError(String regex) {
    if (compile(regex) != null) {
      return null;
    }
    try {
      if (!exceedsLimits(regex)) {
        Pattern.compile(regex);
      }
    } catch (PatternSyntaxException e) {
      return e.getDescription();
    } catch (StackOverflowError e) {
      return "it is nested too deeply";
    }
    return "it exceeds the limits on length, groups, repetitions or case folding";
  }

  private static boolean exceedsLimits(String regex) {
    return estimateProgramSize(regex) > MAX_PROGRAM_SIZE
        || regex.chars().filter(c -> c == '(').count() > MAX_GROUPS
        || (IGNORES_CASE.matcher(regex).find() && hasUnfoldable(regex));
  }

  /** Returns whether the expression matches the whole text. */
  public boolean matches(String text) {
    return run(text, true);
  }

  /** Returns whether the expression matches a part of the text. */
  public boolean find(CharSequence text) {
    return run(text, false);
  }

  /** Returns the number of instructions. Matching runs each at most once for each character. */
  public int programSize() {
    return pattern.programSize();
  }

  private boolean run(CharSequence text, boolean whole) {
    try {
      return !stackOverflowed
          && (whole ? pattern.matches(text.toString()) : pattern.matcher(text).find());
    } catch (StackOverflowError e) {
      // The StackOverflowError is safe to catch, because the regex matcher's state is not reused
      // afterwards.
      stackOverflowed = true;
      return false;
    }
  }

  /**
   * Returns an upper bound on the size of the compiled RE2 program: the expression's length with
   * its repeated characters written out, multiplied by all the other repetition counts.
   */
  private static long estimateProgramSize(String regex) {
    long size = regex.length();
    long factor = 1;
    java.util.regex.Matcher counts = REPETITION.matcher(regex);
    while (counts.find() && size * factor <= MAX_PROGRAM_SIZE) {
      long min = parseCount(counts.group(1));
      long max = parseCount(counts.group(2));
      if (counts.start() > 0 && ")}E?*+".indexOf(regex.charAt(counts.start() - 1)) < 0) {
        size += 2 * Math.max(min, max);
      } else {
        factor *= Math.max(1, Math.max(min, max));
      }
      if (max - min > MAX_OPTIONAL_REPETITIONS) {
        return Long.MAX_VALUE;
      }
    }
    return size * factor;
  }

  /**
   * Returns whether a literal or a range includes one of the old Cyrillic letters for which RE2/J's
   * search for the other cases never ends.
   */
  private static boolean hasUnfoldable(String regex) {
    int beforeLast = 0;
    int last = 0;
    boolean afterBracket = false;
    for (java.util.regex.Matcher next = CHARACTER.matcher(regex); next.find(); ) {
      int high =
          next.group(1) == null
              ? next.group(2).codePointAt(0)
              : Integer.parseInt(next.group(1), 16);
      int low = afterBracket && last == '-' ? Math.min(beforeLast, high) : high;
      if (low <= LAST_UNFOLDABLE && high >= FIRST_UNFOLDABLE) {
        return true;
      }
      afterBracket |= high == '[';
      beforeLast = last;
      last = high;
    }
    return false;
  }

  private static long parseCount(String digits) {
    return digits.isEmpty() ? 0 : digits.length() > 4 ? MAX_PROGRAM_SIZE : Long.parseLong(digits);
  }
}
