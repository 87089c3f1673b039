package io.castellan.server.ops.client;

import io.castellan.server.failure.OperationException;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.math.BigDecimal;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts between the plain numbers of topic and broker configs and values such as {@code 7d} or
 * {@code 1 GiB}. A key's name says what it counts, so this works for any broker's keys.
 */
public final class ConfigUnits {
  private static final Pattern SIZE_KEY =
      Pattern.compile(
          "(.*\\.)?(bytes(\\..*)?|buffer\\.size|receive\\.size|throttled\\.rate|\\w+_byte_rate)");
  private static final Pattern RATE_KEY = Pattern.compile(".*\\.(per\\.second|rate)");
  private static final Pattern TERM =
      Pattern.compile("\\G(\\d{1,19}(?:\\.\\d{1,9})?) *([a-zA-Z]+) *");
  private static final int MAX_CHARS = 64;

  /** The first name is shown. The units after the one of factor 1 are only read. */
  private record Unit(long factor, List<String> names) {
    Unit(long factor, String... names) {
      this(factor, List.of(names));
    }
  }

  private static final List<Unit> DURATIONS =
      List.of(
          new Unit(86_400_000, "d", "day", "days"),
          new Unit(3_600_000, "h", "hour", "hours"),
          new Unit(60_000, "min", "m", "minute", "minutes"),
          new Unit(1_000, "s", "sec", "second", "seconds"),
          new Unit(1, "ms"),
          new Unit(604_800_000, "w", "week", "weeks"));
  private static final List<Unit> SIZES =
      List.of(
          new Unit(1L << 40, "TiB"),
          new Unit(1L << 30, "GiB"),
          new Unit(1L << 20, "MiB"),
          new Unit(1L << 10, "KiB"),
          new Unit(1, "B", "bytes"),
          new Unit(1_000_000_000_000L, "TB"),
          new Unit(1_000_000_000, "GB"),
          new Unit(1_000_000, "MB"),
          new Unit(1_000, "kB"));

  private ConfigUnits() {}

  /** Returns the milliseconds that 1 means for a key, or 0 if the key is no duration. */
  private static long millisPerUnit(String key) {
    return switch (key.substring(key.lastIndexOf('.') + 1)) {
      case "ms" -> 1;
      case "seconds" -> 1_000;
      case "minutes" -> 60_000;
      case "hours" -> 3_600_000;
      default -> 0;
    };
  }

  /** Returns an example of a value with a unit, or null if the key has none. */
  public static @Nullable String example(String key) {
    if (millisPerUnit(key) > 0) {
      return "7d or 2h";
    }
    return SIZE_KEY.matcher(key).matches() ? "1 GiB or 500 MB" : null;
  }

  /**
   * Returns the value that a broker expects. A value without a unit is returned as it is.
   *
   * @throws OperationException if the unit is unknown, or the result is not a whole number
   */
  public static String toPlain(String key, String value) {
    if (example(key) == null
        || value.chars().noneMatch(Character::isLetter)
        || value.contains("${")) {
      return value;
    }
    boolean isDuration = millisPerUnit(key) > 0;
    String text =
        RATE_KEY.matcher(key).matches() ? value.strip().replaceFirst("/s$", "") : value.strip();
    if (text.matches("[\\d.]+E\\d+")) {
      return value; // Brokers print the keys of type double like this.
    }
    BigDecimal total = BigDecimal.ZERO;
    int end = 0;
    for (Matcher term = TERM.matcher(text);
        text.length() <= MAX_CHARS && term.find();
        end = term.end()) {
      Unit unit = find(isDuration ? DURATIONS : SIZES, term.group(2));
      if (unit == null) {
        break;
      }
      total = total.add(new BigDecimal(term.group(1)).multiply(BigDecimal.valueOf(unit.factor())));
    }
    if (end == 0 || end < text.length()) {
      throw OperationException.badRequest(
          key
              + " must be a number, or a value such as "
              + example(key)
              + ". The units are "
              + (isDuration
                  ? "ms, s, min, h, d and w."
                  : "B, KiB, MiB, GiB and TiB, and kB, MB, GB and TB for powers of 1,000."));
    }
    try {
      return Long.toString(
          total.divide(BigDecimal.valueOf(Math.max(1, millisPerUnit(key)))).longValueExact());
    } catch (ArithmeticException e) {
      throw OperationException.badRequest(
          key
              + " must come to a whole number of "
              + (isDuration ? key.substring(key.lastIndexOf('.') + 1) : "bytes")
              + " that is not too large.");
    }
  }

  private static @Nullable Unit find(List<Unit> units, String name) {
    // To many people, 1M is a month. Read as a minute, it would delete a topic's records.
    return name.equals("M")
        ? null
        : units.stream()
            .filter(unit -> unit.names().stream().anyMatch(name::equalsIgnoreCase))
            .findFirst()
            .orElse(null);
  }

  /** Returns a broker's value for people to read, or null if the number itself is as clear. */
  public static @Nullable String toReadable(String key, @Nullable String value) {
    if (value == null || example(key) == null) {
      return null;
    } else if (value.equals(Long.toString(Long.MAX_VALUE))
        || (value.equals("-1") && key.matches("(log\\.)?(local\\.)?retention\\.\\w+"))) {
      return "no limit";
    } else if (!value.matches("[1-9]\\d{0,17}")) {
      return null;
    }
    long number = Long.parseLong(value);
    long millisPerUnit = millisPerUnit(key);
    if (millisPerUnit == 0) {
      return number < 1024
          ? null
          : inUnits(number, SIZES, NumberAndTimeFormatter.bytes(number))
              + (RATE_KEY.matcher(key).matches() ? "/s" : "");
    }
    if (number > Long.MAX_VALUE / millisPerUnit || number * millisPerUnit < 1_000) {
      return null;
    }
    return inUnits(
        number * millisPerUnit, DURATIONS, NumberAndTimeFormatter.duration(number * millisPerUnit));
  }

  /** Uses the largest unit that divides the amount, unless that gives a long number. */
  private static String inUnits(long amount, List<Unit> units, String rounded) {
    Unit exact =
        units.stream().filter(unit -> amount % unit.factor() == 0).findFirst().orElseThrow();
    long count = amount / exact.factor();
    return count < 1024 ? count + " " + exact.names().get(0) : "≈ " + rounded;
  }
}
