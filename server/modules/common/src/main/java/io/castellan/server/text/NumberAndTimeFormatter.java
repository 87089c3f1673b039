package io.castellan.server.text;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats numbers, sizes and times for people. An unknown value is shown as a dash. */
public final class NumberAndTimeFormatter {
  private static final String UNKNOWN = "–";
  private static final List<String> BYTE_UNITS = List.of("KiB", "MiB", "GiB", "TiB", "PiB", "EiB");
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss 'UTC'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private NumberAndTimeFormatter() {}

  /** Formats a whole number with thousands separators. */
  public static String number(@Nullable Number value) {
    return value == null ? UNKNOWN : String.format(Locale.ROOT, "%,d", value.longValue());
  }

  /** Formats a count with its noun, such as {@code 1 topic} or {@code 1,200 topics}. */
  public static String count(long count, String singular) {
    return number(count) + " " + singular + (count == 1 ? "" : "s");
  }

  /** Formats a rate, such as {@code 0.4/s} or {@code 1,200/s}. */
  public static String rate(@Nullable Double perSecond) {
    if (perSecond == null) {
      return UNKNOWN;
    }
    boolean isSmall = perSecond > 0 && perSecond < 10;
    return String.format(Locale.ROOT, isSmall ? "%.1f/s" : "%,.0f/s", perSecond);
  }

  /** Formats a size, such as {@code 512 B} or {@code 1.5 GiB}. */
  public static String bytes(@Nullable Long bytes) {
    if (bytes == null) {
      return UNKNOWN;
    }
    if (bytes < 1024) {
      return bytes + " B";
    }
    int unit = (63 - Long.numberOfLeadingZeros(bytes)) / 10;
    return String.format(
        Locale.ROOT, "%.1f %s", bytes / Math.pow(1024, unit), BYTE_UNITS.get(unit - 1));
  }

  /** Formats a duration with its two largest units, such as {@code 3 h 20 min}. */
  public static String duration(@Nullable Long millis) {
    if (millis == null) {
      return UNKNOWN;
    }
    long seconds = millis / 1_000;
    if (seconds < 1) {
      return millis + " ms";
    } else if (seconds < 60) {
      return seconds + " s";
    } else if (seconds < 3_600) {
      return twoUnits(seconds / 60, "min", seconds % 60, "s");
    } else if (seconds < 86_400) {
      return twoUnits(seconds / 3_600, "h", seconds % 3_600 / 60, "min");
    }
    return twoUnits(seconds / 86_400, "d", seconds % 86_400 / 3_600, "h");
  }

  private static String twoUnits(long major, String majorUnit, long minor, String minorUnit) {
    return number(major) + " " + majorUnit + (minor == 0 ? "" : " " + minor + " " + minorUnit);
  }

  /** Formats a time, given in milliseconds since the epoch, in UTC. */
  public static String time(@Nullable Long epochMillis) {
    return epochMillis == null || epochMillis < 0
        ? UNKNOWN
        : TIME.format(Instant.ofEpochMilli(epochMillis));
  }

  /** Joins values with commas. */
  public static String list(Collection<?> values) {
    return values.isEmpty()
        ? UNKNOWN
        : values.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }
}
