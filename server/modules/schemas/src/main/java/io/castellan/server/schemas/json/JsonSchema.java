package io.castellan.server.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.schemas.Direction;
import io.castellan.server.schemas.Incompatibility;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.TagEditor;
import io.castellan.server.schemas.TagEditor.EntityType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A JSON Schema. A record is JSON text that must be valid under it. */
public final class JsonSchema implements ParsedSchema {
  private final SchemaDocuments documents;
  private final String canonical;
  private final boolean lenient;

  /** Made with the first record, so that a registry never loads the library. Guarded by this. */
  private @Nullable JsonValidator validator;

  private JsonSchema(SchemaDocuments documents, boolean lenient) {
    this.lenient = lenient;
    this.documents = documents;
    canonical = documents.root().toString();
  }

  /**
   * Parses a schema.
   *
   * @param references the text of each schema that a {@code $ref} may name
   */
  public static ParsedSchema parse(String text, Map<String, String> references) {
    return new JsonSchema(new SchemaDocuments(text, references), false);
  }

  @Override
  public SchemaType type() {
    return SchemaType.JSON;
  }

  @Override
  public String canonical() {
    return canonical;
  }

  @Override
  public String normalized() {
    return SchemaJson.sorted(documents.root()).toString();
  }

  @Override
  public String pretty() {
    return SchemaJson.pretty(canonical);
  }

  @Override
  public boolean hasField(String name) {
    return documents.root().path("properties").has(name);
  }

  @Override
  public String retag(TagEditor editor) {
    JsonNode root = documents.root().deepCopy();
    retag(root, "", editor);
    return root.toString();
  }

  /** A path such as {@code object.lines.array.object.price} names no branches. */
  private static void retag(JsonNode node, String prefix, TagEditor editor) {
    TagEditor.checkPath(prefix);
    if (node.has("properties") || node.path("type").asText().equals("object")) {
      editor.editObject(EntityType.SR_RECORD, List.of(prefix + "object"), node);
    }
    for (Map.Entry<String, JsonNode> property : node.path("properties").properties()) {
      String path = prefix + "object." + property.getKey();
      editor.editObject(EntityType.SR_FIELD, List.of(path), property.getValue());
      retag(property.getValue(), path + ".", editor);
    }
    for (String keyword : List.of("definitions", "$defs")) {
      node.path(keyword)
          .forEachEntry(
              (name, part) -> retag(part, prefix + "object." + keyword + "." + name + ".", editor));
    }
    if (node.path("items").isObject()) {
      retag(node.path("items"), prefix + "array.", editor);
    }
    for (String keyword : List.of("allOf", "anyOf", "oneOf", "then", "else")) {
      JsonNode value = node.path(keyword);
      (value.isObject() ? List.of(value) : value).forEach(part -> retag(part, prefix, editor));
    }
  }

  @Override
  public ParsedSchema lenient() {
    return new JsonSchema(documents, true);
  }

  @Override
  public List<Incompatibility> checkReads(ParsedSchema writer, Direction direction) {
    return JsonCompatibility.check(documents, ((JsonSchema) writer).documents, direction, lenient);
  }

  @Override
  public JsonNode decode(ByteBuffer payload) {
    return validate(SchemaJson.parse(payload));
  }

  @Override
  public byte[] encode(String json, @Nullable String messageName) {
    JsonNode value = validate(SchemaJson.parseInput(json));
    String text = value.toString();
    // Half of a surrogate pair survives only as an escape.
    return StandardCharsets.UTF_8.newEncoder().canEncode(text)
        ? text.getBytes(StandardCharsets.UTF_8)
        : JsonMappers.bytes(value);
  }

  private synchronized JsonNode validate(JsonNode value) {
    if (validator == null) {
      validator = new JsonValidator(documents);
    }
    validator.validate(value);
    return value;
  }
}
