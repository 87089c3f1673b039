package io.castellan.server.schemas;

/**
 * One reason why a reader's schema cannot read what a writer's schema wrote.
 *
 * @param type Confluent's name for the rule, such as {@code READER_FIELD_MISSING_DEFAULT_VALUE}
 * @param path the place in the schema
 * @param description a sentence for the schema's author, which stands without the other two
 */
public record Incompatibility(String type, String path, String description) {
  public Incompatibility {
    path = SchemaLimits.abbreviate(path);
    description = SchemaLimits.abbreviate(description);
  }

  /** Returns this as an item of {@code messages} in the registry's API. */
  public String message() {
    return "{errorType:'"
        + type
        + "', description:'"
        + description
        + "', additionalInfo:'"
        + path
        + "'}";
  }
}
