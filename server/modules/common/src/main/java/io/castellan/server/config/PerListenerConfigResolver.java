package io.castellan.server.config;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The broker config as seen by one listener: {@code listener.name.<listener>.<key>} overrides
 * {@code <key>}.
 *
 * @param listener the listener name, such as {@code PLAINTEXT}
 */
public record PerListenerConfigResolver(Settings settings, String listener) {
  private static final String JAAS = "sasl.jaas.config";

  private static final Pattern LISTENER_JAAS_KEY =
      Pattern.compile("listener\\.name\\.[^.]*\\." + Pattern.quote(JAAS));

  /**
   * Keys that can be set per listener and SASL mechanism, besides the login and OAUTHBEARER keys.
   */
  private static final Set<String> PER_MECHANISM_KEYS =
      Set.of("connections.max.reauth.ms", JAAS, "sasl.server.callback.handler.class");

  /** Returns whether an unprefixed key can be set per listener. */
  static boolean isPerListenerKey(String key) {
    return key.startsWith("ssl.")
        || key.startsWith("sasl.")
        || key.equals("principal.builder.class")
        || key.equals("connections.max.reauth.ms")
        || key.equals("connection.failed.authentication.delay.ms");
  }

  /**
   * Removes the SASL mechanism prefix, if any, from a config key. For example, {@code
   * plain.sasl.jaas.config} becomes {@code sasl.jaas.config}.
   */
  static String withoutMechanism(String key) {
    String suffix = key.substring(key.indexOf('.') + 1);
    boolean perMechanism =
        PER_MECHANISM_KEYS.contains(suffix)
            || suffix.startsWith("sasl.login.")
            || key.startsWith("oauthbearer.sasl.oauthbearer.");
    return perMechanism ? suffix : key;
  }

  /**
   * Returns whether a key is a {@code sasl.jaas.config} without a mechanism prefix. As in Apache
   * Kafka, such a key is ignored. This prevents a line copied from a client config from replacing
   * the users in the broker's JAAS file.
   */
  static boolean isJaasWithoutMechanism(String name) {
    return name.equals(JAAS) || LISTENER_JAAS_KEY.matcher(name).matches();
  }

  /**
   * Returns the config key to name in error messages: the one with this listener's prefix if it is
   * set, otherwise the unprefixed key.
   */
  String effectiveKey(String key) {
    String override = prefix() + key;
    return settings.isSet(override) ? override : key;
  }

  String prefix() {
    return "listener.name." + listener.toLowerCase(Locale.ROOT) + ".";
  }

  /**
   * Returns the value of a config key that is set with this listener's {@code listener.name.}
   * prefix, or null if there is none.
   */
  @Nullable String listenerOverride(String key) {
    return settings.originals().get(prefix() + key);
  }

  /**
   * Returns a config key's value for this listener as text, falling back to the broker-wide value.
   * Returns null if the key is unset and has no default.
   */
  @Nullable String text(String key) {
    String override = listenerOverride(key);
    return override != null ? override : settings.text(key);
  }

  public String textOrEmpty(String key) {
    String text = text(key);
    return text == null ? "" : text.trim();
  }

  /** Returns a secret config value without trimming it, or an empty string if it is unset. */
  String secret(String key) {
    String text = text(key);
    return text == null ? "" : text;
  }

  // The cast is safe: a LIST value is parsed to a list of strings.
  @SuppressWarnings("unchecked")
  List<String> list(String key) {
    String text = text(key);
    return text == null ? List.of() : (List<String>) settings.parse(key, text);
  }

  long number(String key) {
    return ((Number) settings.parse(key, textOrEmpty(key))).longValue();
  }

  /**
   * Returns a key's numeric value for one SASL mechanism of this listener, falling back to the
   * listener's value and then to the broker-wide value.
   */
  long number(String mechanism, String key) {
    String override = mechanismOverride(mechanism, key);
    return override == null ? number(key) : ((Number) settings.parse(key, override)).longValue();
  }

  /**
   * Returns the value of a config key that is set with both this listener's prefix and the given
   * SASL mechanism's prefix, or null if there is none.
   */
  @Nullable String mechanismOverride(String mechanism, String key) {
    return listenerOverride(mechanism.toLowerCase(Locale.ROOT) + "." + key);
  }
}
