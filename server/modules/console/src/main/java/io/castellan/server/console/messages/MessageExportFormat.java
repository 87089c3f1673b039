package io.castellan.server.console.messages;

import io.castellan.server.ops.ApiJson;
import io.castellan.server.ops.records.Decoded;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The file formats in which the console can export a topic's records. */
enum MessageExportFormat {
  /** JSON Lines: one JSON object per record, with binary data in Base64. */
  JSONL,
  /** CSV as defined in RFC 4180, with binary data in hexadecimal. */
  CSV;

  private static final String CSV_HEADER =
      "partition,offset,timestamp,key,key_encoding,value,value_encoding,headers,transaction,problem\r\n";

  /**
   * Matches the start of a cell that a spreadsheet may treat as a formula, including the full-width
   * forms of =, +, - and the at sign.
   */
  private static final Pattern FORMULA_START =
      Pattern.compile("[\\t\\r\\n]|[\\s\\p{Z}\\p{Cf}]*+[=+\\-@＝＋－＠]");

  /**
   * A record key or value encoded as text, with the name of the encoding. Both are null if the key
   * or value is null.
   */
  private record Encoded(@Nullable String text, @Nullable String encoding) {}

  /** Returns the header line of an export file, which is empty except for CSV. */
  String fileHeader() {
    return this == CSV ? CSV_HEADER : "";
  }

  /**
   * Formats one record for the export file, including the line ending.
   *
   * @param decode whether decoded text takes the place of the stored bytes
   */
  String format(ScanEntry record, boolean decode) {
    Decoded decodedKey = decode && record.key() != null ? record.key().decoded() : null;
    Decoded decodedValue = decode && record.value() != null ? record.value().decoded() : null;
    Encoded key = encode(record.key(), decodedKey);
    Encoded value = encode(record.value(), decodedValue);
    List<Map<String, @Nullable String>> headers = new ArrayList<>();
    for (ScanEntry.Header header : record.headers()) {
      Encoded encoded = encode(header.value());
      Map<String, @Nullable String> entry = new LinkedHashMap<>();
      entry.put("name", header.name());
      entry.put("value", encoded.text());
      entry.put("encoding", encoded.encoding());
      headers.add(entry);
    }
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("partition", record.partition());
    fields.put("offset", record.offset());
    fields.put("timestamp", record.timestamp() < 0 ? null : record.timestamp());
    fields.put("key", key.text());
    fields.put("keyEncoding", key.encoding());
    fields.put("value", value.text());
    fields.put("valueEncoding", value.encoding());
    fields.put("headers", headers);
    fields.put("transaction", record.batch().transaction());
    fields.put(
        "problem",
        record.isTruncated()
            ? "The record is too large and was truncated."
            : record.problem() != null
                ? DisplayedRecord.describeProblem(record)
                : describe(decodedKey, decodedValue));
    if (this == JSONL) {
      fields.compute("keySchemaId", (name, none) -> schemaId(decodedKey));
      fields.compute("valueSchemaId", (name, none) -> schemaId(decodedValue));
      return ApiJson.write(fields) + "\n";
    }
    fields.put(
        "timestamp", record.timestamp() < 0 ? null : Instant.ofEpochMilli(record.timestamp()));
    fields.put("headers", headers.isEmpty() ? null : ApiJson.write(headers));
    return fields.values().stream()
        .map(MessageExportFormat::csvCell)
        .collect(Collectors.joining(",", "", "\r\n"));
  }

  private static @Nullable Integer schemaId(@Nullable Decoded decoded) {
    return decoded == null ? null : decoded.schemaId();
  }

  private static @Nullable String describe(@Nullable Decoded key, @Nullable Decoded value) {
    if (value != null && value.problem() != null && exportedText(value) == null) {
      return "The value is not decoded. " + value.problem();
    }
    return key != null && key.problem() != null && exportedText(key) == null
        ? "The key is not decoded. " + key.problem()
        : null;
  }

  /** Without its schema only JSON is certain to be read right, and an export must lose nothing. */
  private static @Nullable String exportedText(Decoded decoded) {
    return !decoded.schemaMissing() || "JSON".equals(decoded.format()) ? decoded.text() : null;
  }

  private Encoded encode(ScanEntry.@Nullable Field field, @Nullable Decoded decoded) {
    return decoded == null || exportedText(decoded) == null
        ? encode(field)
        : new Encoded(
            decoded.text(),
            String.valueOf(decoded.format()).toLowerCase(Locale.ROOT).replace(' ', '-'));
  }

  private Encoded encode(ScanEntry.@Nullable Field field) {
    if (field == null) {
      return new Encoded(null, null);
    }
    String text = RecordFieldDisplayText.decodeText(field);
    if (text != null) {
      return new Encoded(text, "utf8");
    }
    // CSV uses hexadecimal, because Base64 can start with a plus sign, which a spreadsheet treats
    // as a formula.
    return this == CSV
        ? new Encoded("0x" + HexFormat.of().formatHex(field.bytes()), "hex")
        : new Encoded(Base64.getEncoder().encodeToString(field.bytes()), "base64");
  }

  /** Quotes text, and puts an apostrophe before text that a spreadsheet would run as a formula. */
  static String csvCell(@Nullable Object value) {
    if (!(value instanceof String text)) {
      return value == null ? "" : value.toString();
    }
    return (FORMULA_START.matcher(text).lookingAt() ? "\"'" : "\"")
        + text.replace("\"", "\"\"")
        + "\"";
  }
}
