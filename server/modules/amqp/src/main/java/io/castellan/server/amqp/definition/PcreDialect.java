package io.castellan.server.amqp.definition;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites a PCRE expression for the JDK's engine, so that all of its work can be counted.
 *
 * <p>Counting the characters that a match reads is not enough: {@code (|)(|)(|)…} branches without
 * reading any. Every branch and repetition therefore gets an empty lookahead, which {@link
 * io.castellan.server.regex.Backtracking} counts too.
 */
final class PcreDialect {
  private static final String STEP = "(?=)";
  private static final Pattern QUANTIFIER = Pattern.compile("(?:[?*+]|\\{\\d++(?:,\\d*+)?})[?+]?");
  private static final Pattern GROUP =
      Pattern.compile("\\((?:\\?(?:<?[=!]|>|P?<\\w++>|[a-zA-Z-]*+[:)]))?");
  private static final Pattern ZERO_WIDTH =
      Pattern.compile("[$^]|\\\\(?:[AbBGzZ]|[1-9]\\d*+|k<\\w++>)");
  private static final Pattern CHARACTER =
      Pattern.compile("(?s)\\\\(?:[pPxN]\\{[\\w =-]*+}|c[a-zA-Z]|[^c])|[^\\\\]");
  private static final Pattern POSIX_CLASS = Pattern.compile("\\[:[a-z]++:]");
  private static final Pattern ESCAPE = Pattern.compile("(?s)\\\\Q(.*?)(?:\\\\E|\\z)|\\\\.");
  private static final Pattern SPACE = Pattern.compile("(?:\\s|#[^\\n]*+)++");

  private final String regex;
  private final StringBuilder out = new StringBuilder();

  /** Whether the flag x was set outside each open group. The JDK never sees that flag. */
  private final Deque<Boolean> groups = new ArrayDeque<>();

  private boolean extended;
  private int position;

  private PcreDialect(String regex) {
    this.regex =
        ESCAPE
            .matcher(regex)
            .replaceAll(escape ->
                escape.group(1) == null
                    ? "$0"
                    : Matcher.quoteReplacement(
                        escape.group(1).replaceAll("[\\p{Punct}\\s]", "\\\\$0")));
  }

  /** Throws {@link IllegalArgumentException} if the expression is invalid. */
  static Pattern compile(String regex) {
    PcreDialect dialect = new PcreDialect(regex);
    while (dialect.hasNext()) {
      dialect.element();
    }
    return Pattern.compile(dialect.out.toString());
  }

  private boolean hasNext() {
    if (extended) {
      take(SPACE);
    }
    return position < regex.length();
  }

  private void element() {
    if (!take(QUANTIFIER).isEmpty()) {
      throw new IllegalArgumentException("nothing to repeat");
    } else if (regex.charAt(position) == '(') {
      open(take(GROUP));
      return;
    } else if (accept("|")) {
      out.append('|').append(STEP);
      return;
    }
    String anchor = take(ZERO_WIDTH);
    String atom = anchor.isEmpty() ? atom() : anchor + STEP;
    String quantifier = hasNext() ? take(QUANTIFIER) : "";
    out.append(
        quantifier.isEmpty()
            ? atom
            : (anchor.isEmpty() ? atom : "(?:" + atom + ")") + quantifier + STEP);
  }

  private void open(String group) {
    if (!group.endsWith(")")) {
      groups.push(extended);
    }
    int flag = group.endsWith(">") ? -1 : group.indexOf('x');
    if (flag >= 0) {
      extended = group.lastIndexOf('-', flag) < 0;
    }
    out.append(flag >= 0 ? group.replace("x", "") : group.replace("?P<", "?<")).append(STEP);
  }

  private String atom() {
    if (accept(")")) {
      extended = !groups.isEmpty() && groups.pop();
      return ")";
    } else if (!accept("[")) {
      return character();
    }
    StringBuilder set = new StringBuilder(accept("^") ? "[^" : "[");
    do {
      String posix = take(POSIX_CLASS);
      set.append(posix.isEmpty() ? character() : posixClass(posix.replaceAll("\\W", "")));
    } while (!accept("]"));
    return set + "]";
  }

  /** Escapes what is special only to the JDK. */
  private String character() {
    String character = take(CHARACTER);
    if (character.isEmpty()) {
      throw new IllegalArgumentException("an unfinished class or escape");
    }
    return "[]{&".contains(character) ? "\\" + character : character;
  }

  private static String posixClass(String name) {
    return switch (name) {
      case "word" -> "\\w";
      case "ascii" -> "\\p{ASCII}";
      case "xdigit" -> "\\p{XDigit}";
      default -> "\\p{" + name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1) + "}";
    };
  }

  private boolean accept(String token) {
    boolean found = regex.startsWith(token, position);
    position += found ? token.length() : 0;
    return found;
  }

  private String take(Pattern token) {
    Matcher matcher = token.matcher(regex).region(position, regex.length());
    String found = matcher.lookingAt() ? matcher.group() : "";
    position += found.length();
    return found;
  }
}
