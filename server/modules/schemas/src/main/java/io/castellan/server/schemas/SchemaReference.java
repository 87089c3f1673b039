package io.castellan.server.schemas;

import java.util.Comparator;

/**
 * A schema's use of another registered schema.
 *
 * @param name an Avro full name, a Protobuf import path or the value of a {@code $ref}
 */
public record SchemaReference(String name, String subject, int version) {
  /** The order of a normalized schema's references. */
  public static final Comparator<SchemaReference> ORDER =
      Comparator.comparing(SchemaReference::name)
          .thenComparing(SchemaReference::subject)
          .thenComparingInt(SchemaReference::version);
}
