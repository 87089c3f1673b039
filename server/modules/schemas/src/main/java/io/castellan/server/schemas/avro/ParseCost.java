package io.castellan.server.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.SchemaJson;

/** Refuses schemas on which Avro's parser would need quadratic time or memory. */
final class ParseCost {
  private static final long MAX_QUALIFIED_CHARS = 16 << 20;
  private static final long MAX_VISITS = 20_000_000;

  /** Avro copies the namespace into every name. */
  private long qualifiedChars;

  /** From each record, Avro walks all the types that it can reach. */
  private long records;

  private long strings;

  void add(String schema) {
    add(SchemaJson.parseSchema(schema), 0);
    if (qualifiedChars > MAX_QUALIFIED_CHARS) {
      throw new InvalidSchemaException(
          "The schema's full names have more than " + MAX_QUALIFIED_CHARS + " characters in all");
    }
    if (records * strings > MAX_VISITS) {
      throw new InvalidSchemaException("The schema has too many records for its size: " + records);
    }
  }

  private void add(JsonNode node, int namespaceChars) {
    if (node.isTextual()) {
      strings++;
      qualifiedChars += namespaceChars;
    } else if (node.has("fields")) {
      records++;
    }
    int ownChars =
        Math.max(
            node.path("namespace").asText().length(), node.path("name").asText().lastIndexOf('.'));
    for (JsonNode child : node) {
      add(child, Math.max(namespaceChars, ownChars));
    }
  }
}
