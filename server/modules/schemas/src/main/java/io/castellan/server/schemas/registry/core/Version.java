package io.castellan.server.schemas.registry.core;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.json.JsonMappers;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A version of a subject: the value of a SCHEMA record.
 *
 * @param otherFields the fields of the record that this registry does not know, as JSON
 * @param foreign whether another registry wrote the record
 */
public record Version(
    String subject,
    int number,
    int id,
    UUID guid,
    Schema schema,
    boolean deleted,
    @Nullable String otherFields,
    boolean foreign) {

  private static final List<String> FIELDS = List.of("subject", "version", "id", "guid", "deleted");

  /** Reads a record's value, and empties it. */
  static Version read(Key key, ObjectNode value, boolean foreign) {
    Schema schema = Schema.read(value);
    return new Version(
        key.subject(),
        key.version(),
        RegistryJson.integer(value, "id"),
        value.hasNonNull("guid")
            ? UUID.fromString(RegistryJson.string(value, "guid"))
            : schema.digest,
        schema,
        value.path("deleted").asBoolean(),
        RegistryJson.text(value.remove(FIELDS).remove(Schema.FIELDS)),
        foreign);
  }

  /** Returns the value of this version's record. */
  ObjectNode value() {
    ObjectNode value =
        JsonMappers.object().put("subject", subject).put("version", number).put("id", id);
    if (!guid.equals(schema.digest) || foreign || !schema.contract().isEmpty()) {
      value.put("guid", guid.toString());
    }
    schema.writeTo(value).put("deleted", deleted).setAll(RegistryJson.parse(otherFields));
    if (schema.type.equals("AVRO")) {
      value.remove("schemaType");
    }
    return value;
  }

  Key key() {
    return Key.schema(subject, number);
  }

  Version asDeleted() {
    return new Version(subject, number, id, guid, schema, true, otherFields, foreign);
  }
}
