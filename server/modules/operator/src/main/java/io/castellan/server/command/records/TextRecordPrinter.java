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
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Prints each record through a template. A pipe gets the fields' bytes, and a terminal gets no
 * control character.
 */
final class TextRecordPrinter implements RecordPrinter {

  /** How much is converted at a time, as escapes multiply the size of a large record. */
  private static final int PIECE = 8192;

  private final OutputStream out;
  private final boolean displayed;
  private final RecordOptions options;
  private final RecordTemplate template;
  private final boolean decodesKey;
  private final boolean decodesValue;
  private long count;

  TextRecordPrinter(
      OutputStream out, boolean displayed, RecordOptions options, RecordTemplate template) {
    this.out = out;
    this.displayed = displayed;
    this.options = options;
    this.template = template;
    decodesKey = template.decodes(Column.KEY);
    decodesValue = template.decodes(Column.VALUE);
  }

  @Override
  public boolean prints(Column column) {
    return column == Column.KEY ? decodesKey : decodesValue;
  }

  @Override
  public void print(String topic, FilterCandidate candidate, RecordDecoder decoder)
      throws IOException {
    count++;
    for (RecordTemplate.Part part : template.parts()) {
      if (part instanceof RecordTemplate.Literal literal) {
        out.write(literal.bytes());
      } else if (part instanceof RecordTemplate.Placeholder field) {
        placeholder(field, topic, candidate);
      } else if (part instanceof RecordTemplate.EachHeader each) {
        for (RecordHeader header : candidate.record().headers()) {
          header(each.template(), header);
        }
      }
    }
  }

  private void placeholder(
      RecordTemplate.Placeholder field, String topic, FilterCandidate candidate)
      throws IOException {
    Record record = candidate.record();
    boolean plain = field.form().isEmpty();
    switch (field.letter()) {
      case 't' -> text(topic);
      case 'p' -> number(candidate.partition());
      case 'o' -> number(record.offset());
      case 'i' -> number(count);
      case 'H' -> number(record.headerCount());
      case 'h' -> headers(record.headers());
      case 'd' ->
          text(
              plain
                  ? Long.toString(record.timestamp())
                  : record.timestamp() < 0
                      ? "-"
                      : Instant.ofEpochMilli(record.timestamp()).toString());
      default -> {
        if (plain && field.letter() == 'k') {
          field(candidate.key(), options.keyFormat);
        } else if (plain && field.letter() == 'v') {
          field(candidate.value(), options.valueFormat);
        } else {
          stored(field, candidate.key().bytes(), candidate.value().bytes());
        }
      }
    }
  }

  private void header(RecordTemplate each, RecordHeader header) throws IOException {
    ByteBuf name = Unpooled.copiedBuffer(header.key(), UTF_8);
    ByteBuf value = header.value() == null ? null : Unpooled.wrappedBuffer(header.value());
    for (RecordTemplate.Part part : each.parts()) {
      if (part instanceof RecordTemplate.Literal literal) {
        out.write(literal.bytes());
      } else if (part instanceof RecordTemplate.Placeholder field) {
        stored(field, name, value);
      }
    }
  }

  /** Prints the stored bytes of a key or a value, or their number. */
  private void stored(
      RecordTemplate.Placeholder field, @Nullable ByteBuf key, @Nullable ByteBuf value)
      throws IOException {
    ByteBuf bytes = Character.toLowerCase(field.letter()) == 'k' ? key : value;
    if (Character.isUpperCase(field.letter())) {
      number(bytes == null ? -1 : bytes.readableBytes());
    } else if (bytes == null) {
      text(Objects.requireNonNullElse(options.nullMarker, "null"));
    } else if (field.form().equals("hex")) {
      hex(bytes);
    } else if (field.form().equals("base64")) {
      out.write(Base64.getEncoder().encode(ByteBufUtil.getBytes(bytes)));
    } else {
      bytes(bytes);
    }
  }

  private void number(long number) throws IOException {
    text(Long.toString(number));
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
