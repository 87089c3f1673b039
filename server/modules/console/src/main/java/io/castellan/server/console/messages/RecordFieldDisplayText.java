package io.castellan.server.console.messages;

import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.records.Decoded;
import io.castellan.server.ops.records.JsonIndenter;
import io.castellan.server.ops.records.KeyValueDisplayFormat;
import io.castellan.server.ops.records.RecordText;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A key, a value or a header value, formatted for display. */
public record RecordFieldDisplayText(
    @OpenApiDescription("TEXT, JSON or HEX") KeyValueDisplayFormat format,
    String text,
    int sizeBytes,
    @OpenApiDescription("Whether the bytes are not UTF-8 text") boolean binary,
    @OpenApiDescription("Whether the text shows only the first bytes") boolean truncated,
    @OpenApiDescription("Null unless the bytes have a schema or are read as a number")
        @Nullable Decoding decoding) {

  /**
   * The maximum number of bytes of a key or value to show in hexadecimal. The limit is low because
   * a hex dump is almost five times the size of its data.
   */
  private static final int MAX_HEX_BYTES = 256 << 10;

  private static final int BYTES_PER_LINE = 16;

  /** The shortest run of printable characters that is taken for text in binary data. */
  private static final int MIN_READABLE_CHARS = 3;

  /** How a key or value was decoded, or why it was not. */
  public record Decoding(
      @OpenApiDescription(
              "What the text was decoded from, such as Avro; null if it shows the stored bytes")
          @Nullable String format,
      @Nullable Integer schemaId,
      @OpenApiDescription("Whether the schema could not be loaded, so that any format is a guess")
          boolean schemaMissing,
      @Nullable String problem,
      @OpenApiDescription("The text found in bytes whose schema is missing")
          List<String> strings) {}

  RecordFieldDisplayText(
      KeyValueDisplayFormat format, String text, int sizeBytes, boolean binary, boolean truncated) {
    this(format, text, sizeBytes, binary, truncated, null);
  }

  /** Formats the first bytes of a message body of the given size as JSON, text or hex. */
  public static RecordFieldDisplayText ofBody(byte[] prefix, int size) {
    var field = new ScanEntry.Field(Unpooled.wrappedBuffer(prefix), size);
    return Objects.requireNonNull(of(field, KeyValueDisplayFormat.JSON));
  }

  static @Nullable RecordFieldDisplayText of(
      ScanEntry.@Nullable Field field, KeyValueDisplayFormat view) {
    if (field == null) {
      return null;
    }
    Decoded decoded = field.decoded();
    return decoded == null ? ofBytes(field, view) : ofDecoded(field, decoded, view);
  }

  private static RecordFieldDisplayText ofDecoded(
      ScanEntry.Field field, Decoded decoded, KeyValueDisplayFormat view) {
    String text = decoded.text();
    List<String> strings = text == null && decoded.schemaMissing() ? strings(field) : List.of();
    var decoding =
        new Decoding(
            decoded.format(),
            decoded.schemaId(),
            decoded.schemaMissing(),
            decoded.problem(),
            strings);
    if (text == null) {
      RecordFieldDisplayText raw = ofBytes(field, view);
      return new RecordFieldDisplayText(
          raw.format, raw.text, raw.sizeBytes, raw.binary, raw.truncated, decoding);
    }
    String json =
        view == KeyValueDisplayFormat.JSON && !decoded.truncated()
            ? JsonIndenter.indent(text)
            : null;
    return new RecordFieldDisplayText(
        json == null ? KeyValueDisplayFormat.TEXT : KeyValueDisplayFormat.JSON,
        json == null ? text : json,
        field.size(),
        decodeText(field) == null,
        decoded.truncated(),
        decoding);
  }

  private static List<String> strings(ScanEntry.Field field) {
    String text =
        new String(
            field.bytes(),
            0,
            Math.min(field.bytes().length, MAX_HEX_BYTES),
            StandardCharsets.UTF_8);
    return Stream.of(text.split("[\\p{C}\\uFFFD]+"))
        .filter(run -> run.length() >= MIN_READABLE_CHARS)
        .toList();
  }

  /** Returns whether the text is decoded, and not the stored bytes. */
  public boolean isDecoded() {
    return decoding != null && decoding.format() != null;
  }

  private static RecordFieldDisplayText ofBytes(ScanEntry.Field field, KeyValueDisplayFormat view) {
    byte[] bytes = field.bytes();
    String text = decodeText(field);
    if (view == KeyValueDisplayFormat.HEX || (text == null && view != KeyValueDisplayFormat.TEXT)) {
      int length = Math.min(bytes.length, MAX_HEX_BYTES);
      return new RecordFieldDisplayText(
          KeyValueDisplayFormat.HEX,
          HexFormat.of().formatHex(bytes, 0, length),
          field.size(),
          text == null,
          length < field.size());
    }
    if (text == null) {
      return new RecordFieldDisplayText(
          KeyValueDisplayFormat.TEXT,
          new String(bytes, StandardCharsets.UTF_8),
          field.size(),
          true,
          field.isTruncated());
    }
    String json =
        view == KeyValueDisplayFormat.JSON && !field.isTruncated()
            ? JsonIndenter.indent(text)
            : null;
    return new RecordFieldDisplayText(
        json == null ? KeyValueDisplayFormat.TEXT : KeyValueDisplayFormat.JSON,
        json == null ? text : json,
        field.size(),
        false,
        field.isTruncated());
  }

  /**
   * Decodes a record key or value as text. Returns null if it is not valid UTF-8, or contains
   * control characters other than tab and line breaks.
   */
  static @Nullable String decodeText(ScanEntry.Field field) {
    return RecordText.decode(field.bytes(), !field.isTruncated());
  }

  /**
   * Returns the key or value for single-line display. Hexadecimal output gets a space between
   * bytes.
   */
  public String inline() {
    return format == KeyValueDisplayFormat.HEX
        ? HexFormat.ofDelimiter(" ").formatHex(HexFormat.of().parseHex(text))
        : text;
  }

  /**
   * Returns the content for multi-line display. Binary content becomes a hex dump with byte
   * positions and an ASCII column.
   */
  public String block() {
    if (format != KeyValueDisplayFormat.HEX) {
      return text;
    }
    byte[] bytes = HexFormat.of().parseHex(text);
    HexFormat spaced = HexFormat.ofDelimiter(" ");
    StringBuilder dump = new StringBuilder();
    for (int start = 0; start < bytes.length; start += BYTES_PER_LINE) {
      int end = Math.min(bytes.length, start + BYTES_PER_LINE);
      dump.append(spaced.toHexDigits(start))
          .append("  ")
          .append(spaced.formatHex(bytes, start, end));
      dump.append("   ".repeat(start + BYTES_PER_LINE - end)).append("  ");
      for (int i = start; i < end; i++) {
        dump.append(bytes[i] >= ' ' && bytes[i] < 0x7f ? (char) bytes[i] : '.');
      }
      dump.append('\n');
    }
    return dump.toString();
  }
}
