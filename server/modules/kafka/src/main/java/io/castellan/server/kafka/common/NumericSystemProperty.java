package io.castellan.server.kafka.common;

import io.castellan.server.config.ConfigException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads a positive number, such as a size limit, from a system property. */
public final class NumericSystemProperty {
  private NumericSystemProperty() {}

  /**
   * Returns the property's value, or {@code fallback} if it is not set.
   *
   * @throws ConfigException if the value is not a number from 1 to {@code max}
   */
  public static long getPositive(
      Function<String, @Nullable String> properties, String name, long fallback, long max) {
    String text = properties.apply(name);
    if (text == null) {
      return fallback;
    }
    long value = text.matches("[0-9]{1,18}") ? Long.parseLong(text) : 0;
    if (value < 1 || value > max) {
      throw new ConfigException(
          "-D" + name + ": " + text + " is invalid (must be a number from 1 to " + max + ")");
    }
    return value;
  }
}
