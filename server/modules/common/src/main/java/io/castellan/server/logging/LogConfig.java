package io.castellan.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Levels and outputs that a program passes to {@link Logging#use}. The servers do not use it.
 *
 * @param loggers the configured loggers by name, with {@link LoggerLevelManager#ROOT}
 * @param reloadMs how often to look for changes to the file, or 0 for never
 * @param warnings what the file asks for and does not get
 */
public record LogConfig(
    Path file, Map<String, Route> loggers, long reloadMs, List<String> warnings) {

  /**
   * One logger's settings.
   *
   * @param level null to inherit it
   * @param additive whether its lines also go to the outputs of its ancestors
   */
  public record Route(@Nullable Level level, List<Output> outputs, boolean additive) {}

  /** An appender, which takes the lines of these levels. */
  public record Output(Set<Level> levels, LineFormat format, Target target) {}

  /** Turns an event into text. Called by one thread at a time. */
  public interface LineFormat {
    /** Castellan's own format. */
    static LineFormat standard() {
      LogLineLayout layout = new LogLineLayout();
      return (event, logger) -> layout.doLayout(event);
    }

    /** Formats the event as one of the logger with that name. */
    String format(ILoggingEvent event, String logger);
  }

  /** Where an output writes. */
  public sealed interface Target {}

  /** The process's standard output or error. */
  public enum StandardStream implements Target {
    OUT,
    ERR
  }

  /**
   * A log file.
   *
   * @param path null to write under the name of the next archive
   */
  public record FileTarget(@Nullable Path path, boolean append, @Nullable Rollover rollover)
      implements Target {}

  /**
   * When a file becomes an archive, and under which name.
   *
   * @param byTime whether it does when the date in the archive's name changes
   * @param maxBytes the size at which it does
   * @param onStart whether it does when the server starts
   * @param newestFirst whether the newest archive has the lowest index, or else the highest
   * @param retention null to keep all that the indexes allow
   */
  public record Rollover(
      ArchivePattern pattern,
      boolean byTime,
      long maxBytes,
      boolean onStart,
      int minIndex,
      int maxIndex,
      boolean newestFirst,
      @Nullable ArchiveRetention retention) {}
}
