package io.castellan.server.config;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The definition of one config key, from its key table.
 *
 * @param defaultText the default as it would be written in the file, or null if there is none
 * @param inherits for a topic key, the broker keys that supply its default, in order of precedence;
 *     otherwise empty
 * @param line the release line that has the key: {@code 3.9}, {@code internal} (an internal key of
 *     3.9), {@code 4} (4.x only) or {@code 2} (2.x and earlier)
 * @param meaning a one-sentence description
 */
public record ConfigKey(
    String name,
    ValueType type,
    @Nullable String defaultText,
    KeyScope scope,
    Allowed allowed,
    List<String> inherits,
    String line,
    KeyEffect effect,
    String meaning) {

  /** Returns whether the value must be redacted. */
  public boolean isSensitive() {
    return type == ValueType.PASSWORD;
  }

  /** Returns whether the key is read-only, that is, cannot be updated dynamically. */
  public boolean isReadOnly() {
    return scope == KeyScope.READ_ONLY;
  }

  /**
   * Parses and validates a value.
   *
   * @throws ConfigException with Apache Kafka's wording
   */
  public Object parse(String text) {
    Object value = type.parse(name, text);
    String violation = allowed.objection(value);
    if (violation != null) {
      throw ConfigException.invalid(name, isSensitive() ? "[hidden]" : text.trim(), violation);
    }
    return value;
  }
}
