package io.castellan.server.schemas;

/**
 * A schema cannot be parsed, lacks a reference or exceeds a limit. The message is for its author.
 */
public final class InvalidSchemaException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public InvalidSchemaException(String message) {
    super(SchemaLimits.abbreviate(message));
  }
}
