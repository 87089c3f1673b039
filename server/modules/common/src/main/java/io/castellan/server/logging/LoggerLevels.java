package io.castellan.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The levels that an operator has set. Logback inherits a level only along a logger's own name, so
 * this class copies the levels of {@link ApacheLoggers} to the loggers that they stand for.
 * Thread-safe.
 */
final class LoggerLevels {
  private final LoggerContext context;
  private final Map<String, Level> configured = new HashMap<>();
  private ApacheLoggers apache;

  LoggerLevels(LoggerContext context, ApacheLoggers apache) {
    this.context = context;
    this.apache = apache;
  }

  /** Returns the level for a name of Logback's or Log4j's. */
  static Level parse(String name) {
    return switch (name) {
      case "FATAL" -> Level.ERROR;
      case "ALL" -> Level.TRACE;
      default -> Level.toLevel(name);
    };
  }

  /** Returns the levels that a logging file sets. */
  static Map<String, Level> of(LogOutputs outputs) {
    Map<String, Level> levels = new HashMap<>(Map.of(LoggerLevelManager.ROOT, Level.INFO));
    outputs
        .loggers()
        .forEach((name, logger) -> {
          if (logger.level() != null) {
            levels.put(name, parse(logger.level()));
          }
        });
    return levels;
  }

  /** Returns the effective level of every logger. */
  synchronized Map<String, String> all() {
    apache.apacheNames().forEach(context::getLogger);
    Map<String, String> levels = new TreeMap<>();
    for (Logger logger : context.getLoggerList()) {
      String name = logger.getName();
      levels.put(
          name.equals(Logger.ROOT_LOGGER_NAME) ? LoggerLevelManager.ROOT : name,
          logger.getEffectiveLevel().toString());
    }
    return levels;
  }

  /** Sets a logger's level, or with null lets it inherit one. */
  synchronized void set(String name, @Nullable Level level) {
    if (level == null) {
      configured.remove(name);
    } else {
      configured.put(name, level);
    }
    apply(Set.of(name));
  }

  /** Replaces all levels. */
  synchronized void replace(Map<String, Level> levels) {
    Set<String> before = Set.copyOf(configured.keySet());
    configured.clear();
    configured.putAll(levels);
    apply(before);
  }

  /** Takes over the levels that Logback's own reader has set. */
  synchronized void adopt() {
    for (Logger logger : context.getLoggerList()) {
      if (logger.getLevel() != null && !logger.getName().equals(Logger.ROOT_LOGGER_NAME)) {
        configured.put(logger.getName(), logger.getLevel());
      }
    }
    apply(Set.of());
  }

  /** Changes what Apache's names stand for. */
  synchronized void rename(ApacheLoggers apache) {
    this.apache = apache;
    apply(Set.of());
  }

  private void apply(Set<String> changed) {
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(configured.getOrDefault(LoggerLevelManager.ROOT, root.getLevel()));
    Set<String> parentsFirst = new TreeSet<>(changed);
    parentsFirst.addAll(configured.keySet());
    parentsFirst.addAll(apache.ownNames());
    parentsFirst.removeIf(LoggerLevelManager.ROOT::equalsIgnoreCase);
    for (String name : parentsFirst) {
      Level level =
          apache.ancestry(name).stream()
              .map(configured::get)
              .filter(Objects::nonNull)
              .findFirst()
              .orElse(root.getLevel());
      List<String> lineage = ApacheLoggers.lineage(name);
      Logger parent = lineage.size() > 1 ? context.getLogger(lineage.get(1)) : root;
      boolean inherits = !configured.containsKey(name) && level.equals(parent.getEffectiveLevel());
      context.getLogger(name).setLevel(inherits ? null : level);
    }
  }
}
