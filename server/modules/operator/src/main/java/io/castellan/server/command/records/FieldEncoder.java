package io.castellan.server.command.records;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.records.FieldEncoding;
import io.castellan.server.ops.records.RecordText;
import io.castellan.server.ops.schemas.RegistryClient;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Turns the text of keys, or of values, into bytes as the options of {@code produce} say. */
final class FieldEncoder {
  /**
   * The options for one of the two fields. Any of the last three implies the format {@code schema}.
   */
  record Choice(
      String field,
      @Nullable FieldEncoding format,
      @Nullable String subject,
      @Nullable Integer schemaId,
      @Nullable String message) {
    Choice {
      if (subject != null || schemaId != null || message != null) {
        RecordOptions.refuseIf(
            format != null && format != FieldEncoding.SCHEMA,
            "A schema cannot be used with that --" + field + "-format");
        RecordOptions.refuseIf(
            subject != null && schemaId != null,
            "Give either --" + field + "-subject or --" + field + "-schema-id");
        format = FieldEncoding.SCHEMA;
      }
    }
  }

  private final Choice choice;
  private final FieldEncoding format;
  private final Supplier<RegistryClient> registry;
  private final int schemaId;
  private final Consumer<String> onGuess;

  /** Loads the schema, so that a wrong one fails before any line is read. */
  FieldEncoder(
      Choice choice, String topic, Supplier<RegistryClient> registry, InputWarnings warnings) {
    onGuess =
        guess ->
            warnings.warn(
                choice.field,
                "The " + choice.field + " is ambiguous, and is sent as the first type. " + guess);
    this.choice = choice;
    this.registry = registry;
    format = Objects.requireNonNullElse(choice.format, FieldEncoding.TEXT);
    if (format != FieldEncoding.SCHEMA) {
      schemaId = 0;
      return;
    }
    schemaId =
        choice.schemaId != null
            ? choice.schemaId
            : registry
                .get()
                .version(
                    Objects.requireNonNullElse(choice.subject, topic + "-" + choice.field), null)
                .id();
    List<String> messages = registry.get().schema(schemaId).messageNames();
    RecordOptions.refuseIf(
        choice.message != null && !messages.contains(choice.message),
        "Schema "
            + schemaId
            + " has no message "
            + choice.message
            + ". It has "
            + (messages.isEmpty() ? "none" : String.join(", ", messages)));
  }

  boolean hasSchema() {
    return format == FieldEncoding.SCHEMA;
  }

  boolean isText() {
    return format == FieldEncoding.TEXT;
  }

  int schemaId() {
    return schemaId;
  }

  /** Returns the Protobuf message of the options, or else the line's. */
  @Nullable String message(@Nullable String ofLine) {
    return choice.message == null ? ofLine : choice.message;
  }

  byte[] encode(byte[] text) {
    return format == FieldEncoding.TEXT ? text : encode(utf8(text), null);
  }

  /** Encodes text. The Protobuf message applies unless the options name one. */
  byte[] encode(String text, @Nullable String message) {
    return hasSchema()
        ? encode(text, schemaId, message, true)
        : format.encode("The " + choice.field, text);
  }

  /** Encodes JSON with a schema. An ambiguous value is a warning if it may guess, or else fails. */
  byte[] encode(String json, int id, @Nullable String message, boolean mayGuess) {
    return registry
        .get()
        .encode(choice.field, json, id, message(message), mayGuess ? onGuess : null);
  }

  static String utf8(byte[] bytes) {
    String text = RecordText.utf8(bytes, true);
    if (text == null) {
      throw OperationException.badRequest("It is not valid UTF-8.");
    }
    return text;
  }
}
