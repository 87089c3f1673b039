package io.castellan.kafka.protocol.schema;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.ApacheMessageSchemaLoader.VersionRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Compares every field of every message version with Apache Kafka's JSON schemas. */
class KafkaApiSchemaConformanceTest {

  /**
   * The message fields that the latest Apache Kafka release renamed, as a map from old name to new
   * name.
   */
  private static final Map<String, String> RENAMED =
      Map.of(
          "TxnOffsetCommitRequest.generationId",
          "generationIdOrMemberEpoch",
          "VoteRequest.candidateEpoch",
          "replicaEpoch",
          "VoteRequest.candidateId",
          "replicaId",
          "VoteRequest.candidateDirectoryId",
          "replicaDirectoryId");

  @Test
  void allFieldsMatchLatestApacheKafkaSchemas() {
    int compared = compare(ApacheMessageSchemaLoader.LATEST);

    assertTrue(compared > 300, compared + " schemas");
  }

  @Test
  void allFieldsMatchKafka39Schemas() {
    int compared = compare(ApacheMessageSchemaLoader.KAFKA_39);

    assertTrue(compared > 300, compared + " schemas");
  }

  @Test
  void everySupportedVersionExistsInAnApacheKafkaRelease() {
    for (ApiKey key : ApiKey.values()) {
      for (String kind : List.of("Request", "Response")) {
        for (short version = key.minVersion(); version <= key.maxVersion(); version++) {
          String message = key.displayName() + kind;
          assertTrue(
              definesVersion(ApacheMessageSchemaLoader.LATEST, message, version)
                  || definesVersion(ApacheMessageSchemaLoader.KAFKA_39, message, version),
              message + " v" + version);
        }
      }
    }
  }

  private static boolean definesVersion(
      ApacheMessageSchemaLoader apache, String message, int version) {
    Map<String, Object> schema = apache.schema(message);
    return schema != null && VersionRange.of(schema.get("validVersions")).has(version);
  }

  private static int compare(ApacheMessageSchemaLoader apache) {
    int compared = 0;
    for (ApiKey key : ApiKey.values()) {
      Map<String, Object> request = apache.schema(key.displayName() + "Request");
      if (request != null && "true".equals(request.get("latestVersionUnstable"))) {
        // Skip unstable versions: Kafka 3.9 has a preview of version 0 of the share APIs, which
        // changed before release.
        if (apache == ApacheMessageSchemaLoader.KAFKA_39) {
          continue;
        }
      }
      for (String kind : List.of("Request", "Response")) {
        compared += compare(apache, key, kind);
      }
    }
    return compared;
  }

  private static int compare(ApacheMessageSchemaLoader apache, ApiKey key, String kind) {
    String message = key.displayName() + kind;
    Map<String, Object> schema = apache.schema(message);
    if (schema == null) {
      return 0;
    }
    assertEquals(String.valueOf(key.id()), schema.get("apiKey"), message);
    // Check the "ignorable" flags against the latest Apache Kafka release, unless only Kafka 3.9
    // has this message. The two releases disagree about that flag on some topic name fields that
    // topic ids have replaced.
    boolean compareIgnorable =
        apache == ApacheMessageSchemaLoader.LATEST
            || ApacheMessageSchemaLoader.LATEST.schema(message) == null;
    return compare(
        message,
        schema,
        ApacheMessageSchemaLoader.castellanType(key, kind),
        key::serves,
        compareIgnorable);
  }

  /**
   * Compares a message's fields in each version that both Castellan and the Apache Kafka schema
   * define, and returns the number of versions compared.
   */
  static int compare(
      String message,
      Map<String, Object> schema,
      Class<? extends Record> type,
      IntPredicate isSupported,
      boolean compareIgnorable) {
    VersionRange flexible = VersionRange.of(schema.get("flexibleVersions"));
    Map<String, List<Map<String, Object>>> common = new HashMap<>();
    for (Map<String, Object> struct : objects(schema.get("commonStructs"))) {
      common.put(String.valueOf(struct.get("name")), objects(struct.get("fields")));
    }
    VersionRange valid = VersionRange.of(schema.get("validVersions"));
    int compared = 0;
    for (int version = valid.first(); version <= valid.last(); version++) {
      if (!isSupported.test(version)) {
        continue;
      }
      MessageSchema castellan = MessageSchema.of(type, version);
      assertEquals(flexible.has(version), castellan.flexible(), message + " v" + version);
      List<String> expected = new ArrayList<>();
      describeApacheFields(message, "", objects(schema.get("fields")), common, version, expected);
      List<String> actual = new ArrayList<>();
      describe("", castellan, actual);
      assertEquals(
          text(expected, compareIgnorable),
          text(actual, compareIgnorable),
          message + " v" + version);
      compared++;
    }
    return compared;
  }

  private static String text(List<String> lines, boolean compareIgnorable) {
    String text = String.join("\n", lines);
    return compareIgnorable ? text : text.replace(" ignorable", "");
  }

  /**
   * Appends one line to {@code lines} for each field that Apache Kafka's schema defines in the
   * given version. The line describes the field.
   */
  private static void describeApacheFields(
      String message,
      String path,
      List<Map<String, Object>> fields,
      Map<String, List<Map<String, Object>>> common,
      int version,
      List<String> lines) {
    for (Map<String, Object> field : fields) {
      String apacheName = String.valueOf(field.get("name"));
      String name = Character.toLowerCase(apacheName.charAt(0)) + apacheName.substring(1);
      name = RENAMED.getOrDefault(message + "." + name, name);
      if (!VersionRange.of(field.getOrDefault("versions", field.get("taggedVersions")))
          .has(version)) {
        continue;
      }
      String type = String.valueOf(field.get("type"));
      String base = type.replace("[]", "");
      boolean struct = Character.isUpperCase(base.charAt(0));
      boolean tagged = VersionRange.of(field.get("taggedVersions")).has(version);
      boolean nullable = VersionRange.of(field.get("nullableVersions")).has(version);
      lines.add(
          path
              + name
              + " "
              + (struct ? type.replace(base, "struct") : type)
              + (nullable ? " nullable" : "")
              + (tagged ? " tag " + field.get("tag") : "")
              + ("true".equals(field.get("ignorable")) ? " ignorable" : "")
              + (struct && !type.startsWith("[]") && !"null".equals(field.get("default"))
                  ? ""
                  : " default " + defaultText(type, (String) field.get("default"))));
      if (struct) {
        List<Map<String, Object>> nested = objects(field.get("fields"));
        describeApacheFields(
            message,
            path + name + ".",
            nested.isEmpty() ? Objects.requireNonNull(common.get(base)) : nested,
            common,
            version,
            lines);
      }
    }
  }

  private static String defaultText(String type, @Nullable String text) {
    if ("null".equals(text)) {
      return "null";
    }
    if (type.startsWith("[]")) {
      return "[]";
    }
    return switch (type) {
      case "bool" -> text == null ? "false" : text;
      case "int8", "int16", "uint16", "int32", "int64" ->
          String.valueOf(text == null ? 0 : Long.decode(text));
      case "float64" -> text == null ? "0.0" : String.valueOf(Double.valueOf(text));
      case "uuid" -> Uuid.ZERO.toString();
      case "string" -> "'" + (text == null ? "" : text) + "'";
      case "bytes" -> Bytes.EMPTY.toString();
      default -> "null";
    };
  }

  private static void describe(String path, MessageSchema schema, List<String> lines) {
    for (FieldSchema field : schema.fields()) {
      if (!field.present()) {
        continue;
      }
      FieldType type = field.type();
      boolean array = type instanceof FieldType.ArrayOf;
      FieldType element = type instanceof FieldType.ArrayOf list ? list.element() : type;
      Object defaultValue = field.defaultValue();
      boolean struct = element instanceof FieldType.Struct;
      lines.add(
          path
              + field.name()
              + " "
              + (array ? "[]" : "")
              + (element instanceof FieldType.Scalar scalar ? name(scalar) : "struct")
              + (field.nullable() ? " nullable" : "")
              + (field.isTagged() ? " tag " + field.tag() : "")
              + (field.ignorable() ? " ignorable" : "")
              + (struct && !array && defaultValue != null
                  ? ""
                  : " default "
                      + (defaultValue instanceof String
                          ? "'" + defaultValue + "'"
                          : defaultValue)));
      if (element instanceof FieldType.Struct nested) {
        describe(path + field.name() + ".", nested.schema(), lines);
      }
    }
  }

  private static String name(FieldType.Scalar scalar) {
    return switch (scalar) {
      case BOOLEAN -> "bool";
      case INT8 -> "int8";
      case INT16 -> "int16";
      case UINT16 -> "uint16";
      case INT32 -> "int32";
      case INT64 -> "int64";
      case FLOAT64 -> "float64";
      case UUID -> "uuid";
      case STRING -> "string";
      case BYTES -> "bytes";
      case RECORDS -> "records";
    };
  }

  // The cast is safe, because this value is always an array of objects in Apache Kafka's JSON
  // message schemas.
  @SuppressWarnings("unchecked")
  private static List<Map<String, Object>> objects(@Nullable Object array) {
    return array == null ? List.of() : (List<Map<String, Object>>) array;
  }
}
