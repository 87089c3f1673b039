package io.castellan.server.command.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.records.OutgoingRecord;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads lines that have a value, or a key, a separator and a value. */
final class TextRecordParser {
  /** The most white space and quotes around a null marker that are taken for a mistake. */
  private static final int MAX_PADDING = 4;

  private final RecordOptions options;
  private final FieldEncoder keys;
  private final FieldEncoder values;
  private final InputWarnings warnings;
  private final byte @Nullable [] separator;
  private final byte @Nullable [] nullMarker;
  private final byte @Nullable [] fixedKey;

  TextRecordParser(
      RecordOptions options,
      @Nullable String key,
      FieldEncoder keys,
      FieldEncoder values,
      InputWarnings warnings) {
    this.options = options;
    this.keys = keys;
    this.values = values;
    this.warnings = warnings;
    separator = options.separatorBytes();
    nullMarker = options.nullMarker == null ? null : options.nullMarker.getBytes(UTF_8);
    fixedKey =
        key == null || key.equals(options.nullMarker)
            ? null
            : RecordOptions.argument(() -> keys.encode(key, null));
  }

  OutgoingRecord parse(
      long number,
      byte[] line,
      long nowMs,
      @Nullable Integer partition,
      List<RecordHeader> headers) {
    if (number == 1 && options.delimiter == null && values.isText()) {
      checkFirst(new String(line, ISO_8859_1));
    }
    if ((options.delimiter == null || options.isCrLf()) && InputLines.startsWithMark(line)) {
      warnings.warn(
          "It starts with a byte order mark, which stays in the record. If you have joined several files, send each by itself.");
    }
    byte[] key = fixedKey;
    byte[] value = line;
    if (separator != null) {
      int at = indexOf(separator, line);
      key = field(Arrays.copyOf(line, at), keys);
      value = Arrays.copyOfRange(line, at + separator.length, line.length);
    }
    if (options.delimiter == null && InputLines.endsWithReturn(value)) {
      if (Arrays.equals(Arrays.copyOf(value, value.length - 1), nullMarker)) {
        return new OutgoingRecord(number, partition, nowMs, key, null, headers);
      } else if (values.isText()) {
        warnings.warn(
            "It ends with a carriage return, which stays in the value. For a file from Windows, add -D '\\r\\n'.");
      }
    }
    return new OutgoingRecord(number, partition, nowMs, key, field(value, values), headers);
  }

  private void checkFirst(String line) {
    int at = line.indexOf('\r');
    if (at >= 0 && at < line.length() - 1) {
      warnings.warn(
          "It has a carriage return, which does not end a line. If it should, add -D '\\r'.");
    }
    if (line.startsWith("{\"topic\":") && line.contains(",\"valueEncoding\":")) {
      warnings.warn(
          "It looks like the output of consume --json, but is sent as a value. To copy records, add --json.");
    }
  }

  private byte @Nullable [] field(byte[] text, FieldEncoder encoder) {
    if (Arrays.equals(text, nullMarker)) {
      return null;
    } else if (nullMarker != null
        && encoder.isText()
        && text.length <= nullMarker.length + MAX_PADDING
        && new String(text, UTF_8).replace('"', ' ').strip().equalsIgnoreCase(options.nullMarker)) {
      warnings.warn(
          "It has the null marker in another case, or with spaces or quotes. That is sent as text, and not as null.");
    }
    return encoder.encode(text);
  }

  private static int indexOf(byte[] separator, byte[] line) {
    for (int at = 0; at + separator.length <= line.length; at++) {
      if (line[at] == separator[0]
          && Arrays.equals(line, at, at + separator.length, separator, 0, separator.length)) {
        return at;
      }
    }
    throw OperationException.badRequest("It has no key separator.");
  }
}
