package io.castellan.server.config;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The config of the web console's metric history.
 *
 * @param directory the directory of the history files; null to keep the history in memory only
 * @param isLogDirectory whether that directory is a Kafka log directory, which only the broker may
 *     create
 * @param maxBytes the maximum total size of the history files
 */
public record ConsoleMetricHistoryConfig(
    boolean enabled,
    long intervalMs,
    long retentionMs,
    @Nullable Path directory,
    boolean isLogDirectory,
    long maxBytes) {

  /** The prefix of the config keys for the web console's metric history. */
  public static final String PREFIX = ConsoleConfig.PREFIX + "history.";

  private static final String DIR = PREFIX + "dir";

  /**
   * Reads the config of the console's metric history.
   *
   * @param logDirs the log directories of the broker in this process, if there is one
   * @throws ConfigException if the history directory is inside a log directory, where it would
   *     break the broker's scan for partitions
   */
  static ConsoleMetricHistoryConfig of(Settings settings, List<Path> logDirs) {
    List<Path> normalizedLogDirs =
        logDirs.stream().map(ConsoleMetricHistoryConfig::normalize).toList();
    String configured = settings.getString(DIR);
    Path directory;
    if (configured == null) {
      directory = logDirs.isEmpty() ? null : normalizedLogDirs.get(0);
    } else {
      directory = configured.isEmpty() ? null : normalize(Path.of(configured));
    }
    boolean isLogDirectory = directory != null && normalizedLogDirs.contains(directory);
    for (Path logDir : normalizedLogDirs) {
      if (directory != null && !isLogDirectory && directory.startsWith(logDir)) {
        throw new ConfigException(
            DIR
                + ": "
                + configured
                + " is inside the log directory "
                + logDir
                + ", where Kafka allows only partition directories. Choose another directory");
      }
    }
    return new ConsoleMetricHistoryConfig(
        settings.getBoolean(PREFIX + "enabled"),
        settings.getLong(PREFIX + "interval.ms"),
        settings.getLong(PREFIX + "retention.ms"),
        directory,
        isLogDirectory,
        settings.getLong(PREFIX + "max.bytes"));
  }

  private static Path normalize(Path path) {
    return path.toAbsolutePath().normalize();
  }
}
