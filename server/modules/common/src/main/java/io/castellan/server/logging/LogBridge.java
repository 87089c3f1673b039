package io.castellan.server.logging;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The only appender of the servers' loggers while a logging file applies. It passes an escaped copy
 * of each event to the file's appenders for the logger's ancestors, which include {@link
 * ApacheLoggers}. It takes no lock, so a thread waits only where the file says so.
 */
final class LogBridge extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private record Destination(String printedName, List<Consumer<ILoggingEvent>> appenders) {}

  private record Routes(
      LogOutputs outputs,
      @Nullable Appender<ILoggingEvent> fallback,
      ApacheLoggers apache,
      Map<String, Destination> cache) {
    Destination resolve(String logger) {
      Map<Object, Consumer<ILoggingEvent>> appenders = new LinkedHashMap<>();
      List<String> ancestry = new ArrayList<>(apache.ancestry(logger));
      ancestry.add(LoggerLevelManager.ROOT);
      for (String name : ancestry) {
        LogOutputs.Entry entry = outputs.loggers().get(name);
        if (entry != null) {
          appenders.putAll(entry.appenders());
          if (!entry.additive()) {
            break;
          }
        }
      }
      if (appenders.isEmpty() && fallback != null) {
        appenders.put(fallback, fallback::doAppend);
      }
      return new Destination(apache.printedName(logger), List.copyOf(appenders.values()));
    }
  }

  private final Logger root;
  private volatile Routes routes;
  private volatile Map<String, String> mdc = Map.of();

  /** Creates a bridge that drops all events until it has outputs. */
  LogBridge(LoggerContext context, ApacheLoggers apache) {
    root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    routes =
        new Routes(
            new LogOutputs(Map.of(), event -> false, () -> {}),
            null,
            apache,
            new ConcurrentHashMap<>());
    setContext(context);
    start();
  }

  LogOutputs outputs() {
    return routes.outputs();
  }

  /** Switches to these outputs. The fallback gets the events for which they have no appender. */
  synchronized void route(LogOutputs outputs, @Nullable Appender<ILoggingEvent> fallback) {
    routes = new Routes(outputs, fallback, routes.apache(), new ConcurrentHashMap<>());
  }

  /** Changes what Apache's names stand for, and what {@code %X} prints. */
  synchronized void identify(ApacheLoggers apache, Map<String, String> mdc) {
    this.mdc = mdc;
    routes = new Routes(routes.outputs(), routes.fallback(), apache, new ConcurrentHashMap<>());
  }

  @Override
  protected void append(ILoggingEvent original) {
    Routes current = routes;
    Destination destination =
        current.cache().computeIfAbsent(original.getLoggerName(), current::resolve);
    LoggingEvent event = escape(original);
    event.setLoggerName(destination.printedName());
    try {
      if (current.outputs().filter().test(event)) {
        destination.appenders().forEach(appender -> appender.accept(event));
      }
    } catch (StackOverflowError | LinkageError e) {
      // A regular expression in the file may overflow on a client's text, and an appender may lack
      // a jar. Neither may stop a lane.
      LogNotices.print("a log line is lost (" + e + ")");
    }
  }

  /** {@link LogSanitizer} leaves thread names and the loggers of libraries alone. */
  private LoggingEvent escape(ILoggingEvent original) {
    IThrowableProxy thrown = original.getThrowableProxy();
    IThrowableProxy trace =
        thrown == null || thrown instanceof SanitizedThrowable
            ? thrown
            : new SanitizedThrowable(thrown, LogSanitizer.MAX_CHARS);
    String message =
        LogMessageEscaper.escapeKeepingTabs(String.valueOf(original.getFormattedMessage()));
    LoggingEvent event =
        new LoggingEvent(Logger.FQCN, root, original.getLevel(), message, null, null) {
          @Override
          public @Nullable IThrowableProxy getThrowableProxy() {
            return trace;
          }
        };
    event.setInstant(original.getInstant());
    event.setThreadName(LogMessageEscaper.escape(original.getThreadName()));
    event.setMDCPropertyMap(mdc);
    return event;
  }
}
