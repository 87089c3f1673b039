package io.castellan.server.logging;

import ch.qos.logback.core.AsyncAppenderBase;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.ContextBase;
import ch.qos.logback.core.encoder.EchoEncoder;
import ch.qos.logback.core.joran.spi.ConsoleTarget;

/**
 * Prints faults of logging itself on standard error, where the scripts look for them. The caller
 * never waits, because the fault may be that nobody reads the console.
 */
public final class LogNotices {
  private static final AsyncAppenderBase<String> queue = new AsyncAppenderBase<>();

  private LogNotices() {}

  public static synchronized void print(String message) {
    if (queue.getContext() == null) {
      Context context = new ContextBase();
      ConsoleAppender<String> console = new ConsoleAppender<>();
      console.setContext(context);
      console.setTarget(ConsoleTarget.SystemErr.getName());
      console.setEncoder(new EchoEncoder<>());
      console.start();
      queue.setContext(context);
      queue.setNeverBlock(true);
      queue.addAppender(console);
      queue.start();
    }
    queue.doAppend(
        "castellan: " + LogMessageEscaper.escapeAndShorten(message, LogSanitizer.MAX_CHARS));
  }

  /** Waits up to a second for what is queued. */
  static void close() {
    queue.stop();
  }
}
