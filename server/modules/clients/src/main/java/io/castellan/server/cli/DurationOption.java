package io.castellan.server.cli;

import io.castellan.server.config.ConfigException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the value of an option such as {@code --wait 5m}. */
public final class DurationOption {
  private static final Pattern DURATION = Pattern.compile("([1-9]\\d{0,8})(ms|[smh]?)");

  private DurationOption() {}

  /** A number without a unit is seconds, and an option that is not given is 0. */
  public static long millis(String option, @Nullable String text) {
    if (text == null) {
      return 0;
    }
    Matcher parts = DURATION.matcher(text);
    if (!parts.matches()) {
      throw new ConfigException(option + " takes a duration such as 30s, 5m or 1h, not " + text);
    }
    return Long.parseLong(parts.group(1))
        * Map.of("ms", 1, "m", 60_000, "h", 3_600_000).getOrDefault(parts.group(2), 1_000);
  }
}
