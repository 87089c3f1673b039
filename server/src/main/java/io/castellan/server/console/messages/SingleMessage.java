package io.castellan.server.console.messages;

import io.castellan.server.console.common.ConsoleException;
import io.castellan.server.console.web.ConsoleSession;
import io.castellan.server.console.web.Description;
import io.castellan.server.console.web.Download;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads one record, to show it or to download its key or value. */
public final class SingleMessage {
  private static final int MAX_SHOWN_BYTES = 1 << 20;

  private SingleMessage() {}

  /** Which record to show. */
  public record Selection(
      String topic,
      int partition,
      long offset,
      @Description("The default is JSON") @Nullable ContentView view) {}

  enum Part {
    KEY,
    VALUE
  }

  record PartSelection(String topic, int partition, long offset, Part part) {}

  static Message fetch(TopicReader reader, ConsoleSession session, Selection input) {
    return Message.of(
        reader.readOne(
            session.kafka(), input.topic(), input.partition(), input.offset(), MAX_SHOWN_BYTES),
        Objects.requireNonNullElse(input.view(), ContentView.JSON));
  }

  static Download download(TopicReader reader, ConsoleSession session, PartSelection input) {
    ScannedRecord record =
        reader.readOne(
            session.kafka(),
            input.topic(),
            input.partition(),
            input.offset(),
            ScanBudget.MAX_RECORD_BYTES);
    if (record.problem() != null) {
      throw new ConsoleException(422, record.problem());
    }
    String part = input.part().name().toLowerCase(Locale.ROOT);
    ScannedRecord.Field field = input.part() == Part.KEY ? record.key() : record.value();
    if (field == null) {
      throw ConsoleException.notFound("The " + part + " of this record is null.");
    }
    return new Download(
        input.topic() + "-" + input.partition() + "-" + input.offset() + "-" + part + ".bin",
        "application/octet-stream",
        field.bytes());
  }
}
