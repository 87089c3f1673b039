package io.castellan.server.logging.config;

import io.castellan.server.logging.LogMessageEscaper;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.xml.sax.SAXParseException;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/**
 * Thrown for a logging file that cannot be read. The message has its name, any line and the cause.
 */
public final class LogConfigException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  LogConfigException(Path file, int line, @Nullable String cause) {
    super(LogMessageEscaper.escape(file + (line > 0 ? ", line " + line : "") + ": " + cause));
  }

  /** Words what a library has thrown. */
  static LogConfigException of(Path file, Throwable thrown) {
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      if (cause instanceof LogConfigException worded) {
        return worded;
      } else if (cause instanceof SAXParseException xml) {
        return new LogConfigException(file, xml.getLineNumber(), xml.getMessage());
      } else if (cause instanceof MarkedYAMLException yaml) {
        return new LogConfigException(file, yaml.getProblemMark().getLine() + 1, yaml.getProblem());
      } else if (cause instanceof StackOverflowError) {
        return new LogConfigException(file, 0, "its variables or appenders refer to themselves");
      }
    }
    return new LogConfigException(file, 0, thrown.toString());
  }
}
