package io.castellan.server.ops.schemas;

import io.castellan.server.schemas.SchemaType;

/** The names under which the console shows the schema types. */
public final class SchemaLabels {
  private SchemaLabels() {}

  public static String of(SchemaType type) {
    return switch (type) {
      case AVRO -> "Avro";
      case PROTOBUF -> "Protobuf";
      case JSON -> "JSON Schema";
    };
  }
}
