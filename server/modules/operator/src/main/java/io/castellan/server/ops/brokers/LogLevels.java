package io.castellan.server.ops.brokers;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.config.ConfigNameTypoSuggester;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The levels of one broker's loggers (KIP-412). A change lasts until the broker restarts.
 *
 * @param levels the effective level of each logger
 */
public record LogLevels(int broker, Map<String, String> levels) {
  public static final String ROOT = "root";

  /** The levels that brokers accept. */
  public enum Level {
    TRACE,
    DEBUG,
    INFO,
    WARN,
    ERROR,
    FATAL
  }

  /**
   * One logger.
   *
   * @param source the logger from which it seems to inherit its level, or its own name
   */
  public record LoggerLevel(int broker, String logger, String level, String source) {}

  public static LogLevels fetch(KafkaClusterClient kafka, int broker) {
    // Loggers have no request of their own. This one came with the same release.
    kafka.require(ApiKey.OFFSET_DELETE, "2.4", "Reading or changing log levels");
    Map<String, String> levels = new TreeMap<>();
    kafka
        .configs()
        .describe(ConfigTarget.loggers(broker))
        .entries()
        .forEach(entry -> levels.put(entry.name(), String.valueOf(entry.value())));
    if (levels.isEmpty()) {
      throw OperationException.unsupported(
          "Broker "
              + broker
              + " does not manage its log levels. It may run inside another program.");
    }
    return new LogLevels(broker, levels);
  }

  /** Returns a logger that the broker has, or throws. */
  public LoggerLevel get(String logger) {
    String level = levels.get(logger);
    if (level == null) {
      String nearest =
          levels.keySet().stream()
              .filter(name -> name.endsWith("." + logger))
              .findFirst()
              .orElseGet(() -> ConfigNameTypoSuggester.nearest(logger, levels.keySet()));
      throw OperationException.notFound(
          "Broker %d has no logger %s.%s"
              .formatted(broker, logger, nearest == null ? "" : " Did you mean " + nearest + "?"));
    }
    // Brokers report only effective levels, so a level that equals the parent's counts as
    // inherited.
    String source = logger;
    while (!source.equals(ROOT) && level.equals(levels.get(parent(source)))) {
      source = parent(source);
    }
    return new LoggerLevel(broker, logger, level, source);
  }

  /** Returns a logger and those below it, parents first. */
  public List<LoggerLevel> below(String logger) {
    return Stream.concat(
            Stream.of(logger),
            levels.keySet().stream()
                .filter(name ->
                    logger.equals(ROOT) ? !name.equals(ROOT) : name.startsWith(logger + ".")))
        .map(this::get)
        .toList();
  }

  /** Sets the level of some loggers, or with null lets them inherit one. Returns the new levels. */
  public LogLevels change(
      KafkaClusterClient kafka, Collection<String> loggers, @Nullable Level level) {
    kafka
        .configs()
        .alter(
            ConfigTarget.loggers(broker),
            loggers.stream()
                .map(logger -> new ConfigEdit(logger, level == null ? null : level.name()))
                .toList());
    return fetch(kafka, broker);
  }

  private String parent(String logger) {
    for (int dot = logger.lastIndexOf('.'); dot > 0; dot = logger.lastIndexOf('.', dot - 1)) {
      if (levels.containsKey(logger.substring(0, dot))) {
        return logger.substring(0, dot);
      }
    }
    return ROOT;
  }
}
