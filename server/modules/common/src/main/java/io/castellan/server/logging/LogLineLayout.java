package io.castellan.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;

/**
 * Formats a log line as {@code 2026-01-31 23:59:59,123 INFO [thread] Logger - message}, followed by
 * any stack trace.
 *
 * <p>It is hand-written because logback's pattern parser and DateTimeFormatter would slow down
 * startup.
 */
final class LogLineLayout extends LayoutBase<ILoggingEvent> {
  private static final int TYPICAL_LENGTH = 160;
  private final ZoneId zone = ZoneId.systemDefault();

  @Override
  public String doLayout(ILoggingEvent event) {
    StringBuilder line = new StringBuilder(TYPICAL_LENGTH);
    appendTimestamp(line, event.getTimeStamp());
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

  private void appendTimestamp(StringBuilder line, long millis) {
    LocalDateTime time = LocalDateTime.ofInstant(Instant.ofEpochMilli(millis), zone);
    line.append(time.getYear()).append('-');
    appendPadded(line, time.getMonthValue(), 2).append('-');
    appendPadded(line, time.getDayOfMonth(), 2).append(' ');
    appendPadded(line, time.getHour(), 2).append(':');
    appendPadded(line, time.getMinute(), 2).append(':');
    appendPadded(line, time.getSecond(), 2).append(',');
    appendPadded(line, (int) (millis % 1000), 3);
  }

  private static StringBuilder appendPadded(StringBuilder line, int number, int digits) {
    String text = Integer.toString(number);
    for (int i = text.length(); i < digits; i++) {
      line.append('0');
    }
    return line.append(text);
  }
}
