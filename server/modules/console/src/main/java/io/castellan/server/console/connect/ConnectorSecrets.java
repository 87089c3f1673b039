package io.castellan.server.console.connect;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds the secrets in a connector's config, and hides them there and in error texts. */
final class ConnectorSecrets {
  static final String HIDDEN = "[hidden]";

  /** Many plugins declare their secrets as plain strings, and converters' keys are not declared. */
  private static final Pattern SECRET_KEY =
      Pattern.compile(
          "(?i)passw|passphrase|pwd|secret|token|credential|jaas|private|auth|user.?info|headers$|keyfile|connection.?string|license|webhook|(key|pass)$|key[._-]?(id|json|content|data|base64)");

  /**
   * Credentials inside a value: {@code //user:SECRET@}, {@code user/SECRET@} or {@code
   * password=SECRET}.
   */
  private static final Pattern EMBEDDED =
      Pattern.compile(
          "(?i)(?://[^/:@\\s]{0,256}:|:\\w{1,128}/)([^/\\s]\\S{0,511})@|(?:password|passwd|pwd|secret|token|key|sig|signature)[\"']?\\s{0,4}[=:]\\s{0,4}(\"[^\"]{1,4096}\"|'[^']{1,4096}'|[^\\s&;,]{1,4096})");

  /** The keys of Connect itself, which are all that is shown of a plugin that is not known. */
  private static final Pattern FRAMEWORK_KEY =
      Pattern.compile(
          "name|connector\\.class|tasks\\.max|topics?|topics\\.regex|(key|value|header)\\.converter|transforms|predicates|errors\\..*|topic\\.creation\\..*");

  /** A shorter value is hidden only as a whole word, because it is a part of many others. */
  private static final int MIN_SEARCHED_CHARS = 5;

  private final Map<String, String> shown = new TreeMap<>();
  private final List<String> secrets = new ArrayList<>();

  /**
   * Examines a config.
   *
   * @param passwordKeys the keys that the plugin declares as passwords; null if that is not known
   */
  ConnectorSecrets(Map<String, String> config, @Nullable Set<String> passwordKeys) {
    config.forEach((key, value) -> {
      List<String> embedded =
          EMBEDDED
              .matcher(value)
              .results()
              .map(match ->
                  match.group(match.group(1) != null ? 1 : 2).replaceAll("^[\"']|[\"']$", ""))
              .toList();
      boolean isSecret =
          !embedded.isEmpty()
              || SECRET_KEY.matcher(key).find()
              || (passwordKeys == null
                  ? !FRAMEWORK_KEY.matcher(key).matches()
                  : passwordKeys.contains(key));
      shown.put(key, isSecret ? HIDDEN : value);
      if (isSecret) {
        secrets.add(value.strip());
        secrets.addAll(embedded);
      }
    });
    secrets.sort(Comparator.comparingInt(String::length).reversed());
  }

  /** Returns the config, sorted by key, with the secrets hidden. */
  Map<String, String> config() {
    return shown;
  }

  /** Hides the secrets that a text quotes. */
  String hide(String text) {
    String result = text;
    for (String secret : secrets) {
      if (secret.length() >= MIN_SEARCHED_CHARS) {
        result = result.replace(secret, HIDDEN);
      } else if (!secret.isEmpty()) {
        result = result.replaceAll("(?<![\\w.])" + Pattern.quote(secret) + "(?!\\w)", HIDDEN);
      }
    }
    // A config provider's secret is not in the config, but an error may quote a URL that has it.
    return EMBEDDED
        .matcher(result)
        .replaceAll(match -> {
          int group = match.group(1) != null ? 1 : 2;
          String whole = match.group();
          return Matcher.quoteReplacement(
              whole.substring(0, match.start(group) - match.start())
                  + HIDDEN
                  + whole.substring(match.end(group) - match.start()));
        });
  }
}
