package io.castellan.server.ops;

import io.castellan.server.failure.OperationException;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;

/** Parses the {@code time} parameter with which users select an offset. */
public final class OffsetTimestampParser {
  /** The latest accepted timestamp: the end of the year 9999. */
  private static final long MAX_TIME_MS = 253_402_300_799_999L;

  private OffsetTimestampParser() {}

  /**
   * Returns milliseconds since the epoch. The result is never negative, because ListOffsets gives
   * negative timestamps special meanings.
   *
   * @param text such a number, or an ISO 8601 date or time, which is in UTC unless it has an offset
   * @throws OperationException if the text is neither
   */
  public static long parse(String text) {
    return parse("time", text);
  }

  /** Returns whether a number is a time since 2001 in seconds. In milliseconds it is in 1970. */
  public static boolean isSeconds(long number) {
    return number >= 1_000_000_000L && number < 10_000_000_000L;
  }

  /** Like {@link #parse(String)}, for a parameter of another name. */
  public static long parse(String parameter, String text) {
    String iso = text.strip().replace(' ', 'T');
    if (iso.matches("(19|20)\\d\\d[01]\\d[0-3]\\d(\\d{4}|\\d{6})?")) {
      throw OperationException.badRequest(
          parameter + " would take this date for milliseconds. Write it as in 2025-01-31T14:30.");
    } else if (iso.matches("\\d{10}") && isSeconds(Long.parseLong(iso))) {
      throw OperationException.badRequest(
          parameter + " takes milliseconds, not seconds. Write " + iso + "000.");
    }
    long millis;
    try {
      if (iso.matches("\\d{1,15}")) {
        millis = Long.parseLong(iso);
      } else if (iso.matches("[^T]*T.*[Z+-].*")) {
        millis = OffsetDateTime.parse(iso).toInstant().toEpochMilli();
      } else {
        millis =
            LocalDateTime.parse(iso.contains("T") ? iso : iso + "T00:00")
                .toInstant(ZoneOffset.UTC)
                .toEpochMilli();
      }
    } catch (DateTimeException | ArithmeticException e) {
      millis = -1;
    }
    if (millis < 0 || millis > MAX_TIME_MS) {
      throw OperationException.badRequest(
          parameter
              + " must be a time since 1970, such as 2025-01-31T14:30:00Z, or milliseconds since the"
              + " epoch.");
    }
    return millis;
  }
}
