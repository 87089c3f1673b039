package io.castellan.server.console.messages;

import io.castellan.server.console.web.FileDownloadResponse;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.records.KeyValueDisplayFormat;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.RecordFormats;
import java.util.Locale;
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
      @OpenApiDescription("The default is JSON") @Nullable KeyValueDisplayFormat view,
      @OpenApiDescription("The default is view, or JSON if that is a number or UUID")
          @Nullable KeyValueDisplayFormat keyView) {
    public RecordFormats formats() {
      return RecordFormats.of(keyView, view, KeyValueDisplayFormat.JSON);
    }
  }

  enum Part {
    KEY,
    VALUE
  }

  record PartSelection(String topic, int partition, long offset, Part part) {}

  static DisplayedRecord fetch(
      TopicMessageReader reader, UserSession session, Selection input, RecordDecoder decoder) {
    return DisplayedRecord.of(
        reader.readOne(
            session.kafka(),
            input.topic(),
            input.partition(),
            input.offset(),
            decoder,
            MAX_SHOWN_BYTES),
        input.formats());
  }

  /** Reads all of a record's key and value, without decoding them. */
  static ScanEntry readStored(
      TopicMessageReader reader, UserSession session, String topic, int partition, long offset) {
    ScanEntry record =
        reader.readOne(
            session.kafka(),
            topic,
            partition,
            offset,
            RecordDecoder.none(),
            RecordScanLimiter.MAX_RECORD_BYTES);
    if (record.problem() != null) {
      throw OperationException.unprocessable(record.problem());
    }
    return record;
  }

  static FileDownloadResponse download(
      TopicMessageReader reader, UserSession session, PartSelection input) {
    ScanEntry record =
        readStored(reader, session, input.topic(), input.partition(), input.offset());
    String part = input.part().name().toLowerCase(Locale.ROOT);
    ScanEntry.Field field = input.part() == Part.KEY ? record.key() : record.value();
    if (field == null) {
      throw OperationException.notFound("The " + part + " of this record is null.");
    }
    return new FileDownloadResponse(
        input.topic() + "-" + input.partition() + "-" + input.offset() + "-" + part + ".bin",
        "application/octet-stream",
        field.bytes());
  }
}
