package io.castellan.server.command.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.ops.records.Decoded;
import io.castellan.server.ops.records.FieldEncoding;
import io.castellan.server.ops.records.FilterCandidate;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.RecordText;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Prints some fields of each record. A pipe gets their bytes, and a terminal gets no control
 * character.
 */
final class TextRecordPrinter implements RecordPrinter {

  /** How much is converted at a time, as escapes multiply the size of a large record. */
  private static final int PIECE = 8192;

  private final OutputStream out;
  private final boolean displayed;
  private final RecordOptions options;
  private final List<Column> columns;
  private final byte[] separator;
  private final byte[] delimiter;

  TextRecordPrinter(
      OutputStream out, boolean displayed, RecordOptions options, List<Column> chosen) {
    this.out = out;
    this.displayed = displayed;
    this.options = options;
    columns =
        !chosen.isEmpty()
            ? chosen
            : options.separator == null ? List.of(Column.VALUE) : List.of(Column.KEY, Column.VALUE);
    separator = Objects.requireNonNullElse(options.separatorBytes(), new byte[] {'\t'});
    delimiter = options.delimiterBytes();
  }

  @Override
  public boolean prints(Column column) {
    return columns.contains(column);
  }

  @Override
  public void print(String topic, FilterCandidate candidate, RecordDecoder decoder)
      throws IOException {
    Record record = candidate.record();
    for (int i = 0; i < columns.size(); i++) {
      if (i > 0) {
        out.write(separator);
      }
      switch (columns.get(i)) {
        case TOPIC -> text(topic);
        case PARTITION -> text(Integer.toString(candidate.partition()));
        case OFFSET -> text(Long.toString(record.offset()));
        case TIMESTAMP ->
            text(
                record.timestamp() < 0 ? "-" : Instant.ofEpochMilli(record.timestamp()).toString());
        case HEADERS -> headers(record.headers());
        case KEY -> field(candidate.key(), options.keyFormat);
        case VALUE -> field(candidate.value(), options.valueFormat);
      }
    }
    out.write(delimiter);
  }

  private void headers(List<RecordHeader> headers) throws IOException {
    String comma = "";
    for (RecordHeader header : headers) {
      text(comma + header.key());
      comma = ",";
      if (header.value() != null) {
        out.write('=');
        bytes(Unpooled.wrappedBuffer(header.value()));
      }
    }
  }

  private void field(FilterCandidate.Field field, @Nullable FieldEncoding format)
      throws IOException {
    ByteBuf bytes = field.bytes();
    Decoded decoded = field.result();
    if (bytes == null) {
      text(Objects.requireNonNullElse(options.nullMarker, "null"));
    } else if (decoded != null && decoded.text() != null) {
      text(RecordText.escapeSurrogates(decoded.text()));
    } else if (format == FieldEncoding.HEX) {
      hex(bytes);
    } else {
      bytes(bytes);
    }
  }

  private void bytes(ByteBuf bytes) throws IOException {
    if (!displayed) {
      bytes.getBytes(bytes.readerIndex(), out, bytes.readableBytes());
    } else if (ByteBufUtil.isText(bytes, UTF_8)) {
      text(bytes.toString(UTF_8));
    } else {
      text("0x");
      hex(bytes);
    }
  }

  private void hex(ByteBuf bytes) throws IOException {
    for (int at = bytes.readerIndex(); at < bytes.writerIndex(); at += PIECE) {
      text(ByteBufUtil.hexDump(bytes, at, Math.min(PIECE, bytes.writerIndex() - at)));
    }
  }

  private void text(String text) throws IOException {
    if (displayed) {
      escaped(text, out);
    } else {
      out.write(text.getBytes(UTF_8));
    }
  }

  /** Writes text for a terminal. The escapes are also JSON's. */
  static void escaped(String text, OutputStream out) throws IOException {
    for (int start = 0, end; start < text.length(); start = end) {
      end = Math.min(text.length(), start + PIECE);
      if (end < text.length() && Character.isLowSurrogate(text.charAt(end))) {
        end++;
      }
      out.write(LogMessageEscaper.escape(text.substring(start, end)).getBytes(UTF_8));
    }
  }
}
