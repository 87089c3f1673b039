package io.castellan.server.config;

import java.net.UnknownHostException;
import java.nio.file.InvalidPathException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown for an invalid configuration. The message is one line that names the file or key, the
 * problem and the remedy.
 */
public final class ConfigException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final @Nullable String pluginKey;

  /** Creates an exception with a one-line message. */
  public ConfigException(String message) {
    super(message);
    this.pluginKey = null;
  }

  private ConfigException(String message, @Nullable Throwable cause, @Nullable String pluginKey) {
    super(message, cause);
    this.pluginKey = pluginKey;
  }

  /** Creates an exception for a config that cannot be checked until a host name resolves. */
  public static ConfigException unresolved(String message, UnknownHostException cause) {
    return new ConfigException(message, cause, null);
  }

  /** Returns whether the same config may be valid later, so that a supervisor should retry. */
  public boolean isTransient() {
    return getCause() instanceof UnknownHostException;
  }

  /** Returns the same failure with another message. */
  public ConfigException withMessage(String message) {
    return new ConfigException(message, getCause(), pluginKey);
  }

  /** Returns the same failure, as that of a key which names a plug-in that is not built in. */
  ConfigException forPlugin(@Nullable String key) {
    return new ConfigException(String.valueOf(getMessage()), getCause(), key);
  }

  /** Returns the key that names a plug-in which is not built in, or null for any other failure. */
  public @Nullable String pluginKey() {
    return pluginKey;
  }

  /**
   * Describes in one line why a file name is invalid, which is usually due to the process's locale.
   */
  public static String describe(InvalidPathException e) {
    if (e.getInput().chars().allMatch(c -> c < 0x80)) {
      return "not a valid path (" + e.getReason() + ")";
    }
    return "the path "
        + e.getInput()
        + " has non-ASCII characters that this locale ("
        + System.getProperty("sun.jnu.encoding")
        + ") cannot encode. Start with LC_ALL=C.UTF-8, or use an ASCII path";
  }

  /** Creates an exception in Apache Kafka's format, with the key, the value and the requirement. */
  public static ConfigException invalid(String key, String value, String expectation) {
    return new ConfigException(
        "Invalid value " + value + " for configuration " + key + ": " + expectation);
  }
}
