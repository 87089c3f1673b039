package io.castellan.server.console.messages;

import io.castellan.server.console.schemas.RegistryAccess;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.records.Decoded;
import io.castellan.server.ops.records.FieldEncoding;
import io.castellan.server.ops.records.JsonIndenter;
import io.castellan.server.ops.records.KeyValueDisplayFormat;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.RecordFormats;
import io.castellan.server.ops.records.StoredFields;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.Framing;
import io.castellan.server.schemas.ParsedSchema;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What the form for a new record starts with: a record to edit, or the topic's schemas. */
public record ProduceForm(
    String topic,
    int partitions,
    @Nullable Integer partition,
    Field key,
    Field value,
    boolean tombstone,
    String headers,
    FieldEncoding headerEncoding) {

  /** Three times this, as hex or URL-encoded, must fit in a request's body. */
  private static final int MAX_EDITED_BYTES = 1 << 20;

  /**
   * The key or the value.
   *
   * @param schema the text of the schema that encodes it by default, or null
   */
  public record Field(
      String text,
      FieldEncoding encoding,
      @Nullable Integer schemaId,
      @Nullable String message,
      @Nullable String schema) {
    static Field of(String text, FieldEncoding encoding) {
      return new Field(text, encoding, null, null, null);
    }
  }

  /** Selects a topic, and the record to edit if there is one. */
  record Source(
      String topic,
      @Nullable Integer partition,
      @Nullable Long offset,
      @Nullable KeyValueDisplayFormat view,
      @Nullable KeyValueDisplayFormat keyView) {}

  static ProduceForm fetch(
      TopicMessageReader reader, RegistryAccess schemas, UserSession session, Source input) {
    String topic = input.topic();
    int partitions = session.kafka().topic(topic).partitions().size();
    RegistryClient registry = schemas.isConfigured() ? schemas.client(session) : null;
    if (input.partition() == null || input.offset() == null) {
      return new ProduceForm(
          topic,
          partitions,
          input.partition(),
          blank(registry, topic + "-key"),
          blank(registry, topic + "-value"),
          false,
          "",
          FieldEncoding.TEXT);
    }
    RecordFormats formats =
        RecordFormats.of(input.keyView(), input.view(), KeyValueDisplayFormat.JSON);
    RecordDecoder decoder = TopicMessageReader.decoder(topic, formats, schemas, session);
    ScanEntry record =
        reader.readOne(
            session.kafka(), topic, input.partition(), input.offset(), decoder, MAX_EDITED_BYTES);
    if (record.problem() != null
        || record.isTruncated()
        || !record.headers().stream().allMatch(ProduceForm::hasPlainName)) {
      throw OperationException.unprocessable(
          "This record is too large to edit, or has a header whose name the form cannot hold.");
    }
    boolean textHeaders =
        record.headers().stream()
            .allMatch(h -> h.value() == null || plainText(h.value(), false) != null);
    return new ProduceForm(
        topic,
        partitions,
        input.partition(),
        // A key that is left empty is sent as null.
        record.key() != null && record.key().size() == 0
            ? Field.of("0x", FieldEncoding.HEX)
            : edited(
                hasHeader(record, StoredFields.KEY_ID) ? null : registry,
                record.key(),
                formats.key(),
                false),
        edited(
            hasHeader(record, StoredFields.VALUE_ID) ? null : registry,
            record.value(),
            formats.value(),
            true),
        record.value() == null,
        record.headers().stream()
            .map(h ->
                h.name()
                    + (h.value() == null
                        ? ""
                        : "=" + (textHeaders ? plainText(h.value(), false) : hex(h.value()))))
            .collect(Collectors.joining("\n")),
        textHeaders ? FieldEncoding.TEXT : FieldEncoding.HEX);
  }

  private static boolean hasHeader(ScanEntry record, String name) {
    return record.headers().stream().anyMatch(h -> h.value() != null && h.name().equals(name));
  }

  private static boolean hasPlainName(ScanEntry.Header header) {
    return header.name().matches("[^=\\s]([^=\\r\\n]*[^=\\s])?");
  }

  /** Text on a topic that has a schema would fail its consumers, so the schema is the default. */
  private static Field blank(@Nullable RegistryClient registry, String subject) {
    try {
      if (registry != null) {
        return new Field(
            "",
            FieldEncoding.SCHEMA,
            null,
            null,
            registry.pretty(registry.version(subject, null).schema()));
      }
    } catch (OperationException e) {
      // The topic has no such subject, or the registry is down. The other formats still work.
    }
    return Field.of("", FieldEncoding.TEXT);
  }

  /**
   * Returns the form's field for a stored key or value.
   *
   * @param registry null to edit the bytes, as when a header names their schema: the form can only
   *     put an id before them
   */
  private static Field edited(
      @Nullable RegistryClient registry,
      ScanEntry.@Nullable Field field,
      KeyValueDisplayFormat format,
      boolean multiline) {
    if (field == null) {
      return Field.of("", FieldEncoding.TEXT);
    }
    Decoded decoded = field.decoded();
    String text =
        decoded == null || decoded.truncated() || decoded.schemaMissing() ? null : decoded.text();
    FieldEncoding scalar = FieldEncoding.ofScalar(format, field.size());
    if (text != null && scalar != null) {
      return Field.of(text, scalar);
    }
    ByteBuffer stored = ByteBuffer.wrap(field.bytes());
    OptionalInt id = Framing.schemaId(stored);
    if (text != null
        && registry != null
        && id.isPresent()
        && decoded != null
        && decoded.schemaId() != null) {
      ParsedSchema schema = registry.schema(id.getAsInt());
      String indented = multiline ? JsonIndenter.indent(text) : null;
      return new Field(
          Objects.requireNonNullElse(indented, text),
          FieldEncoding.SCHEMA,
          id.getAsInt(),
          schema.messageName(Framing.payload(stored)),
          schema.pretty());
    }
    String plain = plainText(field, multiline);
    return plain == null
        ? Field.of(hex(field), FieldEncoding.HEX)
        : Field.of(plain, FieldEncoding.TEXT);
  }

  /** Returns null if a form would change the text: it drops or rewrites some line breaks. */
  private static @Nullable String plainText(ScanEntry.Field field, boolean multiline) {
    String text = RecordFieldDisplayText.decodeText(field);
    return text == null
            || text.contains("\r")
            || text.startsWith("\n")
            || (!multiline && text.contains("\n"))
        ? null
        : text;
  }

  private static String hex(ScanEntry.Field field) {
    return HexFormat.ofDelimiter(" ").formatHex(field.bytes());
  }
}
