package io.castellan.server.schemas.parser;

import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.avro.AvroSchema;
import io.castellan.server.schemas.json.JsonSchema;
import io.castellan.server.schemas.protobuf.ProtobufSchema;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Parses a schema of any type. */
public final class SchemaParser {
  /** Finds the schemas that others reference. What it throws reaches the caller of the parser. */
  public interface Resolver {
    /** Returns null if the subject has no such version. */
    @Nullable SchemaText find(String subject, int version);
  }

  private final Resolver resolver;
  private final Set<SchemaReference> inProgress = new HashSet<>();

  /** The text of each reference by its name, after those that it needs itself. */
  private final Map<String, String> resolved = new LinkedHashMap<>();

  private int totalChars;

  private SchemaParser(Resolver resolver) {
    this.resolver = resolver;
  }

  /**
   * Parses a schema and all that it references.
   *
   * @throws InvalidSchemaException if one of them is invalid or missing, or exceeds a limit
   */
  public static ParsedSchema parse(SchemaText schema, Resolver resolver) {
    SchemaParser parser = new SchemaParser(resolver);
    parser.resolveReferences(schema);
    ParsedSchema parsed = parser.parseResolved(schema);
    // The canonical text is what gets stored, so it must parse again.
    checkSize(parsed.canonical());
    return parsed;
  }

  private ParsedSchema parseResolved(SchemaText schema) {
    try {
      return switch (schema.type()) {
        case AVRO -> AvroSchema.parse(schema.text(), resolved.values());
        case PROTOBUF -> ProtobufSchema.parse(schema.text(), resolved);
        case JSON -> JsonSchema.parse(schema.text(), resolved);
      };
    } catch (StackOverflowError e) {
      // The libraries follow a chain of named types by recursion, however flat its text is.
      throw new InvalidSchemaException("The schema's types are nested too deeply");
    }
  }

  private void resolveReferences(SchemaText schema) {
    checkSize(schema.text());
    totalChars += schema.text().length();
    require(
        totalChars <= SchemaLimits.MAX_TOTAL_CHARS,
        "The schema and its references have more than %d characters",
        SchemaLimits.MAX_TOTAL_CHARS);
    require(
        inProgress.size() <= SchemaLimits.MAX_DEPTH,
        "References are nested more than %d deep",
        SchemaLimits.MAX_DEPTH);
    for (SchemaReference reference : schema.references()) {
      // As in Confluent's registry, the first reference with a name wins.
      if (resolved.containsKey(reference.name())) {
        continue;
      }
      String target =
          "version " + reference.version() + " of subject \"" + reference.subject() + "\"";
      if (!inProgress.add(reference)) {
        throw new InvalidSchemaException("The references form a cycle through " + target);
      }
      require(
          resolved.size() + inProgress.size() <= SchemaLimits.MAX_REFERENCES,
          "The schema references more than %d schemas",
          SchemaLimits.MAX_REFERENCES);
      SchemaText found = resolver.find(reference.subject(), reference.version());
      if (found == null || found.type() != schema.type()) {
        throw new InvalidSchemaException(
            "The reference \""
                + reference.name()
                + "\" names "
                + target
                + ", which "
                + (found == null
                    ? "does not exist"
                    : "is " + found.type() + " and not " + schema.type()));
      }
      resolveReferences(found);
      inProgress.remove(reference);
      resolved.put(reference.name(), found.text());
    }
  }

  private static void checkSize(String text) {
    require(
        text.length() <= SchemaLimits.MAX_SCHEMA_CHARS,
        "The schema has more than %d characters",
        SchemaLimits.MAX_SCHEMA_CHARS);
  }

  private static void require(boolean withinLimit, String message, int limit) {
    if (!withinLimit) {
      throw new InvalidSchemaException(message.formatted(limit));
    }
  }
}
