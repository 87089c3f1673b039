package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.record.Record;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OffsetTimestampParser;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A place in each partition, as a user names it. */
public record ReadBound(Kind kind, long value) {
  public static final ReadBound START = new ReadBound(Kind.START, 0);
  public static final ReadBound END = new ReadBound(Kind.END, 0);

  private static final Pattern AGE = Pattern.compile("-?(\\d{1,9})(ms|s|m|h|d)");

  /** In seconds since 1970, the year 2001. Other tools take a plain number for a time. */
  private static final long LIKELY_TIME = 1_000_000_000;

  /** What the value is. */
  public enum Kind {
    START,
    END,
    OFFSET,
    TIME
  }

  /**
   * Parses {@code start}, {@code end}, an offset, an ISO 8601 time, {@code @MILLIS}, or an age such
   * as {@code 15m}.
   */
  public static ReadBound parse(String option, String text, long nowMs) {
    Matcher age = AGE.matcher(text);
    if (text.matches("start|earliest|beginning")) {
      return START;
    } else if (text.matches("end|latest")) {
      return END;
    } else if (text.matches("\\d{1,18}")) {
      return new ReadBound(Kind.OFFSET, Long.parseLong(text));
    } else if (text.matches("@\\d{10}")) {
      // As milliseconds, this is in 1970, before every record.
      throw OperationException.badRequest(
          option + " takes milliseconds after @, not seconds. Write " + text + "000.");
    } else if (age.matches()) {
      TimeUnit unit =
          switch (age.group(2)) {
            case "ms" -> TimeUnit.MILLISECONDS;
            case "s" -> TimeUnit.SECONDS;
            case "m" -> TimeUnit.MINUTES;
            case "h" -> TimeUnit.HOURS;
            default -> TimeUnit.DAYS;
          };
      return new ReadBound(
          Kind.TIME, Math.max(0, nowMs - unit.toMillis(Long.parseLong(age.group(1)))));
    }
    try {
      return new ReadBound(Kind.TIME, OffsetTimestampParser.parse(text.replaceFirst("^@", "")));
    } catch (OperationException e) {
      throw OperationException.badRequest(
          option
              + " must be start, end, an offset, a time such as 2025-01-31T14:30:00Z or @1738333800000, or an age such as 15m.");
    }
  }

  /**
   * Like {@link #parse(String, String, long)}, and reports a time that the user may not have meant.
   *
   * @param zone the user's
   */
  public static ReadBound parse(
      String option, String text, long nowMs, ZoneId zone, Consumer<String> onNote) {
    ReadBound bound = parse(option, text, nowMs);
    if (bound.kind == Kind.TIME) {
      ZoneOffset local = zone.getRules().getOffset(Instant.ofEpochMilli(bound.value));
      if (local.getTotalSeconds() != 0 && text.matches("@?\\d{4}-\\d\\d-\\d\\d([T ][\\d:.]+)?")) {
        onNote.accept(
            "%s %s is in UTC. For local time, write %s."
                .formatted(
                    option,
                    text,
                    Instant.ofEpochMilli(bound.value)
                        .atOffset(ZoneOffset.UTC)
                        .withOffsetSameLocal(local)));
      }
      if (bound.value > nowMs) {
        onNote.accept(option + " " + text + " is in the future.");
      }
    }
    return bound;
  }

  /**
   * Returns this place, unless it is an offset that is more likely a time.
   *
   * @param end the highest end offset of the partitions
   */
  public ReadBound requireOffset(long end) {
    if (kind == Kind.OFFSET && value >= LIKELY_TIME && value > end) {
      throw OperationException.badRequest(
          "No partition has the offset "
              + value
              + ". For a time, put @ before the milliseconds since 1970.");
    }
    return this;
  }

  /**
   * Returns whether a record lies before this place. Timestamps need not ascend with the offsets.
   */
  public boolean follows(Record record) {
    return (kind == Kind.OFFSET && record.offset() < value)
        || (kind == Kind.TIME && record.timestamp() < value);
  }
}
