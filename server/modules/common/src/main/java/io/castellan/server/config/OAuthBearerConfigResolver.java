package io.castellan.server.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;

/**
 * The config of a listener's OAUTHBEARER mechanism. A key with the listener and mechanism prefix
 * overrides one with the listener prefix, which overrides the broker-wide key.
 */
record OAuthBearerConfigResolver(PerListenerConfigResolver keys) {
  static final String MECHANISM = "OAUTHBEARER";
  static final String APACHE_PACKAGE = "org.apache.kafka.common.security.oauthbearer.";

  private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

  /** Returns the trimmed value, or an empty string if the key is unset and has no default. */
  String text(String key) {
    String override = keys.mechanismOverride(MECHANISM, key);
    return override == null ? keys.textOrEmpty(key) : override.trim();
  }

  /** Returns whether the key is set with this listener's prefix. */
  boolean isSetForListener(String key) {
    return keys.mechanismOverride(MECHANISM, key) != null || keys.listenerOverride(key) != null;
  }

  boolean isSet(String key) {
    return isSetForListener(key) || keys.settings().isSet(key);
  }

  Object value(String key) {
    return keys.settings().parse(key, text(key));
  }

  /** Returns a numeric value, which must not be less than {@code min}. */
  long atLeast(long min, String key) {
    long value = ((Number) value(key)).longValue();
    if (value < min) {
      throw ConfigException.invalid(key, text(key), "Value must be at least " + min);
    }
    return value;
  }

  /** Reads the keys {@code <prefix>.retry.backoff.ms} and {@code <prefix>.retry.backoff.max.ms}. */
  RetryBackoff backoff(String prefix) {
    return new RetryBackoff(
        atLeast(0, prefix + ".retry.backoff.ms"), atLeast(0, prefix + ".retry.backoff.max.ms"));
  }

  /**
   * Returns whether a class name is the given callback handler of Apache Kafka. Releases 3.1 to 3.3
   * have the handlers in the subpackage {@code secured}.
   */
  static boolean isApacheHandler(String className, String simpleName) {
    return className.equals(APACHE_PACKAGE + simpleName)
        || className.equals(APACHE_PACKAGE + "secured." + simpleName);
  }

  /** Returns an http, https or file URL. Errors omit the value, which may contain a password. */
  URI url(String key) {
    String text = text(key);
    String allowed = System.getProperty(ALLOWED_URLS);
    if (allowed != null && !List.of(allowed.trim().split("\\s*,\\s*")).contains(text)) {
      throw new ConfigException(
          key + " is not an allowed URL. Add it to the system property " + ALLOWED_URLS);
    }
    URI url;
    try {
      url = new URI(text.replace(" ", "%20"));
    } catch (URISyntaxException e) {
      throw new ConfigException(key + " is not a valid URL: " + e.getReason());
    }
    boolean valid =
        switch (String.valueOf(url.getScheme()).toLowerCase(Locale.ROOT)) {
          case "http", "https" -> HttpUrl.of(url) != null;
          case "file" -> true;
          default -> false;
        };
    if (!valid) {
      throw new ConfigException(
          key + " is not a valid URL. Use https://host/path, http://host/path or file:/path");
    }
    return url;
  }
}
