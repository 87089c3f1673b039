package io.castellan.server.auth;

import io.castellan.server.regex.Backtracking;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import javax.security.auth.kerberos.KerberosPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Maps Kerberos principals to short names with rules in the syntax of MIT Kerberos' {@code
 * auth_to_local}. The first matching rule wins. {@code DEFAULT} returns the first component of a
 * principal in the default realm. {@code RULE:[n:format](regex)s/from/to/g} matches principals with
 * n components whose formatted name matches the regex, and applies the substitution. Kafka's rules
 * may end in {@code /L} or {@code /U} to convert to lower or upper case (KIP-203). Immutable.
 */
public final class KerberosShortNamer {
  private static final Pattern RULE =
      Pattern.compile(
          "\\s*(?:(DEFAULT)|RULE:\\[(\\d+):([^\\]]*)](?:\\(([^)]*)\\))?"
              + "(?:s/([^/]*)/([^/]*)/(g)?)?/?([LU])?)\\s*");
  private static final Pattern PARAMETER = Pattern.compile("\\$(\\d)");
  private static final Pattern NON_SIMPLE = Pattern.compile("[/@]");
  private static final int MAX_STEPS = 10_000_000;

  private final List<Rule> rules;
  private final String defaultRealm;

  private KerberosShortNamer(List<Rule> rules, String defaultRealm) {
    this.rules = rules;
    this.defaultRealm = defaultRealm;
  }

  /**
   * One {@code auth_to_local} rule that maps a Kerberos principal to a short name. The {@code
   * DEFAULT} rule is represented by a null {@code format}.
   */
  private record Rule(
      int parts,
      @Nullable String format,
      @Nullable Pattern match,
      @Nullable Pattern from,
      String to,
      boolean replaceAll,
      UnaryOperator<String> caseConversion) {
    @Nullable String apply(KerberosName name, String defaultRealm) {
      if (format == null) {
        return name.realm().equals(defaultRealm) ? name.service() : null;
      }
      if (parts != (name.host().isEmpty() ? 1 : 2)) {
        return null;
      }
      String[] values = {name.realm(), name.service(), name.host()};
      String text =
          PARAMETER
              .matcher(format)
              .replaceAll(parameter -> {
                int index = Integer.parseInt(parameter.group(1));
                return Matcher.quoteReplacement(index < values.length ? values[index] : "");
              });
      if (match != null && !Backtracking.match(match, text, MAX_STEPS, Matcher::matches)) {
        return null;
      }
      if (from == null) {
        return text;
      }
      return Backtracking.match(
          from,
          text,
          MAX_STEPS,
          matcher -> replaceAll ? matcher.replaceAll(to) : matcher.replaceFirst(to));
    }
  }

  /**
   * Parses a sequence of rules.
   *
   * @param defaultRealm this machine's default realm
   * @throws IllegalArgumentException naming the invalid rule
   */
  public static KerberosShortNamer parse(String text, String defaultRealm) {
    List<Rule> rules = new ArrayList<>();
    Matcher matcher = RULE.matcher(text);
    int at = 0;
    while (at < text.length()) {
      matcher.region(at, text.length());
      if (!matcher.lookingAt()) {
        throw new IllegalArgumentException(
            "Invalid rule "
                + text.substring(at)
                + ". The format is DEFAULT or RULE:[n:format](regex)s/a/b/g/L");
      }
      rules.add(rule(matcher));
      at = matcher.end();
    }
    return new KerberosShortNamer(List.copyOf(rules), defaultRealm);
  }

  private static Rule rule(Matcher matcher) {
    if (matcher.group(1) != null) {
      return new Rule(0, null, null, null, "", false, UnaryOperator.identity());
    }
    String to = matcher.group(6);
    return new Rule(
        Integer.parseInt(matcher.group(2)),
        matcher.group(3),
        pattern(matcher.group(4)),
        pattern(matcher.group(5)),
        to == null ? "" : to,
        matcher.group(7) != null,
        caseConversion(matcher.group(8)));
  }

  private static UnaryOperator<String> caseConversion(@Nullable String letter) {
    if (letter == null) {
      return UnaryOperator.identity();
    }
    return letter.equals("L")
        ? name -> name.toLowerCase(Locale.ENGLISH)
        : name -> name.toUpperCase(Locale.ENGLISH);
  }

  private static @Nullable Pattern pattern(@Nullable String text) {
    try {
      return text == null ? null : Pattern.compile(text);
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          "Invalid regular expression " + text + " in a rule (" + e.getDescription() + ")", e);
    }
  }

  /**
   * Returns a principal's short name. A simple name is returned unchanged.
   *
   * @return null if no rule matches, or if the result of the first matching rule still contains a
   *     slash or an at sign
   */
  public @Nullable String shortName(KerberosName name) {
    if (name.isSimple()) {
      return name.service();
    }
    for (Rule rule : rules) {
      String result = rule.apply(name, defaultRealm);
      if (result != null) {
        return NON_SIMPLE.matcher(result).find() ? null : rule.caseConversion().apply(result);
      }
    }
    return null;
  }

  /** Returns the default realm of krb5.conf, which the JDK gives a principal that has none. */
  public static String localRealm() {
    try {
      return new KerberosPrincipal("any").getRealm();
    } catch (IllegalArgumentException noRealm) {
      return "";
    }
  }
}
