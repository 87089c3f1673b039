package io.castellan.server.tool.bundle;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigSecrets;
import io.castellan.server.config.InitialScramUsers;
import io.castellan.server.logging.LogMessageEscaper;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps secrets out of a bundle in three ways: a setting is shown only if its key is known to be
 * public, the secrets found in settings are removed from every text, and so is what looks like one.
 * Thread-safe.
 */
final class Redactor {
  static final String HIDDEN = "[hidden]";

  private static final String NAMES =
      "passw(?:or)?ds?|pass(?:phrase)?|secrets?|token|cookie|credentials?|digest|hmac|salt|password_hash|user.?info|jaas.config|webhook.url|authorization|(?:secret|master|access|private|api|keystore|stored|server).?key";
  private static final Pattern SECRET_NAME = Pattern.compile("(?i)(?:" + NAMES + ")$");
  private static final String ASSIGNED =
      "(?i)(?:" + NAMES + "|\\buser_[\\w.@-]{1,99})\\\\?[\"']?(?:>>)?";

  /** A secret within a longer text, such as JAAS, JSON, Erlang terms or JVM options. */
  private static final Pattern EMBEDDED =
      Pattern.compile(
          ASSIGNED
              + "(?:\\s*[=:,]\\s*(?:<<)?(?:\"([^\"\\n]+)\"|'([^'\\n]+)')| *= *([^\\s;,&\\]]+))|-setcookie\\s+(\\S+)|://[^/:@\\s]*:([^\\s@]+)@");

  /** Where an unquoted secret ends is not known, so the rest of its line goes too. */
  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "("
              + ASSIGNED
              + " *(?:[=:]|, *(?=[\"<]))|LoginModule\\s+(?:requi|suff|opt)\\w+|\\bBearer )[^\\n]+");

  /** A URL's login and query, a JWT, a ZooKeeper digest, and PEM. */
  private static final Pattern CREDENTIAL =
      Pattern.compile(
          "(://)[^\\s\"]{1,999}(?=@)|(\\?)[\\w.-]{1,99}=[^\\s\"]+|eyJ[\\w-]{8,}\\.[\\w.-]+|(:)[\\w+/]{27,43}=|(BEGIN [A-Z ]*PRIVATE KEY-----)[^-]*|(?m:^[\\w+/]{64}$)");

  /** A line that has lost its continuation mark turns a piece of a secret into a key. */
  private static final Pattern PLAUSIBLE_KEY =
      Pattern.compile("[a-z_]+(\\.[\\w-]{1,40})+|[a-z]+(_[a-z]+)+");

  private static final int MIN_CHARS = 4;

  /** A shorter secret, such as "kafka", is removed only where it is no part of a name or a path. */
  private static final int DISTINCT_CHARS = 10;

  private final Set<String> secrets =
      new ConcurrentSkipListSet<>(
          Comparator.comparingInt(String::length)
              .reversed()
              .thenComparing(Comparator.naturalOrder()));

  static boolean isSecretName(String name) {
    return SECRET_NAME.matcher(name).find();
  }

  /** Remembers a secret, which may be a list, several lines, or {@code user:password}. */
  void learn(String secret) {
    Stream.concat(
            Stream.of(
                secret, secret.contains("://") ? "" : secret.substring(secret.indexOf(':') + 1)),
            Stream.of(secret.split("[,\\n]")))
        .map(part -> part.strip().replaceAll("^[\"']|[\"'];?$", ""))
        .filter(part ->
            part.length() >= MIN_CHARS && !part.matches("true|false|null|none|-----[A-Z ]+-----"))
        .forEach(secrets::add);
  }

  void learn(Map<String, String> settings) {
    settings.forEach((key, value) -> {
      learnEmbedded(value);
      if (isSecretName(key) && !ConfigSecrets.isPublic(key)) {
        learn(value);
      } else if (key.equals(InitialScramUsers.KEY)) {
        learnUsers(value);
      }
    });
  }

  private void learnUsers(String list) {
    learn(list.replaceAll("(^|,)[^,=]*=", "$1"));
    try {
      InitialScramUsers.parse(list).values().forEach(this::learn);
    } catch (ConfigException malformed) {
      // Then the server has not decoded them either.
    }
  }

  void learnEmbedded(String text) {
    for (Matcher found = EMBEDDED.matcher(text); found.find(); ) {
      for (int group = 1; group <= found.groupCount(); group++) {
        learn(requireNonNullElse(found.group(group), ""));
      }
    }
  }

  /** Returns one line for each setting, and remembers their secrets. */
  String settings(Map<String, String> settings, Predicate<String> isPublic) {
    learn(settings);
    StringBuilder text = new StringBuilder();
    new TreeMap<>(settings)
        .forEach((key, value) -> {
          if (isPublic.test(key)) {
            text.append(key).append('=').append(hideLikely(LogMessageEscaper.escape(value)));
          } else if (!value.isEmpty()
              && (PLAUSIBLE_KEY.matcher(key).matches()
                  || key.matches("[A-Za-z.]*(password|Password|Digest)"))) {
            text.append(key).append('=').append(HIDDEN);
          } else {
            text.append("# An unknown or empty setting is left out.");
            if (key.length() >= DISTINCT_CHARS) {
              learn(key); // The server's log names unknown keys.
            }
          }
          text.append('\n');
        });
    return text.toString();
  }

  /** Removes what looks like a secret from free text. */
  static String hideLikely(String text) {
    return ASSIGNMENT
        .matcher(CREDENTIAL.matcher(text).replaceAll("$1$2$3$4" + HIDDEN))
        .replaceAll("$1" + HIDDEN);
  }

  /** Removes the secrets that were learned. */
  String hideKnown(String text) {
    String result = text;
    for (String secret : secrets) {
      if (secret.length() >= DISTINCT_CHARS) {
        result = result.replace(secret, HIDDEN);
      } else if (result.contains(secret)) {
        result =
            result.replaceAll("(?<![\\w./-])" + Pattern.quote(secret) + "(?![./-]?\\w)", HIDDEN);
      }
    }
    return result;
  }
}
