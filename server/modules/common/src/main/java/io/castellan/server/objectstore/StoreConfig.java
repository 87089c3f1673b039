package io.castellan.server.objectstore;

import io.castellan.server.config.ConfigException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys below {@code rsm.config.storage.}, and remembers which ones were asked for. An
 * invalid value is a {@link ConfigException} with the key's full name.
 */
public final class StoreConfig {
  private static final String PREFIX = "storage.";

  private final Map<String, String> values;
  private final Set<String> used = new HashSet<>();

  /** Takes the broker's {@code rsm.config.*} keys without that prefix. */
  public StoreConfig(Map<String, String> values) {
    this.values = Map.copyOf(values);
  }

  /** Returns a key as server.properties has it. */
  public static String fullName(String key) {
    return "rsm.config." + PREFIX + key;
  }

  /** Returns null if the key is missing or empty. */
  public @Nullable String optional(String key) {
    used.add(PREFIX + key);
    String value = values.get(PREFIX + key);
    return value == null || value.isBlank() ? null : value.strip();
  }

  /** Returns a value, or fails and asks the operator to set the key to {@code wanted}. */
  public String required(String key, String wanted) {
    String value = optional(key);
    if (value == null) {
      throw new ConfigException(fullName(key) + " is missing. Set it to " + wanted);
    }
    return value;
  }

  public boolean flag(String key, boolean fallback) {
    String value = optional(key);
    if (value != null && !value.matches("(?i)true|false")) {
      throw invalid(key, "Use true or false");
    }
    return value == null ? fallback : Boolean.parseBoolean(value);
  }

  public long number(String key, long fallback, long min, long max) {
    String value = optional(key);
    try {
      long number = value == null ? fallback : Long.parseLong(value);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // It gets the same message as a number out of range.
    }
    throw invalid(key, "Use a whole number from " + min + " to " + max);
  }

  public Path path(String key, String wanted) {
    try {
      return Path.of(required(key, wanted));
    } catch (InvalidPathException e) {
      throw new ConfigException(fullName(key) + ": " + ConfigException.describe(e));
    }
  }

  /** Returns an exception that shows the key's value, which must not be secret. */
  public ConfigException invalid(String key, String remedy) {
    return ConfigException.invalid(fullName(key), String.valueOf(optional(key)), remedy);
  }

  /** Returns the {@code storage.*} keys that nothing has asked for. */
  public List<String> unused() {
    return values.keySet().stream()
        .filter(key -> key.startsWith(PREFIX) && !used.contains(key))
        .sorted()
        .toList();
  }
}
