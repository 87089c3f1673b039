package io.castellan.server.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/** Avro's logical types for dates and times, which are shown as ISO 8601 text. */
enum TimeType {
  DATE(0),
  TIME_MILLIS(1_000_000),
  TIME_MICROS(1_000),
  TIMESTAMP_MILLIS(1_000_000),
  TIMESTAMP_MICROS(1_000),
  TIMESTAMP_NANOS(1),
  LOCAL_TIMESTAMP_MILLIS(1_000_000),
  LOCAL_TIMESTAMP_MICROS(1_000),
  LOCAL_TIMESTAMP_NANOS(1);

  private static final long NANOS_PER_SECOND = 1_000_000_000;
  private static final Map<String, TimeType> BY_NAME =
      Stream.of(values()).collect(Collectors.toMap(TimeType::logicalName, type -> type));

  private final long nanosPerUnit;

  TimeType(long nanosPerUnit) {
    this.nanosPerUnit = nanosPerUnit;
  }

  static @Nullable TimeType of(Schema schema) {
    return schema.getLogicalType() == null ? null : BY_NAME.get(schema.getLogicalType().getName());
  }

  String logicalName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the text, or the number if it is out of the type's range. */
  JsonNode format(long value) {
    try {
      return TextNode.valueOf(
          switch (this) {
            case DATE -> LocalDate.ofEpochDay(value).toString();
            case TIME_MILLIS, TIME_MICROS ->
                DateTimeFormatter.ISO_LOCAL_TIME.format(
                    LocalTime.ofNanoOfDay(Math.multiplyExact(value, nanosPerUnit)));
            case TIMESTAMP_MILLIS, TIMESTAMP_MICROS, TIMESTAMP_NANOS -> instant(value).toString();
            default ->
                DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(
                    instant(value).atOffset(ZoneOffset.UTC));
          });
    } catch (DateTimeException | ArithmeticException e) {
      return LongNode.valueOf(value);
    }
  }

  /** Throws DateTimeException or ArithmeticException if the type cannot hold the text exactly. */
  long parse(String text) {
    return switch (this) {
      case DATE -> LocalDate.parse(text).toEpochDay();
      case TIME_MILLIS, TIME_MICROS ->
          units(Instant.EPOCH.plusNanos(LocalTime.parse(text).toNanoOfDay()));
      case TIMESTAMP_MILLIS, TIMESTAMP_MICROS, TIMESTAMP_NANOS ->
          units(OffsetDateTime.parse(text).toInstant());
      default -> units(LocalDateTime.parse(text).toInstant(ZoneOffset.UTC));
    };
  }

  private Instant instant(long value) {
    long perSecond = NANOS_PER_SECOND / nanosPerUnit;
    return Instant.ofEpochSecond(value / perSecond, value % perSecond * nanosPerUnit);
  }

  private long units(Instant time) {
    BigDecimal seconds =
        BigDecimal.valueOf(time.getEpochSecond()).add(BigDecimal.valueOf(time.getNano(), 9));
    return seconds.multiply(BigDecimal.valueOf(NANOS_PER_SECOND / nanosPerUnit)).longValueExact();
  }
}
