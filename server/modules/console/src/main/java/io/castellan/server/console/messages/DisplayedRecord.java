package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.records.RecordFormats;
import io.castellan.server.ops.records.TransactionStatus;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka record as the web console displays it, or a placeholder for a range of offsets that
 * cannot be read.
 */
public record DisplayedRecord(
    int partition,
    long offset,
    @OpenApiDescription("Milliseconds since the epoch") @Nullable Long timestamp,
    @OpenApiDescription("CreateTime or LogAppendTime") @Nullable String timestampType,
    @Nullable String compression,
    TransactionStatus transaction,
    @Nullable RecordFieldDisplayText key,
    @OpenApiDescription("Null for a tombstone") @Nullable RecordFieldDisplayText value,
    @OpenApiDescription("Fewer than headerCount if they are large") List<Header> headers,
    int headerCount,
    @OpenApiDescription("Why the record at this offset cannot be read") @Nullable String problem) {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** A record header. Names need not be unique. */
  public record Header(String name, @Nullable RecordFieldDisplayText value) {}

  static DisplayedRecord of(ScanEntry record, RecordFormats formats) {
    TimestampType timestampType = record.batch().timestampType();
    Compression compression = record.batch().compression();
    boolean hasTimestamp = record.timestamp() >= 0;
    return new DisplayedRecord(
        record.partition(),
        record.offset(),
        hasTimestamp ? record.timestamp() : null,
        hasTimestamp && timestampType != null ? timestampType.configName() : null,
        compression == null ? null : compression.codecName(),
        record.batch().transaction(),
        RecordFieldDisplayText.of(record.key(), formats.key()),
        RecordFieldDisplayText.of(record.value(), formats.value()),
        record.headers().stream()
            .map(h -> new Header(h.name(), RecordFieldDisplayText.of(h.value(), formats.header())))
            .toList(),
        record.headerCount(),
        describeProblem(record));
  }

  static @Nullable String describeProblem(ScanEntry record) {
    return record.lastOffset() == record.offset()
        ? record.problem()
        : "Offsets "
            + record.offset()
            + " to "
            + record.lastOffset()
            + " cannot be read. "
            + record.problem();
  }

  /** Returns the timestamp in UTC, with milliseconds. */
  public String time() {
    return timestamp == null ? "–" : TIME.format(Instant.ofEpochMilli(timestamp));
  }
}
