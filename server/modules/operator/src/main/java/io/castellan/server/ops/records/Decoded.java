package io.castellan.server.ops.records;

import org.jspecify.annotations.Nullable;

/**
 * The result of decoding a key or a value.
 *
 * @param format what the bytes were read as, such as {@code Avro}; null if there is no text
 * @param text JSON, a number or a UUID
 * @param schemaMissing whether the bytes name a schema that could not be loaded, so that the text
 *     is a guess
 */
public record Decoded(
    @Nullable String format,
    @Nullable String text,
    boolean truncated,
    @Nullable Integer schemaId,
    boolean schemaMissing,
    @Nullable String problem) {

  static Decoded of(String format, String text, @Nullable Integer schemaId) {
    return new Decoded(format, text, false, schemaId, false, null);
  }

  static Decoded failed(@Nullable Integer schemaId, String problem) {
    return new Decoded(null, null, false, schemaId, false, problem);
  }

  public Decoded truncate(int maxChars) {
    if (text == null || text.length() <= maxChars) {
      return this;
    }
    int end = Character.isLowSurrogate(text.charAt(maxChars)) ? maxChars - 1 : maxChars;
    return new Decoded(format, text.substring(0, end), true, schemaId, schemaMissing, problem);
  }
}
