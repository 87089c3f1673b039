package io.castellan.server.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import io.castellan.server.schemas.Comparison;
import io.castellan.server.schemas.Direction;
import io.castellan.server.schemas.Incompatibility;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.SchemaLimits;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Compares the keywords of two schemas that combine no others. */
final class KeywordRules {
  static final String TYPE_CHANGED = "TYPE_CHANGED";

  /** Compares two subschemas. */
  interface Recursion {
    List<Incompatibility> compare(Term reader, Term writer, String path);
  }

  /**
   * What all the comparisons of one check share.
   *
   * @param lenient whether a writer is trusted to write no property that it does not declare
   */
  record Context(
      Direction direction,
      boolean lenient,
      Comparison comparison,
      Patterns patterns,
      Recursion recursion) {}

  private final Context context;
  private final JsonNode reader;
  private final JsonNode writer;
  private final Term.Factory readerTerms;
  private final Term.Factory writerTerms;
  private final @Nullable String readerType;
  private final @Nullable String writerType;
  private final String path;
  private final List<Incompatibility> reasons;
  private final String inReader;
  private final String inWriter;

  KeywordRules(
      Context context,
      Term.Plain reader,
      Term.Plain writer,
      String path,
      List<Incompatibility> reasons) {
    this.context = context;
    this.reader = reader.keywords();
    this.writer = writer.keywords();
    readerTerms = reader.factory();
    writerTerms = writer.factory();
    readerType = reader.type();
    writerType = writer.type();
    this.path = path;
    this.reasons = reasons;
    inReader = " in " + context.direction().reader();
    inWriter = " in " + context.direction().writer();
  }

  static Incompatibility reason(String type, String path, String predicate) {
    return new Incompatibility(
        type, path, (path.isEmpty() ? "The value " : "The property " + path + " ") + predicate);
  }

  void check() {
    if (!checkType()) {
      return;
    }
    checkValues();
    if (writerAllows("string")) {
      bounds("minLength", "maxLength");
      unchanged("pattern");
    }
    if (writerAllows("number")) {
      bounds("minimum", "maximum");
      bounds("exclusiveMinimum", "exclusiveMaximum");
      checkMultiple();
    }
    if (writerAllows("array")) {
      checkArray();
    }
    if (writerAllows("object")) {
      checkObject();
    }
    checkConditions();
  }

  private boolean checkType() {
    if (reader.isBoolean()) {
      add(TYPE_CHANGED, "is not allowed" + inReader + ", but is" + inWriter);
      return false;
    }
    if (readerType == null) {
      return true;
    }
    List<String> types = writerTypes();
    if (types.stream()
        .allMatch(type ->
            type.equals(readerType) || (type.equals("integer") && readerType.equals("number")))) {
      return true;
    }
    boolean narrowed = readerType.equals("integer") && types.contains("number");
    add(
        narrowed ? "TYPE_NARROWED" : TYPE_CHANGED,
        "has type " + readerType + inReader + ", but " + String.join(" or ", types) + inWriter);
    return false;
  }

  /** As in Confluent's registry, a schema without a type has the one that its keywords are for. */
  private List<String> writerTypes() {
    List<JsonNode> values = values(writer);
    if (values != null) {
      return values.stream()
          .filter(value -> writerAllows(Keywords.kind(value)))
          .map(value -> value.canConvertToExactIntegral() ? "integer" : Keywords.kind(value))
          .distinct()
          .toList();
    }
    if (writerType != null) {
      return List.of(writerType);
    }
    count(writer);
    return List.of(
        writer
            .propertyStream()
            .map(property -> Keywords.typeOf(property.getKey()))
            .filter(Objects::nonNull)
            .findFirst()
            .orElse("any type"));
  }

  private boolean writerAllows(String type) {
    return writerType == null
        || writerType.equals(type)
        || (writerType.equals("integer") && type.equals("number"));
  }

  private void checkValues() {
    List<JsonNode> allowed = values(reader);
    if (allowed == null) {
      return;
    }
    List<JsonNode> written =
        "null".equals(writerType) && values(writer) == null
            ? List.of(NullNode.getInstance())
            : values(writer);
    if (written == null) {
      add("ENUM_ADDED", "has a fixed set of values" + inReader + ", but not" + inWriter);
      return;
    }
    Set<String> keys = allowed.stream().map(this::key).collect(Collectors.toSet());
    List<JsonNode> missing =
        written.stream()
            .filter(value -> writerAllows(Keywords.kind(value)) && !keys.contains(key(value)))
            .limit(20)
            .toList();
    if (!missing.isEmpty()) {
      add(
          "ENUM_ARRAY_NARROWED",
          "lacks values" + inReader + " that it has" + inWriter + ": " + missing);
    }
  }

  private void checkMultiple() {
    JsonNode divisor = reader.path("multipleOf");
    JsonNode written = writer.path("multipleOf");
    if (divisor.isNumber()
        && (!written.isNumber()
            || written.decimalValue().remainder(divisor.decimalValue()).signum() != 0)) {
      changed("multipleOf", "CHANGED");
    }
  }

  private void checkArray() {
    bounds("minItems", "maxItems");
    bounds("minContains", "maxContains");
    if (reader.path("uniqueItems").asBoolean() && !writer.path("uniqueItems").asBoolean()) {
      changed("uniqueItems", "ADDED");
    }
    int positions = Math.max(tuple(reader).size(), tuple(writer).size());
    for (int i = 0; i < positions; i++) {
      JsonNode read = tuple(reader).path(i);
      JsonNode written = tuple(writer).path(i);
      member(
          "ITEM",
          path + "[" + i + "]",
          read,
          undeclared(readerTerms, reader, i),
          written,
          undeclared(writerTerms, writer, i));
    }
    others("ITEMS", path + "[]", rest(reader), rest(writer));
    subschemas("contains");
  }

  private void checkObject() {
    bounds("minProperties", "maxProperties");
    Set<String> names = new LinkedHashSet<>();
    reader.path("properties").fieldNames().forEachRemaining(names::add);
    writer.path("properties").fieldNames().forEachRemaining(names::add);
    for (String name : names) {
      JsonNode read = reader.path("properties").path(name);
      JsonNode written = writer.path("properties").path(name);
      member(
          "PROPERTY",
          child(name),
          read,
          read.isMissingNode() ? undeclared(readerTerms, reader, name) : read,
          written,
          written.isMissingNode() ? undeclared(writerTerms, writer, name) : written);
    }
    Set<String> patterns = new LinkedHashSet<>();
    reader.path("patternProperties").fieldNames().forEachRemaining(patterns::add);
    writer.path("patternProperties").fieldNames().forEachRemaining(patterns::add);
    for (String pattern : patterns) {
      member(
          "PROPERTY",
          child("/" + pattern + "/"),
          reader.path("patternProperties").path(pattern),
          additional(reader),
          writer.path("patternProperties").path(pattern),
          additional(writer));
    }
    others("PROPERTIES", child("*"), additional(reader), additional(writer));
    checkRequired();
    List.of("dependencies", "dependentRequired", "dependentSchemas")
        .forEach(this::checkDependencies);
    subschemas("propertyNames");
  }

  private void checkRequired() {
    for (String name : missing(reader.path("required"), writer.path("required"))) {
      if (!readerTerms.hasDefault(reader.path("properties").path(name))) {
        String type =
            writer.path("properties").has(name)
                ? "REQUIRED_ATTRIBUTE_ADDED"
                : "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL";
        addAt(
            type,
            child(name),
            "is required and has no default" + inReader + ", but is not required" + inWriter);
      }
    }
  }

  private void checkDependencies(String keyword) {
    count(reader.path(keyword));
    reader
        .path(keyword)
        .forEachEntry((name, read) -> {
          JsonNode written = writer.path(keyword).path(name);
          if (!read.isArray()) {
            reasons.addAll(compare(read, written, path));
          } else if (!missing(read, written.isArray() ? written : NullNode.getInstance())
              .isEmpty()) {
            addAt(
                "DEPENDENCY_ARRAY_EXTENDED",
                child(name),
                "requires more other properties" + inReader + " than" + inWriter);
          }
        });
  }

  private void checkConditions() {
    // What the reader excludes, the writer must exclude too, so the two change places.
    if (reader.has("not") && (!writer.has("not") || !compareReversed("not").isEmpty())) {
      add("NOT_TYPE_EXTENDED", "excludes more with \"not\"" + inReader + " than" + inWriter);
    }
    if (!reader.has("if")) {
      return;
    }
    if (writer.has("if")
        && compare(reader.get("if"), writer.get("if"), path).isEmpty()
        && compareReversed("if").isEmpty()) {
      subschemas("then", "else");
    } else {
      add("CONDITION_CHANGED", "has an \"if\"" + inReader + " that it lacks" + inWriter);
    }
  }

  /**
   * Compares a property or an item, which either side may declare or leave to its content model.
   */
  private void member(
      String kind,
      String at,
      JsonNode read,
      JsonNode readOtherwise,
      JsonNode written,
      JsonNode writtenOtherwise) {
    List<Incompatibility> found =
        compare(
            read.isMissingNode() ? readOtherwise : read,
            written.isMissingNode() ? writtenOtherwise : written,
            at);
    if (found.isEmpty() || (!read.isMissingNode() && !written.isMissingNode())) {
      reasons.addAll(found);
    } else if (read.isMissingNode() && readOtherwise.isBoolean()) {
      addAt(
          kind + "_REMOVED_FROM_CLOSED_CONTENT_MODEL",
          at,
          "is missing" + inReader + ", which allows no others");
    } else if (read.isMissingNode()) {
      addAt(
          kind + "_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
          at,
          "is missing" + inReader + ", whose rule for others does not allow it");
    } else if (writtenOtherwise.isEmpty()) {
      if (context.lenient() && kind.equals("PROPERTY")) {
        return;
      }
      addAt(
          kind + "_ADDED_TO_OPEN_CONTENT_MODEL",
          at,
          "is declared only"
              + inReader
              + ", and may have any value"
              + inWriter
              + ", which has an open content model");
    } else {
      addAt(
          kind + "_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
          at,
          "is declared only" + inReader + ", and allows less than the rule for others" + inWriter);
    }
  }

  /** Compares the rules for the properties or items that neither side declares. */
  private void others(String kind, String at, JsonNode read, JsonNode written) {
    List<Incompatibility> found = compare(read, written, at);
    if (!found.isEmpty() && read.isBoolean()) {
      add(
          "ADDITIONAL_" + kind + "_REMOVED",
          "allows additional " + kind.toLowerCase(Locale.ROOT) + inWriter + ", but not" + inReader);
    } else {
      reasons.addAll(found);
    }
  }

  private JsonNode undeclared(Term.Factory terms, JsonNode schema, String name) {
    count(schema.path("patternProperties"));
    for (Map.Entry<String, JsonNode> pattern : schema.path("patternProperties").properties()) {
      if (context
          .patterns()
          .find(pattern.getKey(), name, context.comparison()::count)
          .orElse(false)) {
        return pattern.getValue();
      }
    }
    return combines(
            terms,
            schema,
            part -> part.path("properties").has(name) || part.has("patternProperties"))
        ? schema.path("additionalProperties")
        : additional(schema);
  }

  private JsonNode undeclared(Term.Factory terms, JsonNode schema, int position) {
    return combines(terms, schema, part -> tuple(part).has(position))
        ? schema.path(restKeyword(schema))
        : rest(schema);
  }

  /**
   * Returns whether a schema that this one combines passes a test. What such a schema declares is
   * exempt from {@code unevaluatedProperties} and {@code unevaluatedItems}.
   */
  private boolean combines(Term.Factory terms, JsonNode schema, Predicate<JsonNode> test) {
    if (!schema.has("unevaluatedProperties") && !schema.has("unevaluatedItems")) {
      return false;
    }
    Set<JsonNode> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Deque<JsonNode> pending = new ArrayDeque<>(terms.parts(schema));
    while (!pending.isEmpty()) {
      context.comparison().count(1);
      JsonNode part = pending.remove();
      if (test.test(part)) {
        return true;
      } else if (seen.add(part)) {
        pending.addAll(terms.parts(part));
      }
    }
    return false;
  }

  private static JsonNode additional(JsonNode schema) {
    return schema.path(
        schema.has("additionalProperties") ? "additionalProperties" : "unevaluatedProperties");
  }

  private void bounds(String lower, String upper) {
    bound(lower, 1, "INCREASED");
    bound(upper, -1, "DECREASED");
  }

  private void bound(String keyword, int tighter, String change) {
    JsonNode read = reader.path(keyword);
    JsonNode written = writer.path(keyword);
    // In draft 4, the exclusive bounds are flags.
    if (read.isBoolean()
        ? read.booleanValue() && !read.equals(written)
        : read.isNumber()
            && (!written.isNumber()
                || Integer.signum(read.decimalValue().compareTo(written.decimalValue())) * tighter
                    > 0)) {
      changed(keyword, change);
    }
  }

  private void unchanged(String keyword) {
    if (reader.has(keyword)
        && (!writer.has(keyword) || !key(reader.get(keyword)).equals(key(writer.get(keyword))))) {
      changed(keyword, "CHANGED");
    }
  }

  private void changed(String keyword, String change) {
    String type =
        keyword.replaceAll("[A-Z]", "_$0").toUpperCase(Locale.ROOT)
            + "_"
            + (writer.has(keyword) ? change : "ADDED");
    add(
        type,
        "has "
            + keyword
            + " "
            + reader.get(keyword)
            + inReader
            + ", but "
            + (writer.has(keyword) ? writer.get(keyword) : "none")
            + inWriter);
  }

  private void subschemas(String... keywords) {
    for (String keyword : keywords) {
      if (reader.has(keyword)
          && !compare(reader.get(keyword), writer.path(keyword), path).isEmpty()) {
        add(
            "CONSTRAINT_NARROWED",
            "allows less under \"" + keyword + "\"" + inReader + " than" + inWriter);
      }
    }
  }

  private List<Incompatibility> compare(JsonNode read, JsonNode written, String at) {
    return context.recursion().compare(readerTerms.of(read), writerTerms.of(written), at);
  }

  private List<Incompatibility> compareReversed(String keyword) {
    return context
        .recursion()
        .compare(writerTerms.of(writer.get(keyword)), readerTerms.of(reader.get(keyword)), path);
  }

  private List<String> missing(JsonNode names, JsonNode from) {
    count(names);
    count(from);
    Set<String> present = from.valueStream().map(JsonNode::asText).collect(Collectors.toSet());
    return names
        .valueStream()
        .map(JsonNode::asText)
        .filter(name -> !present.contains(name))
        .toList();
  }

  private @Nullable List<JsonNode> values(JsonNode schema) {
    count(schema.path("enum"));
    return schema.has("const")
        ? List.of(schema.get("const"))
        : schema.has("enum") ? schema.get("enum").valueStream().toList() : null;
  }

  /** Returns text that is equal for equal values, such as 1 and 1.0. */
  private String key(JsonNode value) {
    String key =
        value.isNumber()
            ? value.decimalValue().stripTrailingZeros().toString()
            : value.isTextual() ? '"' + value.textValue() : SchemaJson.sorted(value).toString();
    context.comparison().count(key.length() / 100);
    return key;
  }

  /** Returns the schemas of an array's first items. Draft 2020-12 renamed them. */
  private static JsonNode tuple(JsonNode schema) {
    return schema.path(schema.path("items").isArray() ? "items" : "prefixItems");
  }

  private static JsonNode rest(JsonNode schema) {
    return schema.path(schema.has(restKeyword(schema)) ? restKeyword(schema) : "unevaluatedItems");
  }

  private static String restKeyword(JsonNode schema) {
    return schema.path("items").isArray() ? "additionalItems" : "items";
  }

  private void count(JsonNode container) {
    context.comparison().count(container.size());
  }

  private String child(String name) {
    return path.isEmpty() ? name : path + "." + name;
  }

  private void add(String type, String predicate) {
    addAt(type, path, predicate);
  }

  private void addAt(String type, String at, String predicate) {
    context.comparison().count((at.length() + predicate.length()) / 100);
    if (reasons.size() < SchemaLimits.MAX_REASONS) {
      reasons.add(reason(type, at, predicate));
    }
  }
}
