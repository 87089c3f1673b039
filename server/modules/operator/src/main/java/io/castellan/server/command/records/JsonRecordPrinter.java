package io.castellan.server.command.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.failure.OperationException;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.ops.records.Decoded;
import io.castellan.server.ops.records.FieldEncoding;
import io.castellan.server.ops.records.FilterCandidate;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.RecordText;
import io.castellan.server.ops.records.StoredFields;
import io.castellan.server.ops.schemas.RegistryClient;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Prints each record as a JSON object, from which {@link JsonRecordParser} makes the same bytes
 * again.
 */
final class JsonRecordPrinter implements RecordPrinter {
  private final OutputStream out;
  private final RecordOptions options;
  private final Supplier<RegistryClient> registry;

  /** Holds a line for a terminal, which must not get all characters that JSON allows. */
  private final @Nullable ByteArrayOutputStream displayedLine;

  private final JsonGenerator json;

  JsonRecordPrinter(
      OutputStream out, boolean displayed, RecordOptions options, Supplier<RegistryClient> registry)
      throws IOException {
    this.out = out;
    this.options = options;
    this.registry = registry;
    displayedLine = displayed ? new ByteArrayOutputStream() : null;
    json =
        JsonFactories.DEFAULT
            .createGenerator(displayedLine == null ? out : displayedLine)
            .disable(JsonGenerator.Feature.FLUSH_PASSED_TO_STREAM)
            .setRootValueSeparator(null);
  }

  @Override
  public void print(String topic, FilterCandidate candidate, RecordDecoder decoder)
      throws IOException {
    Record record = candidate.record();
    StoredFields stored = StoredFields.of(record);
    json.writeStartObject();
    json.writeStringField("topic", topic);
    json.writeNumberField("partition", candidate.partition());
    json.writeNumberField("offset", record.offset());
    if (record.timestamp() < 0) {
      json.writeNullField("timestamp");
    } else {
      json.writeNumberField("timestamp", record.timestamp());
    }
    field("key", candidate.key(), options.keyFormat, decoder, stored.keyId());
    field("value", candidate.value(), options.valueFormat, decoder, stored.valueId());
    json.writeArrayFieldStart("headers");
    for (RecordHeader header : record.headers()) {
      json.writeStartObject();
      json.writeStringField("name", header.key());
      bytes("value", "encoding", header.value());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
    json.flush();
    if (displayedLine != null) {
      TextRecordPrinter.escaped(displayedLine.toString(UTF_8), out);
      displayedLine.reset();
    }
    out.write('\n');
  }

  private void field(
      String name,
      FilterCandidate.Field field,
      @Nullable FieldEncoding format,
      RecordDecoder decoder,
      @Nullable ByteBuf idHeader)
      throws IOException {
    ByteBuf stored = field.bytes();
    if (stored == null) {
      json.writeNullField(name);
      return;
    }
    byte[] bytes = ByteBufUtil.getBytes(stored);
    String encoding = name + "Encoding";
    Decoded decoded = field.result();
    if (format == FieldEncoding.HEX) {
      json.writeStringField(name, HexFormat.of().formatHex(bytes));
      json.writeStringField(encoding, "hex");
    } else if (decoded == null || decoded.text() == null) {
      bytes(name, encoding, bytes);
    } else if (format != null && format != FieldEncoding.SCHEMA) {
      json.writeFieldName(name);
      if (format != FieldEncoding.UUID && Double.isFinite(Double.parseDouble(decoded.text()))) {
        json.writeNumber(decoded.text());
      } else {
        json.writeString(decoded.text());
      }
      json.writeStringField(encoding, format.name().toLowerCase(Locale.ROOT));
    } else {
      json.writeFieldName(name);
      json.writeRawValue(RecordText.escapeSurrogates(decoded.text()));
      boolean internal = RecordDecoder.INTERNAL_FORMAT.equals(decoded.format());
      json.writeStringField(encoding, internal ? "kafka" : "schema");
      if (!internal) {
        schema(
            name, bytes, decoded.text(), decoded.schemaId(), decoder.messageName(stored, idHeader));
      }
    }
  }

  private void schema(
      String name, byte[] bytes, String text, @Nullable Integer id, @Nullable String message)
      throws IOException {
    if (id != null) {
      json.writeNumberField(name + "SchemaId", id);
    }
    if (message != null) {
      json.writeStringField(name + "Message", message);
    }
    // JSON does not always determine the bytes: it hides the order of Protobuf's fields, for
    // example.
    boolean determined;
    try {
      determined =
          id != null && Arrays.equals(bytes, registry.get().encode(name, text, id, message));
    } catch (OperationException e) {
      determined = false;
    }
    if (!determined) {
      json.writeBinaryField(name + "Bytes", bytes);
    }
  }

  private void bytes(String name, String encoding, byte @Nullable [] bytes) throws IOException {
    json.writeFieldName(name);
    if (bytes == null) {
      json.writeNull();
      return;
    }
    boolean isText = RecordText.decode(bytes, true) != null;
    if (isText) {
      json.writeUTF8String(bytes, 0, bytes.length);
    } else {
      json.writeBinary(bytes);
    }
    json.writeStringField(encoding, isText ? "utf8" : "base64");
  }
}
