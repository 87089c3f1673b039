package io.castellan.server.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A valid schema with its references resolved. Any thread may use it. */
public interface ParsedSchema {
  SchemaType type();

  /**
   * Returns the text that Confluent's registry stores and returns. With the references, it is the
   * schema's identity.
   */
  String canonical();

  /** Returns the text that takes the place of {@link #canonical} under {@code normalize=true}. */
  String normalized();

  /** Returns a text that is equal for the schemas that a lookup takes for the same. */
  default String identity() {
    return canonical();
  }

  /** Returns the text for {@code format=resolved}: an Avro schema that needs no references. */
  default String resolved() {
    return canonical();
  }

  /** Returns the text for {@code format=ignore_extensions}, which differs only for Protobuf. */
  default String withoutExtensions() {
    return canonical();
  }

  /** Returns the text for {@code format=serialized}, which differs only for Protobuf. */
  default String serialized() {
    return canonical();
  }

  /** Returns the text over several lines, for people to read and compare. */
  String pretty();

  /**
   * Applies the rules that only a new version must follow, because other registries have stored
   * schemas that break them.
   *
   * @throws InvalidSchemaException if the schema breaks one
   */
  default void checkNew() {}

  /** Returns whether a top-level record, message or object has a field of this name. */
  boolean hasField(String name);

  /** Returns the text with the tags that an editor chooses. It does not visit the references. */
  String retag(TagEditor editor);

  /** Returns this schema as a reader under {@code compatibilityPolicy=LENIENT}. */
  default ParsedSchema lenient() {
    return this;
  }

  /** Returns the full names of a Protobuf schema's messages, the default one first. */
  default List<String> messageNames() {
    return List.of();
  }

  /**
   * Returns the full name of the Protobuf message that a payload has, if the schema declares it.
   */
  default @Nullable String messageName(ByteBuffer payload) {
    return null;
  }

  /** Returns why this schema cannot read the data of {@code writer}, which has the same type. */
  List<Incompatibility> checkReads(ParsedSchema writer, Direction direction);

  /**
   * Decodes what follows the schema id in a record, and leaves the buffer's position alone.
   *
   * @throws InvalidDataException if the bytes do not match this schema
   */
  JsonNode decode(ByteBuffer payload);

  /** Like {@link #decode(ByteBuffer)}, whose style is {@link UnionStyle#NAMED}. */
  default JsonNode decode(ByteBuffer payload, UnionStyle style) {
    return decode(payload);
  }

  /**
   * Encodes JSON, in the form that {@link #decode} returns, as what follows the schema id.
   *
   * @param messageName one of {@link #messageNames}, or null for the default
   * @throws InvalidDataException if the JSON does not match this schema, or is ambiguous
   */
  byte[] encode(String json, @Nullable String messageName);

  /**
   * Like {@link #encode(String, String)}, but encodes an ambiguous value as the first type that
   * fits.
   *
   * @param onGuess receives a message about the first ambiguous value
   */
  default byte[] encode(String json, @Nullable String messageName, Consumer<String> onGuess) {
    return encode(json, messageName);
  }
}
