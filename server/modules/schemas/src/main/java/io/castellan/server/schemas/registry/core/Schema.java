package io.castellan.server.schemas.registry.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.schemas.SchemaReference;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What an id names: a schema's text with its references, metadata and rules. The registry stores
 * metadata and rules, and clients act on them. Thread-safe.
 */
public final class Schema {
  /** The digests of a schema's text as this registry would print it. */
  record Printed(UUID canonical, UUID normalized) {}

  static final List<String> FIELDS =
      List.of("schemaType", "references", "metadata", "ruleSet", "schema");

  /** A name, because a topic may hold types that a plug-in of another registry has added. */
  final String type;

  final String text;
  final List<SchemaReference> references;
  final @Nullable String metadata;
  final @Nullable String ruleSet;

  /** Finds equal schemas, and is the GUID of a schema whose record has none. */
  final UUID digest;

  /** Null until a lookup has had to parse this schema. */
  volatile @Nullable Printed printed;

  Schema(
      String type,
      String text,
      List<SchemaReference> references,
      @Nullable String metadata,
      @Nullable String ruleSet) {
    this.type = type;
    this.text = text;
    this.references = List.copyOf(references);
    this.metadata = metadata;
    this.ruleSet = ruleSet;
    MessageDigest md5 = digest("MD5", text);
    for (SchemaReference reference : references) {
      md5.update((reference.name() + reference.subject()).getBytes(UTF_8));
      md5.update(ByteBuffer.allocate(Integer.BYTES).putInt(reference.version()).array());
    }
    md5.update(contract().getBytes(UTF_8));
    this.digest = uuid(md5);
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
        RegistryJson.text(RegistryJson.optionalObject(object, "metadata")),
        RegistryJson.text(RegistryJson.optionalObject(object, "ruleSet")));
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
    if (metadata != null) {
      object.set("metadata", RegistryJson.parse(metadata));
    }
    if (ruleSet != null) {
      object.set("ruleSet", RegistryJson.parse(ruleSet));
    }
    return object.put("schema", text);
  }

  /** Returns a property of the metadata, or null. */
  public @Nullable String property(String name) {
    return RegistryJson.parse(metadata).path("properties").path(name).textValue();
  }

  /** Returns the references with the full names of their subjects. */
  public List<SchemaReference> referencesFrom(String subject) {
    String context = Contexts.of(subject);
    return references.stream()
        .map(
            to ->
                new SchemaReference(
                    to.name(), Contexts.qualify(context, to.subject()), to.version()))
        .toList();
  }

  /** Compares everything, since different schemas can be made to have one MD5 digest. */
  boolean isSame(Schema other) {
    return digest.equals(other.digest)
        && type.equals(other.type)
        && text.equals(other.text)
        && references.equals(other.references)
        && contract().equals(other.contract());
  }

  /** Returns the metadata and the rules in a form that ignores how a client spells them. */
  String contract() {
    if (metadata == null && ruleSet == null) {
      return "";
    }
    ObjectNode both = JsonMappers.object();
    both.set("metadata", RegistryJson.parse(metadata));
    both.set("ruleSet", RegistryJson.parse(ruleSet));
    return Objects.requireNonNullElse(RegistryJson.text(essence(both)), "");
  }

  /** Sorts the fields, and drops those that are null, false or empty, as their defaults are. */
  private static JsonNode essence(JsonNode node) {
    if (node.isArray()) {
      ArrayNode items = JsonMappers.object().arrayNode();
      node.forEach(item -> items.add(essence(item)));
      return items;
    }
    Map<String, JsonNode> fields = new TreeMap<>();
    for (Map.Entry<String, JsonNode> field : node.properties()) {
      JsonNode value = essence(field.getValue());
      if (value.isContainerNode() ? !value.isEmpty() : value.isTextual() || value.asBoolean()) {
        fields.put(field.getKey(), value);
      }
    }
    return node.isObject() ? JsonMappers.object().setAll(fields) : node;
  }

  /** Returns a digest of a text that is safe to compare in place of the text. */
  static UUID fingerprint(String text) {
    return uuid(digest("SHA-256", text));
  }

  private static MessageDigest digest(String algorithm, String text) {
    try {
      MessageDigest digest = MessageDigest.getInstance(algorithm);
      digest.update(text.getBytes(UTF_8));
      return digest;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private static UUID uuid(MessageDigest digest) {
    ByteBuffer bytes = ByteBuffer.wrap(digest.digest());
    return new UUID(bytes.getLong(), bytes.getLong());
  }
}
