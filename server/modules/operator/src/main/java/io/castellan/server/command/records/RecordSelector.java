package io.castellan.server.command.records;

import io.castellan.kafka.protocol.record.Record;
import io.castellan.server.cli.Terminal;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.records.Decoded;
import io.castellan.server.ops.records.FieldEncoding;
import io.castellan.server.ops.records.FilterCandidate;
import io.castellan.server.ops.records.KeyValueDisplayFormat;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.RecordFilter;
import io.castellan.server.ops.records.RecordFormats;
import io.castellan.server.ops.records.WorkTimer;
import io.castellan.server.ops.schemas.RegistryClient;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decodes and filters the records of {@code consume}, and prints those that match. */
final class RecordSelector {
  private final RecordOptions options;

  private final WorkTimer timer = new WorkTimer(System::nanoTime);
  private final RecordFilter filter;
  private final RecordPrinter printer;
  private final Function<String, RecordDecoder> newDecoder;
  private final Map<String, RecordDecoder> decoders = new HashMap<>();
  private final Terminal terminal;
  private boolean warned;

  RecordSelector(
      RecordOptions options,
      RecordFilter.Query query,
      RecordPrinter printer,
      Supplier<@Nullable RegistryClient> registry,
      Terminal terminal) {
    this.options = options;
    this.printer = printer;
    this.terminal = terminal;
    var chosen = new RecordFormats(view(options.keyFormat), view(options.valueFormat));

    filter = RecordOptions.argument(() -> RecordFilter.of(query, chosen, timer));
    newDecoder =
        topic -> new RecordDecoder(topic, chosen, registry, RecordOptions.MAX_TEXT_BYTES, false);
  }

  /** Returns whether the record was printed. */
  boolean offer(PartitionId id, Record record) throws IOException {
    RecordDecoder decoder = decoders.computeIfAbsent(id.topic(), newDecoder);
    decoder.timer().reset();
    timer.reset();
    var candidate = new FilterCandidate(id.partition(), record, decoder);
    try {
      boolean matches = filter.matches(candidate);
      // A field that the filter could not decode may be why the record does not match.
      if (candidate.key().wasExamined() || (matches && printer.prints(RecordPrinter.Column.KEY))) {
        check("key", candidate.key(), options.keyFormat, decoder, id, record);
      }
      if (candidate.value().wasExamined()
          || (matches && printer.prints(RecordPrinter.Column.VALUE))) {
        check("value", candidate.value(), options.valueFormat, decoder, id, record);
      }
      if (matches) {
        printer.print(id.topic(), candidate, decoder);
      }
      return matches;
    } catch (OperationException e) {
      throw e.withMessage(
          place(id, record) + e.getMessage() + " To read the stored bytes, use --raw.");
    }
  }

  /** Returns a likely mistake in the filter, or null. */
  @Nullable String hint() {
    return filter.hint();
  }

  /**
   * Fails if a field is not in the format that the user has chosen, or if the registry has failed.
   */
  private void check(
      String name,
      FilterCandidate.Field field,
      @Nullable FieldEncoding format,
      RecordDecoder decoder,
      PartitionId id,
      Record record) {
    ByteBuf bytes = field.bytes();
    KeyValueDisplayFormat view = view(format);
    if (bytes == null || view.isRaw()) {
      return;
    } else if (format != null
        && view.isScalar()
        && FieldEncoding.ofScalar(view, bytes.readableBytes()) != format) {
      throw OperationException.badRequest(
          "The "
              + name
              + " has "
              + bytes.readableBytes()
              + " bytes, so it is no "
              + format.label()
              + ".");
    }
    Decoded decoded = field.result();
    String failure = decoder.registryFailure();
    if (failure != null) {
      throw OperationException.unavailable(failure);
    } else if (format == FieldEncoding.SCHEMA && (decoded == null || decoded.text() == null)) {
      throw OperationException.badRequest(
          "The "
              + name
              + " is not decoded. "
              + (decoded == null ? "It names no schema." : decoded.problem()));
    } else if (decoded != null && decoded.text() == null && !warned) {
      // Any binary data may seem to name a schema, so this is no failure.
      warned = true;
      terminal.notice(
          place(id, record)
              + "The "
              + name
              + " is not decoded. "
              + decoded.problem()
              + " Such fields are filtered and printed as they are stored.");
    }
  }

  private static String place(PartitionId id, Record record) {
    return "Offset " + record.offset() + " of " + id + ": ";
  }

  private static KeyValueDisplayFormat view(@Nullable FieldEncoding format) {
    return switch (Objects.requireNonNullElse(format, FieldEncoding.SCHEMA)) {
      case SCHEMA -> KeyValueDisplayFormat.AUTO;
      case TEXT -> KeyValueDisplayFormat.TEXT;
      case HEX -> KeyValueDisplayFormat.HEX;
      case INT32, INT64 -> KeyValueDisplayFormat.INTEGER;
      case DOUBLE -> KeyValueDisplayFormat.DOUBLE;
      case UUID -> KeyValueDisplayFormat.UUID;
    };
  }
}
