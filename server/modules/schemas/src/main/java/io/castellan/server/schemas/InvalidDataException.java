package io.castellan.server.schemas;

/**
 * A record's bytes, or the JSON to encode as a record, do not match the schema or exceed a limit.
 */
public final class InvalidDataException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public InvalidDataException(String message) {
    // A search may meet one for every record of a topic, and none of them is a fault of the code.
    super(SchemaLimits.abbreviate(message), null, false, false);
  }
}
