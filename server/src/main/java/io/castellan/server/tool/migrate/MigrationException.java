package io.castellan.server.tool.migrate;

import org.jspecify.annotations.Nullable;

/** The cluster cannot be converted as it is. The message gives the cause and the remedy. */
final class MigrationException extends RuntimeException {
  private static final long serialVersionUID = 1;

  @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
  MigrationException(String format, @Nullable Object... arguments) {
    super(String.format(format, arguments));
  }
}
