package io.castellan.server.console.messages;

import io.castellan.server.console.common.ConsoleException;
import io.castellan.server.console.web.FileDownloadResponse;
import io.castellan.server.console.web.OpenApiDescription;
import io.castellan.server.console.web.UserSession;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads one record, to show it or to download its key or value. */
public final class SingleKafkaRecordReader {
  private static final int MAX_SHOWN_BYTES = 1 << 20;

  private SingleKafkaRecordReader() {}

  /** Identifies the record to display by topic, partition and offset. */
  public record Selection(
      String topic,
      int partition,
      long offset,
      @OpenApiDescription("The default is JSON") @Nullable KeyValueDisplayFormat view) {}

  enum Part {
    KEY,
    VALUE
  }

  record PartSelection(String topic, int partition, long offset, Part part) {}

  static DisplayedRecord fetch(TopicMessageReader reader, UserSession session, Selection input) {
    return DisplayedRecord.of(
        reader.readOne(
            session.kafka(), input.topic(), input.partition(), input.offset(), MAX_SHOWN_BYTES),
        Objects.requireNonNullElse(input.view(), KeyValueDisplayFormat.JSON));
  }

  static FileDownloadResponse download(
      TopicMessageReader reader, UserSession session, PartSelection input) {
    ScanEntry record =
        reader.readOne(
            session.kafka(),
            input.topic(),
            input.partition(),
            input.offset(),
            RecordScanLimiter.MAX_RECORD_BYTES);
    if (record.problem() != null) {
      throw new ConsoleException(422, record.problem());
    }
    String part = input.part().name().toLowerCase(Locale.ROOT);
    ScanEntry.Field field = input.part() == Part.KEY ? record.key() : record.value();
    if (field == null) {
      throw ConsoleException.notFound("The " + part + " of this record is null.");
    }
    return new FileDownloadResponse(
        input.topic() + "-" + input.partition() + "-" + input.offset() + "-" + part + ".bin",
        "application/octet-stream",
        field.bytes());
  }
}
