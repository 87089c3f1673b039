package io.castellan.server.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.schemas.Direction;
import io.castellan.server.schemas.Incompatibility;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.TagEditor;
import io.castellan.server.schemas.TagEditor.EntityType;
import io.castellan.server.schemas.UnionStyle;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * An Avro schema. Only Avro's parser is used. Its datum readers load the classes that a schema
 * names, and neither they nor its compatibility check have a bound on memory.
 */
public final class AvroSchema implements ParsedSchema {
  private static final Set<String> NESTING_KEYS = Set.of("type", "fields", "items", "values");
  private static final Set<String> OTHER_KEYS =
      Set.of("name", "namespace", "doc", "symbols", "size", "default", "order");
  private static final Set<String> NAMED_TYPES = Set.of("record", "error", "enum", "fixed");
  private static final Set<String> LOGICAL_BASES =
      Set.of("int", "long", "bytes", "string", "fixed");

  private final Schema schema;
  private final String canonical;
  private final List<Schema> referenced;

  private AvroSchema(Schema schema, String canonical, List<Schema> referenced) {
    this.referenced = referenced;
    this.schema = schema;
    this.canonical = canonical;
  }

  /** Parses a schema after its references, each of which follows those that it needs. */
  @SuppressWarnings("deprecation") // Nothing else prints a referenced type as its name.
  public static ParsedSchema parse(String text, Collection<String> references) {
    ParseCost cost = new ParseCost();
    cost.add(text);
    references.forEach(cost::add);
    // A stored schema may break both rules, so they are left to checkNew.
    Schema.Parser parser =
        new Schema.Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false);
    AvroSchema parsed;
    try {
      // Unlike parse, this leaves it to the last schema to resolve all the names.
      new LinkedHashSet<>(references).forEach(parser::parseInternal);
      List<Schema> referenced = List.copyOf(parser.getTypes().values());
      Schema schema = parser.parse(text);
      parsed = new AvroSchema(schema, schema.toString(referenced, false), referenced);
    } catch (RuntimeException e) {
      // For a schema that is only a name, Avro's message has a placeholder and not the name.
      String reason = String.valueOf(e.getMessage());
      throw new InvalidSchemaException(
          reason.contains("UnresolvedSchema") ? "Undefined type in " + text : reason);
    }
    // A type that is used before its definition moves there, which can nest the text more deeply.
    SchemaJson.parseSchema(parsed.canonical);
    return parsed;
  }

  @Override
  public SchemaType type() {
    return SchemaType.AVRO;
  }

  @Override
  public String canonical() {
    return canonical;
  }

  @Override
  public String normalized() {
    return normalize(SchemaJson.parseSchema(canonical)).toString();
  }

  /** A generated class has its referenced types written out, and its producer sends that text. */
  @Override
  public String identity() {
    try {
      return normalize(SchemaJson.parseSchema(resolved())).toString();
    } catch (InvalidSchemaException tooLarge) {
      // No client can send that text either.
      return normalized();
    }
  }

  @Override
  public String resolved() {
    try {
      return referenced.isEmpty() ? canonical : schema.toString();
    } catch (AvroRuntimeException | StackOverflowError e) {
      throw new InvalidSchemaException("With its references, the schema is nested too deeply");
    }
  }

  @Override
  public boolean hasField(String name) {
    return schema.getType() == Schema.Type.RECORD && schema.getField(name) != null;
  }

  @Override
  public String retag(TagEditor editor) {
    JsonNode root = SchemaJson.parseSchema(canonical);
    retag(root, "", editor);
    return root.toString();
  }

  private static void retag(JsonNode node, String outerNamespace, TagEditor editor) {
    switch (node.path("type").asText()) {
      case "array" -> retag(node.path("items"), outerNamespace, editor);
      case "map" -> retag(node.path("values"), outerNamespace, editor);
      case "record", "error" -> {
        String namespace = node.path("namespace").asText(outerNamespace);
        String name = node.path("name").asText();
        List<String> paths =
            namespace.isEmpty() ? List.of(name) : List.of(namespace + "." + name, name);
        editor.editObject(EntityType.SR_RECORD, paths, node);
        for (JsonNode field : node.path("fields")) {
          String suffix = "." + field.path("name").asText();
          editor.editObject(
              EntityType.SR_FIELD, paths.stream().map(path -> path + suffix).toList(), field);
          retag(field.path("type"), namespace, editor);
        }
      }
      default -> {
        if (node.isArray()) {
          node.forEach(branch -> retag(branch, outerNamespace, editor));
        }
      }
    }
  }

  @Override
  public String pretty() {
    return SchemaJson.pretty(canonical);
  }

  /** Checks the names and the defaults. Avro before 1.12 allowed any namespace. */
  @Override
  public void checkNew() {
    checkNames(SchemaJson.parseSchema(canonical));
    AvroDefaults.check(schema, referenced);
  }

  @Override
  public List<Incompatibility> checkReads(ParsedSchema writer, Direction direction) {
    return AvroCompatibility.check(schema, ((AvroSchema) writer).schema, direction);
  }

  @Override
  public JsonNode decode(ByteBuffer payload) {
    return decode(payload, UnionStyle.NAMED);
  }

  @Override
  public JsonNode decode(ByteBuffer payload, UnionStyle style) {
    return AvroDecoder.decode(schema, payload, style);
  }

  @Override
  public byte[] encode(String json, @Nullable String messageName) {
    return encode(
        json,
        messageName,
        guess -> {
          throw new InvalidDataException(guess);
        });
  }

  @Override
  public byte[] encode(String json, @Nullable String messageName, Consumer<String> onGuess) {
    return AvroEncoder.encode(schema, SchemaJson.parseInput(json), onGuess);
  }

  private static void checkNames(JsonNode node) {
    if (node.isArray()) {
      node.forEach(AvroSchema::checkNames);
    } else if (node.isObject()) {
      String namespace = node.path("namespace").asText();
      List<String> names =
          new ArrayList<>(namespace.isEmpty() ? List.of() : List.of(namespace.split("\\.", -1)));
      node.path("symbols").forEach(symbol -> names.add(symbol.asText()));
      if (node.has("name")) {
        names.add(node.path("name").asText());
      }
      for (String name : names) {
        NameValidator.Result result = NameValidator.UTF_VALIDATOR.validate(name);
        if (!result.isOK()) {
          throw new InvalidSchemaException(result.getErrors());
        }
      }
      NESTING_KEYS.forEach(key -> checkNames(node.path(key)));
    }
  }

  /**
   * Sorts the custom properties and the aliases. Avro has put everything else in a fixed order. The
   * GUID covers this text, so the order is that of Confluent's registry.
   */
  private static JsonNode normalize(JsonNode node) {
    if (node.isArray()) {
      return JsonNodeFactory.instance
          .arrayNode()
          .addAll(node.valueStream().map(AvroSchema::normalize).toList());
    }
    if (!node.isObject()) {
      return node;
    }
    ObjectNode result = JsonNodeFactory.instance.objectNode();
    Map<String, JsonNode> custom = new TreeMap<>();
    node.forEachEntry((key, value) -> {
      if (NESTING_KEYS.contains(key)) {
        result.set(key, normalize(value));
      } else if (OTHER_KEYS.contains(key)) {
        result.set(key, SchemaJson.sorted(value));
      } else if (key.equals("aliases") && value.isArray()) {
        result
            .putArray(key)
            .addAll(value.valueStream().sorted(Comparator.comparing(JsonNode::asText)).toList());
      } else {
        custom.put(key, SchemaJson.sorted(value));
      }
    });
    for (String key : logicalKeys(node)) {
      result.set(key, custom.remove(key));
    }
    result.setAll(custom);
    if (NAMED_TYPES.contains(node.path("type").asText()) && result.has("aliases")) {
      result.set("aliases", result.remove("aliases"));
    }
    return result;
  }

  /** Returns the properties that define a valid logical type. They precede the others. */
  private static List<String> logicalKeys(JsonNode node) {
    String type = node.path("type").asText();
    boolean isField = node.has("name") && !(type.equals("fixed") && node.path("size").isInt());
    if (isField || !node.has("logicalType") || !LOGICAL_BASES.contains(type)) {
      return List.of();
    }
    ObjectNode alone = JsonNodeFactory.instance.objectNode().put("type", type).put("name", "n");
    for (String key : List.of("size", "logicalType", "precision", "scale")) {
      if (node.has(key)) {
        alone.set(key, node.get(key));
      }
    }
    LogicalType logical = new Schema.Parser().parse(alone.toString()).getLogicalType();
    if (logical == null) {
      return List.of();
    } else if (logical instanceof LogicalTypes.Decimal decimal) {
      return decimal.getScale() == 0
          ? List.of("logicalType", "precision")
          : List.of("logicalType", "precision", "scale");
    }
    return List.of("logicalType");
  }
}
