package io.castellan.server.config;

import java.nio.file.InvalidPathException;

/**
 * A configuration that cannot be started with; the message is one line that names the file or key
 * and what it should be.
 */
public final class ConfigException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** A refusal with its text. */
  public ConfigException(String message) {
    super(message);
  }

  /** Says in one line why a file name cannot be used, which is usually the process's locale. */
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

  /** A refusal in the form that Kafka's tools show: key, value, expectation. */
  static ConfigException invalid(String key, String value, String expectation) {
    return new ConfigException(
        "Invalid value " + value + " for configuration " + key + ": " + expectation);
  }
}
