package io.castellan.server.ops.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.http.HttpApi;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.ops.ApiJson;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.schemas.CompatibilityLevel;
import io.castellan.server.schemas.Framing;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.parser.SchemaParser;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Calls Confluent's schema registry API as one user, for one console request or one command. The
 * methods block, and fail with a {@link OperationException} that has the registry's reason.
 */
public final class RegistryClient {
  /** The time after which a console request makes no further call. */
  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The same for calls and parsing together. The first schema of a type also loads a library. */
  private static final long MAX_LOAD_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final ObjectReader JSON =
      JsonMappers.lenient(JsonFactories.limited(limits -> limits.maxTokenCount(500_000)))
          .build()
          .reader();

  private final Transport transport;
  private final SchemaCache cache;
  private final String identity;
  private final boolean timeLimited;
  private long spentNanos;
  private long loadNanos;
  private long receivedChars;

  /** Sends a request, whose body may be empty. */
  public interface Transport {
    HttpApi.Response send(String method, String path, String body);
  }

  /** One version of a subject. */
  public record Version(String subject, int version, int id, SchemaText schema) {}

  /** A subject's version that has a given schema. */
  public record Usage(String subject, int version) {}

  /**
   * Creates a client for one page, whose calls share a time limit.
   *
   * @param identity the address and the credentials that the transport presents; secret
   */
  public RegistryClient(Transport transport, SchemaCache cache, String identity) {
    this(transport, cache, identity, true);
  }

  /** Creates a client for a command, which may run for days, and whose schemas do not expire. */
  RegistryClient(Transport transport) {
    this(transport, new SchemaCache(() -> 0), "", false);
  }

  private RegistryClient(
      Transport transport, SchemaCache cache, String identity, boolean timeLimited) {
    this.timeLimited = timeLimited;
    this.transport = transport;
    this.cache = cache;
    this.identity = identity;
  }

  public List<String> subjects() {
    return call("/subjects", null).valueStream().map(JsonNode::asText).sorted().toList();
  }

  public List<Integer> versions(String subject) {
    return call(path("subjects", subject, "versions"), null)
        .valueStream()
        .map(JsonNode::asInt)
        .sorted()
        .toList();
  }

  /** Returns a version of a subject, or the latest if the number is null. */
  public Version version(String subject, @Nullable Integer number) {
    JsonNode found =
        call(path("subjects", subject, "versions", number == null ? "latest" : number), null);
    return new Version(
        subject, found.path("version").asInt(), found.path("id").asInt(), schemaText(found));
  }

  /** Returns null if the subject has no version. */
  public @Nullable Version findLatest(String subject) {
    try {
      return version(subject, null);
    } catch (OperationException e) {
      if (e.kind() != Kind.NOT_FOUND) {
        throw e;
      }
      subjects(); // A URL with a wrong path gets 404 for everything.
      return null;
    }
  }

  /** Returns the level that applies to a subject, or the global one for null. */
  public String compatibilityLevel(@Nullable String subject) {
    JsonNode config =
        subject == null ? null : find(path("config", subject) + "?defaultToGlobal=true", null);
    return (config == null ? call("/config", null) : config).path("compatibilityLevel").asText();
  }

  public SchemaText text(int id) {
    return schemaText(call(path("schemas", "ids", id), null));
  }

  public List<Usage> usages(int id) {
    return call(path("schemas", "ids", id, "versions"), null)
        .valueStream()
        .map(usage -> new Usage(usage.path("subject").asText(), usage.path("version").asInt()))
        .toList();
  }

  /** Asks whether a schema could be the subject's next version, without registering it. */
  public SchemaVerdict check(String subject, SchemaText schema) {
    String body = body(schema);
    String path = "/compatibility" + path("subjects", subject, "versions");
    JsonNode verdict = find(path + "?verbose=true", body);
    if (verdict == null) { // Karapace and older registries only check against one version.
      verdict = call(path + "/latest?verbose=true", body);
    }
    return new SchemaVerdict(
        verdict.path("is_compatible").asBoolean(),
        SchemaVerdict.reasonsIn(
            verdict.path("messages").valueStream().map(JsonNode::asText).toList()));
  }

  /** Registers a schema, or finds the version that has it already. */
  public Version register(String subject, SchemaText schema, boolean normalize) {
    String query = normalize ? "?normalize=true" : "";
    JsonNode created = call(path("subjects", subject, "versions") + query, body(schema));
    // Older registries respond with only the id.
    JsonNode found =
        created.path("version").asInt() > 0
            ? created
            : call(path("subjects", subject) + query, body(schema));
    return new Version(subject, found.path("version").asInt(), created.path("id").asInt(), schema);
  }

  /** Deletes one version, or all for null, and returns their numbers. */
  public List<Integer> delete(String subject, @Nullable Integer version, boolean permanent) {
    String path =
        version == null
            ? path("subjects", subject)
            : path("subjects", subject, "versions", version);
    if (permanent) {
      try {
        call("DELETE", path, "");
      } catch (OperationException e) {
        // A soft deletion must come first, and may have been made before.
        if (e.kind() != Kind.NOT_FOUND) {
          throw e;
        }
      }
    }
    JsonNode deleted = call("DELETE", permanent ? path + "?permanent=true" : path, "");
    return deleted.isInt()
        ? List.of(deleted.asInt())
        : deleted.valueStream().map(JsonNode::asInt).toList();
  }

  /** Sets the level of a subject, or the global one for null. */
  public void setCompatibilityLevel(@Nullable String subject, CompatibilityLevel level) {
    call(
        "PUT",
        subject == null ? "/config" : path("config", subject),
        ApiJson.write(Map.of("compatibility", level)));
  }

  /** Returns the id of the Kafka cluster that stores the schemas. */
  String clusterId() {
    return call("/v1/metadata/id", null).at("/scope/clusters/kafka-cluster").asText();
  }

  private static String body(SchemaText schema) {
    return ApiJson.write(
        Map.of(
            "schema",
            schema.text(),
            "schemaType",
            schema.type(),
            "references",
            schema.references()));
  }

  /**
   * Encodes JSON behind a schema id, as Confluent's serializers do.
   *
   * @param field what an error calls the JSON, such as {@code key}
   * @param message a Protobuf message, or null for the first
   */
  public byte[] encode(String field, String json, int id, @Nullable String message) {
    return encode(field, json, id, message, null);
  }

  /** The same, but an ambiguous value is reported to {@code onGuess}, unless that is null. */
  public byte[] encode(
      String field,
      String json,
      int id,
      @Nullable String message,
      @Nullable Consumer<String> onGuess) {
    try {
      return Framing.frame(
          id,
          onGuess == null
              ? schema(id).encode(json, message)
              : schema(id).encode(json, message, onGuess));
    } catch (InvalidDataException e) {
      throw OperationException.badRequest(
          "The " + field + " does not match schema " + id + ". " + e.getMessage());
    }
  }

  public ParsedSchema schema(int id) {
    return cached("/schemas/ids/" + id);
  }

  public ParsedSchema schema(UUID guid) {
    return cached("/schemas/guids/" + guid);
  }

  private ParsedSchema cached(String path) {
    var key = new SchemaCache.Key(identity, path);
    ParsedSchema schema = cache.get(key);
    if (schema == null) {
      long charsBefore = receivedChars;
      if (timeLimited && loadNanos > MAX_LOAD_NANOS) {
        throw OperationException.unavailable(
            "The records have too many large schemas for one page.");
      }
      long startNanos = System.nanoTime();
      try {
        schema = parse(schemaText(call(path, null)));
      } finally {
        loadNanos += System.nanoTime() - startNanos;
      }
      cache.put(key, schema, receivedChars - charsBefore);
    }
    return schema;
  }

  /** Parses a schema, and fetches those that it references. */
  public ParsedSchema parse(SchemaText schema) {
    try {
      return SchemaParser.parse(
          schema,
          (subject, version) -> {
            JsonNode found =
                find(path("subjects", subject, "versions", version) + "?deleted=true", null);
            return found == null ? null : schemaText(found);
          });
    } catch (InvalidSchemaException e) {
      throw OperationException.unprocessable(
          sentence("The schema is not valid: " + e.getMessage()));
    }
  }

  /** Returns a schema over several lines, or as the registry has it if it cannot be parsed. */
  public String pretty(SchemaText schema) {
    try {
      return parse(schema).pretty();
    } catch (OperationException e) {
      return schema.text();
    }
  }

  static SchemaText schemaText(JsonNode found) {
    String type = found.path("schemaType").asText("AVRO");
    if (!found.path("schema").isTextual()
        || Stream.of(SchemaType.values()).noneMatch(known -> known.name().equals(type))) {
      throw OperationException.badResponse(
          "The schema registry's response has no Avro, Protobuf or JSON schema.");
    }
    return new SchemaText(
        SchemaType.valueOf(type),
        found.path("schema").asText(),
        found
            .path("references")
            .valueStream()
            .map(r ->
                new SchemaReference(
                    r.path("name").asText(), r.path("subject").asText(), r.path("version").asInt()))
            .toList());
  }

  static String path(Object... segments) {
    // A proxy would resolve these, and so reach another path with the console's credentials.
    if (Stream.of(segments).anyMatch(List.of("", ".", "..")::contains)) {
      throw OperationException.badRequest("A subject named \".\" or \"..\" cannot be addressed.");
    }
    return UrlBuilder.path(segments);
  }

  @Nullable JsonNode find(String path, @Nullable String body) {
    try {
      return call(path, body);
    } catch (OperationException e) {
      if (e.kind() != Kind.NOT_FOUND) {
        throw e;
      }
      return null;
    }
  }

  private JsonNode call(String path, @Nullable String body) {
    return call(body == null ? "GET" : "POST", path, body == null ? "" : body);
  }

  JsonNode call(String method, String path, String body) {
    if (timeLimited && spentNanos > MAX_NANOS) {
      throw OperationException.unavailable("The schema registry took too long for this page.");
    }
    long startNanos = System.nanoTime();
    HttpApi.Response response = transport.send(method, path, body);
    spentNanos += System.nanoTime() - startNanos;
    String text = response.body();
    receivedChars += text.length();
    JsonNode json = JsonMappers.readOrMissing(JSON, text);
    if (response.status() / 100 != 2) {
      throw failure(
          response.status(), json.path("message").asText("HTTP status " + response.status()));
    }
    if (!json.isContainerNode() && !(method.equals("DELETE") && json.isInt())) {
      throw OperationException.badResponse(
          "The schema registry's response is not JSON, or is too large.");
    }
    return json;
  }

  private static OperationException failure(int status, String message) {
    String reason = sentence(SchemaLimits.abbreviate(message));
    return switch (status) {
      // A 401 of the console's own would end the user's session.
      case 401, 403 -> OperationException.forbidden("The schema registry refused this: " + reason);
      case 400, 404, 409, 413, 422 ->
          new OperationException(Kind.ofRefusal(status), "The schema registry says: " + reason);
      default -> OperationException.unavailable("The schema registry failed: " + reason);
    };
  }

  private static String sentence(String text) {
    return text.endsWith(".") ? text : text + ".";
  }
}
