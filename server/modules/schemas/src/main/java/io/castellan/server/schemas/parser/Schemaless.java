package io.castellan.server.schemas.parser;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.protobuf.RawMessage;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Shows what can be read of a record whose schema is not available. */
public final class Schemaless {
  /**
   * What a payload appears to be.
   *
   * @param format {@code JSON}, or {@code Protobuf}, whose fields appear under their numbers
   */
  public record Guess(String format, JsonNode value) {}

  private Schemaless() {}

  /** Reads what follows a schema id. Avro cannot be read without its schema. */
  public static Optional<Guess> decode(ByteBuffer payload) {
    try {
      JsonNode json = SchemaJson.parse(payload);
      // A short Avro record can be a digit by chance.
      if (!json.isNumber()) {
        return Optional.of(new Guess("JSON", json));
      }
      return Optional.empty();
    } catch (InvalidDataException e) {
      return RawMessage.decodeIndexed(payload)
          .or(() -> RawMessage.decode(payload))
          .map(value -> new Guess("Protobuf", value));
    }
  }
}
