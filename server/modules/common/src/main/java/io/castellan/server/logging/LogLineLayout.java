package io.castellan.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * Formats a log line as {@code 2026-01-31 23:59:59,123 INFO [thread] Logger - message}, followed by
 * any stack trace.
 */
final class LogLineLayout extends LayoutBase<ILoggingEvent> {
  private static final int TYPICAL_LENGTH = 160;
  private final DateTimeFormatter timestamp =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss,SSS", Locale.ROOT)
          .withZone(ZoneId.systemDefault());

  @Override
  public String doLayout(ILoggingEvent event) {
    StringBuilder line = new StringBuilder(TYPICAL_LENGTH);
    timestamp.formatTo(Instant.ofEpochMilli(event.getTimeStamp()), line);
    String level = event.getLevel().toString();
    line.append(' ')
        .append(level)
        .append(level.length() < 5 ? "  [" : " [")
        .append(event.getThreadName())
        .append("] ");
    String logger = event.getLoggerName();
    // Strip the package from loggers named after a class. Other logger names, such as
    // kafka.authorizer.logger, are meaningful only in full.
    int last = logger.lastIndexOf('.') + 1;
    boolean isClass = last < logger.length() && Character.isUpperCase(logger.charAt(last));
    line.append(logger, isClass ? last : 0, logger.length());
    line.append(" - ").append(event.getFormattedMessage()).append(System.lineSeparator());
    IThrowableProxy thrown = event.getThrowableProxy();
    if (thrown != null) {
      line.append(ThrowableProxyUtil.asString(thrown));
    }
    return line.toString();
  }
}
