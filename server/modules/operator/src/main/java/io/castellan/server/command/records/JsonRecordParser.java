package io.castellan.server.command.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.failure.OperationException;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.ops.records.Decoded;
import io.castellan.server.ops.records.FieldEncoding;
import io.castellan.server.ops.records.KeyValueDisplayFormat;
import io.castellan.server.ops.records.OutgoingRecord;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.RecordFormats;
import io.castellan.server.ops.records.RecordText;
import io.castellan.server.ops.records.StoredFields;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.Framing;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.UnionStyle;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lines of {@link JsonRecordPrinter}, and those of the console's export of stored bytes.
 */
final class JsonRecordParser {
  private static final JsonFactory JSON =
      JsonFactories.uncached(limits -> limits.maxStringLength(RecordOptions.MAX_TEXT_BYTES));
  private static final Set<String> FIELDS =
      Set.of(
          "topic",
          "partition",
          "offset",
          "timestamp",
          "headers",
          "transaction",
          "problem",
          "key",
          "keyEncoding",
          "keySchemaId",
          "keyMessage",
          "keyBytes",
          "value",
          "valueEncoding",
          "valueSchemaId",
          "valueMessage",
          "valueBytes");
  private static final Set<String> HEADER_FIELDS = Set.of("name", "value", "encoding");

  /**
   * A JSON value.
   *
   * @param json as it is written, so that no number is rounded
   * @param text the content of a string, null for null, and otherwise the same as {@code json}
   */
  private record Value(CharSequence json, @Nullable String text) {}

  private final FieldEncoder keys;
  private final FieldEncoder values;
  private final RecordDecoder decoder;

  JsonRecordParser(FieldEncoder keys, FieldEncoder values, Supplier<RegistryClient> registry) {
    this.keys = keys;
    this.values = values;
    decoder =
        new RecordDecoder(
            "",
            RecordFormats.of(null, null, KeyValueDisplayFormat.AUTO),
            registry,
            RecordOptions.MAX_TEXT_BYTES,
            false);
  }

  /** Returns a record with a mutable list of headers. */
  OutgoingRecord parse(long number, byte[] line, long nowMs) throws IOException {
    String source = FieldEncoder.utf8(line);
    require(!source.isBlank(), "It is empty.");
    try (JsonParser in = JSON.createParser(source.toCharArray())) {
      in.nextToken();
      Map<String, Value> fields = object(in, source, FIELDS);
      require(in.nextToken() == null, "It has more than one JSON value.");
      require(fields.containsKey("value"), "It has no \"value\". That of a tombstone is null.");
      require(text(fields, "problem") == null, "The export has noted a problem with this record.");
      List<RecordHeader> headers = headers(text(fields, "headers"));
      Long partition = number(fields, "partition", Integer.MAX_VALUE);
      return new OutgoingRecord(
          number,
          partition == null ? null : partition.intValue(),
          Objects.requireNonNullElse(number(fields, "timestamp", Long.MAX_VALUE), nowMs),
          field(fields, "key", keys, headers),
          field(fields, "value", values, headers),
          headers);
    } catch (JsonProcessingException e) {
      throw OperationException.badRequest(
          "It is not valid JSON"
              + (e.getLocation() == null
                  ? "."
                  : " at column " + e.getLocation().getColumnNr() + "."));
    }
  }

  private byte @Nullable [] field(
      Map<String, Value> fields, String name, FieldEncoder encoder, List<RecordHeader> headers) {
    Value value = fields.get(name);
    String encoding = text(fields, name + "Encoding");
    if (value == null) {
      return null;
    } else if ("schema".equals(encoding)) {
      return withSchema(fields, name, value.json.toString(), encoder, headers);
    } else if (value.text == null) {
      return null;
    } else if (encoding == null) {
      return encoder.hasSchema() || text(fields, name + "SchemaId") != null
          ? withSchema(fields, name, value.json.toString(), encoder, headers)
          : encoder.encode(value.text, null);
    }
    // The line's own encoding gives the bytes. A schema in the options then takes them as JSON.
    byte[] bytes = bytes(name, value.text, encoding);
    return encoder.hasSchema() ? encoder.encode(bytes) : bytes;
  }

  private byte[] withSchema(
      Map<String, Value> fields,
      String name,
      String json,
      FieldEncoder encoder,
      List<RecordHeader> headers) {
    String idHeader = name.equals("key") ? StoredFields.KEY_ID : StoredFields.VALUE_ID;
    String message = text(fields, name + "Message");
    String original = text(fields, name + "Bytes");
    if (original != null) {
      byte[] bytes = bytes(name + "Bytes", original, "base64");
      ByteBuf id = null;
      for (RecordHeader header : headers) {
        if (header.key().equals(idHeader) && header.value() != null) {
          id = Unpooled.wrappedBuffer(header.value());
        }
      }
      if (!encoder.hasSchema()) {
        if (decodesTo(bytes, id, json) || isPlainForm(bytes, id, json)) {
          return bytes;
        }
      } else if (id == null && Framing.schemaId(ByteBuffer.wrap(bytes)).isPresent()) {
        // If the target's schema reads the same from the payload, that keeps what JSON hides.
        ByteBuffer.wrap(bytes).putInt(1, encoder.schemaId());
        if (decodesTo(bytes, null, json)
            && Objects.equals(
                encoder.message(message),
                decoder.messageName(Unpooled.wrappedBuffer(bytes), null))) {
          return bytes;
        }
      }
    }
    // The new bytes start with their schema's id, which such a header would contradict.
    headers.removeIf(header -> header.key().equals(idHeader));
    // 0.5 named no branch, and added the bytes if the first one was wrong.
    boolean mayGuess = original == null;
    if (encoder.hasSchema()) {
      return encoder.encode(json, encoder.schemaId(), message, mayGuess);
    }
    Long id = number(fields, name + "SchemaId", Integer.MAX_VALUE);
    if (id == null) {
      throw OperationException.badRequest(
          "It has no \"" + name + "SchemaId\". Add --" + name + "-format schema.");
    }
    return encoder.encode(json, id.intValue(), message, mayGuess);
  }

  /** Returns whether the JSON is what 0.5 printed for an Avro record. */
  private boolean isPlainForm(byte[] bytes, @Nullable ByteBuf idHeader, String json) {
    JsonNode plain = decoder.avro(Unpooled.wrappedBuffer(bytes), idHeader, UnionStyle.PLAIN);
    return plain != null && isSame(plain.toString(), json);
  }

  /** Returns whether the JSON has not been edited since it was decoded. */
  private boolean decodesTo(byte[] bytes, @Nullable ByteBuf idHeader, String json) {
    decoder.timer().reset();
    Decoded decoded =
        decoder.value(new StoredFields(null, Unpooled.wrappedBuffer(bytes), null, idHeader));
    String failure = decoder.registryFailure();
    if (failure != null) {
      throw OperationException.unavailable(failure);
    }
    String text = decoded == null ? null : decoded.text();
    return text != null && isSame(text, json);
  }

  private static boolean isSame(String text, String json) {
    try {
      return text.equals(json) || SchemaJson.parse(text).equals(SchemaJson.parse(json));
    } catch (InvalidDataException e) {
      throw OperationException.badRequest(e.getMessage() + ".");
    }
  }

  private static List<RecordHeader> headers(@Nullable String source) throws IOException {
    List<RecordHeader> headers = new ArrayList<>();
    if (source == null || source.equals("[]")) {
      return headers;
    }
    try (JsonParser in = JSON.createParser(source.toCharArray())) {
      require(
          in.nextToken() == JsonToken.START_ARRAY,
          "\"headers\" must be a list such as [{\"name\":\"a\",\"value\":\"b\"}].");
      while (in.nextToken() != JsonToken.END_ARRAY) {
        Map<String, Value> header = object(in, source, HEADER_FIELDS);
        String name = text(header, "name");
        String value = text(header, "value");
        require(name != null, "A header has no \"name\".");
        headers.add(
            new RecordHeader(
                requireNonNull(name),
                value == null
                    ? null
                    : bytes(
                        "header",
                        value,
                        Objects.requireNonNullElse(text(header, "encoding"), "utf8"))));
      }
    }
    return headers;
  }

  private static byte[] bytes(String field, String text, String encoding) {
    return switch (encoding) {
      case "utf8" -> text.getBytes(UTF_8);
      case "hex", "int32", "int64", "double", "uuid" ->
          FieldEncoding.valueOf(encoding.toUpperCase(Locale.ROOT)).encode("The " + field, text);
      case "base64" -> {
        try {
          yield Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
          throw OperationException.badRequest("The " + field + " is not Base64.");
        }
      }
      default ->
          throw OperationException.badRequest(
              "The "
                  + field
                  + " has the encoding "
                  + SchemaLimits.abbreviate(encoding)
                  + ", which cannot be produced.");
    };
  }

  private static Map<String, Value> object(JsonParser in, String source, Set<String> allowed)
      throws IOException {
    require(
        in.currentToken() == JsonToken.START_OBJECT,
        "A record or a header must be a JSON object, such as {\"value\":\"a\"}.");
    Map<String, Value> fields = new HashMap<>();
    while (in.nextToken() == JsonToken.FIELD_NAME) {
      String name = in.currentName();
      if (!allowed.contains(name) || fields.containsKey(name)) {
        throw OperationException.badRequest(
            "The field \""
                + SchemaLimits.abbreviate(name)
                + "\" is unknown or repeated. To send each line as a value, leave out --json.");
      }
      JsonToken token = in.nextToken();
      int start = (int) in.currentTokenLocation().getCharOffset();
      String scalar = token.isScalarValue() ? in.getText() : null;
      in.skipChildren();
      CharSequence json =
          scalar != null && token != JsonToken.VALUE_STRING
              ? scalar
              : CharBuffer.wrap(source, start, (int) in.currentLocation().getCharOffset());
      require(
          scalar == null || RecordText.isUnicode(scalar),
          "A string has half of a surrogate pair, which UTF-8 cannot encode.");
      fields.put(
          name,
          new Value(
              json,
              token == JsonToken.VALUE_NULL ? null : scalar != null ? scalar : json.toString()));
    }
    return fields;
  }

  private static @Nullable String text(Map<String, Value> fields, String name) {
    Value value = fields.get(name);
    return value == null ? null : value.text;
  }

  private static @Nullable Long number(Map<String, Value> fields, String name, long max) {
    String text = text(fields, name);
    if (text == null) {
      return null;
    }
    long number;
    try {
      number = Long.parseLong(text);
    } catch (NumberFormatException e) {
      number = -1;
    }
    if (number < 0 || number > max) {
      throw OperationException.badRequest(
          "\"" + name + "\" must be a whole number from 0 to " + max + ".");
    }
    return number;
  }

  private static void require(boolean valid, String reason) {
    if (!valid) {
      throw OperationException.badRequest(reason);
    }
  }
}
