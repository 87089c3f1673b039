package io.castellan.server.schemas.registry.core;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.TagEditor;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** What an id names: a schema's text with its references, metadata and rules. Thread-safe. */
public final class Schema {
  /** The digests of a schema's text as this registry would print it. */
  record Printed(UUID identity, UUID normalized) {}

  static final List<String> FIELDS =
      List.of("schemaType", "references", "metadata", "ruleSet", "schema");

  /** A name, because a topic may hold types that a plug-in of another registry has added. */
  final String type;

  final String text;
  final List<SchemaReference> references;
  final Contract contract;

  /** Finds equal schemas, and is the GUID of a schema whose record has none. */
  final UUID digest;

  /** The same in release 0.3. Records in topics carry it. */
  final UUID legacyDigest;

  /** Null until a lookup has had to parse this schema. */
  volatile @Nullable Printed printed;

  Schema(String type, String text, List<SchemaReference> references, Contract contract) {
    this.type = type;
    this.text = text;
    this.references = List.copyOf(references);
    this.contract = contract;
    digest = SchemaGuids.compute(text, references, contract);
    legacyDigest = contract.isAbsent() ? digest : SchemaGuids.legacy(text, references, contract);
  }

  /**
   * Reads a request or a stored value.
   *
   * @throws IllegalArgumentException naming the field that is invalid
   */
  static Schema read(JsonNode object) {
    if (object.hasNonNull("references") && !object.path("references").isArray()) {
      throw new IllegalArgumentException("\"references\" must be an array");
    }
    List<SchemaReference> references = new ArrayList<>();
    for (JsonNode item : object.path("references")) {
      references.add(
          new SchemaReference(
              RegistryJson.string(item, "name"),
              RegistryJson.string(item, "subject"),
              RegistryJson.integer(item, "version")));
    }
    return new Schema(
        object.hasNonNull("schemaType")
            ? RegistryJson.string(object, "schemaType").intern()
            : "AVRO",
        RegistryJson.string(object, "schema"),
        references,
        Contract.read(object));
  }

  /** Adds this schema's fields to an object, and returns it. */
  public ObjectNode writeTo(ObjectNode object) {
    object.put("schemaType", type);
    for (SchemaReference reference : references) {
      object
          .withArrayProperty("references")
          .addObject()
          .put("name", reference.name())
          .put("subject", reference.subject())
          .put("version", reference.version());
    }
    contract.writeTo(object);
    return object.put("schema", text);
  }

  /** Returns a property of the metadata, or null. */
  public @Nullable String property(String name) {
    return contract.property(name);
  }

  /** Returns whether the text may have tags, in Avro's and JSON Schema's way or in Protobuf's. */
  boolean mayHaveTags() {
    return text.contains(TagEditor.PROPERTY) || (text.contains("_meta)") && text.contains("tags"));
  }

  /** Returns whether a rule has a type, such as {@code ENCRYPT}. */
  public boolean hasRule(String ruleType) {
    JsonNode rules = contract.rules();
    return Contract.RULE_LISTS.stream()
        .flatMap(list -> rules.path(list).valueStream())
        .anyMatch(rule -> rule.path("type").asText().equals(ruleType));
  }

  /** Returns the references with the full names of their subjects. */
  public List<SchemaReference> referencesFrom(String subject) {
    String context = Contexts.of(subject);
    return references.stream()
        .map(to ->
            new SchemaReference(to.name(), Contexts.qualify(context, to.subject()), to.version()))
        .toList();
  }

  /** Compares everything, since different schemas can be made to have one MD5 digest. */
  boolean isSame(Schema other) {
    return digest.equals(other.digest)
        && type.equals(other.type)
        && text.equals(other.text)
        && references.equals(other.references)
        && contract.isSame(other.contract);
  }
}
