package io.castellan.server.logging;

import io.castellan.server.lifecycle.EmbeddedModeFlag;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes logger levels at runtime. Changes last until the next restart. No loggers are
 * managed if the logging back end is not Logback, or in embedded mode ({@link EmbeddedModeFlag}).
 * Thread-safe.
 */
public final class LoggerLevelManager {
  /** The name of the root logger. */
  public static final String ROOT = "root";

  /** The valid log levels. {@code FATAL} is an alias for {@code ERROR}. */
  public static final List<String> LEVELS =
      List.of("DEBUG", "ERROR", "FATAL", "INFO", "TRACE", "WARN");

  private LoggerLevelManager() {}

  /** Returns the effective level of every existing logger. */
  public static Map<String, String> all() {
    return managesLoggers() ? Logback.levels() : Map.of();
  }

  /**
   * Sets a logger's level. One of {@link ApacheLoggers} applies to the loggers that it stands for.
   *
   * @param name the name of a logger
   * @param level one of {@link #LEVELS}, or null to inherit the level again
   */
  public static void set(String name, @Nullable String level) {
    if (managesLoggers()) {
      Logback.set(name, level);
    }
  }

  private static boolean managesLoggers() {
    return !EmbeddedModeFlag.isEnabled()
        && LoggerFactory.getILoggerFactory().getClass().getName().startsWith("ch.qos.logback.");
  }

  /**
   * Holds all code that uses Logback. It is a separate class, so that Logback is loaded only if it
   * is the logging back end.
   */
  private static final class Logback {
    static Map<String, String> levels() {
      return Logging.levels().all();
    }

    static void set(String name, @Nullable String level) {
      Logging.levels().set(name, level == null ? null : LoggerLevels.parse(level));
    }
  }
}
