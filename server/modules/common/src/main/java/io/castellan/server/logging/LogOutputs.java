package io.castellan.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The loggers and open appenders that a library has made of a logging file.
 *
 * @param loggers the configured loggers by name, with {@link LoggerLevelManager#ROOT}
 * @param filter the filters of the whole file
 * @param closer writes what is queued and closes the appenders. It may block forever.
 */
public record LogOutputs(
    Map<String, Entry> loggers, Predicate<LoggingEvent> filter, Runnable closer) {

  /**
   * One logger's settings.
   *
   * @param level the library's name for its level, or null to inherit one
   * @param appenders its working appenders. Of those with equal keys, only one gets an event.
   * @param additive whether its events also go to the appenders of its ancestors
   */
  public record Entry(
      @Nullable String level, Map<Object, Consumer<ILoggingEvent>> appenders, boolean additive) {}
}
