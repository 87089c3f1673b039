package io.castellan.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.castellan.server.lifecycle.EmbeddedModeFlag;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
   * Sets a logger's level.
   *
   * @param name the name of an existing logger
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
    private static LoggerContext context() {
      return (LoggerContext) LoggerFactory.getILoggerFactory();
    }

    static Map<String, String> levels() {
      Map<String, String> levels = new TreeMap<>();
      for (Logger logger : context().getLoggerList()) {
        levels.put(nameOf(logger), logger.getEffectiveLevel().toString());
      }
      return levels;
    }

    private static String nameOf(Logger logger) {
      return logger.getName().equals(org.slf4j.Logger.ROOT_LOGGER_NAME) ? ROOT : logger.getName();
    }

    static void set(String name, @Nullable String level) {
      Logger logger =
          context().getLogger(name.equals(ROOT) ? org.slf4j.Logger.ROOT_LOGGER_NAME : name);
      logger.setLevel(
          level == null ? null : Level.toLevel(level.equals("FATAL") ? "ERROR" : level));
    }
  }
}
