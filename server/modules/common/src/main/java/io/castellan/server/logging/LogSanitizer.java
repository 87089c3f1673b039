package io.castellan.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.LoggerContextListener;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.classic.spi.TurboFilterList;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.helpers.MessageFormatter;

/**
 * Keeps clients from forging log lines or filling the disk with them. It escapes and truncates
 * every argument and exception message, and rate-limits the loggers that clients can trigger at
 * will.
 *
 * <p>This is a filter of the logger context rather than a layout, so it also applies to an
 * operator's own appenders and patterns. A filter cannot modify an event, so an event that needs
 * escaping is denied and an escaped copy is passed to the appenders. Thread-safe.
 */
final class LogSanitizer extends TurboFilter implements LoggerContextListener {
  /**
   * The maximum length of a log argument or exception message for loggers that are rate-limited.
   */
  static final int MAX_CLIENT_CHARS = 1024;

  /**
   * The maximum length of a log argument or exception message for loggers that are not
   * rate-limited. It is generous because these loggers may print long lists of partitions.
   */
  static final int MAX_CHARS = 16 * 1024;

  private static final String SERVER = "io.castellan.server.";

  /**
   * The name prefixes of the server's own loggers, to which this filter applies. The loggers of an
   * application that embeds the server are not filtered.
   */
  private static final List<String> GUARDED =
      List.of(
          "io.castellan.",
          "io.netty.",
          "kafka.authorizer.",
          "kafka.request.",
          "org.apache.zookeeper.audit.");

  /**
   * Name prefixes of the loggers that are rate-limited even though they also match {@link
   * #UNLIMITED}. They can flood the log, because they write a line for each failed partition in a
   * client's request or for each failed request to a broker.
   */
  static final List<String> LIMITED =
      List.of(SERVER + "kafka.zk.store.ZkConsumerOffsetStore", SERVER + "kafka.zk.channel.");

  /**
   * Name prefixes of the loggers that are never rate-limited. They log changes to stored data and
   * to the cluster, where every line matters and one event may produce thousands of lines.
   */
  static final List<String> UNLIMITED =
      List.of(
          "kafka.request.",
          "org.apache.zookeeper.audit.",
          SERVER + "Castellan",
          SERVER + "Node",
          SERVER + "balance.",
          SERVER + "config.",
          SERVER + "derived.",
          SERVER + "lifecycle.",
          SERVER + "service.",
          SERVER + "storage.",
          SERVER + "kafka.broker.HangingTransactionDetector",
          SERVER + "kafka.broker.LogConfigResolver",
          SERVER + "kafka.coordinator.",
          SERVER + "kafka.group.GroupDeletionManager",
          SERVER + "kafka.log.",
          SERVER + "kafka.partition.",
          SERVER + "kafka.store.",
          SERVER + "kafka.txn.core.TxnExpirationManager",
          SERVER + "kafka.zk.",
          SERVER + "zk.session.",
          SERVER + "zk.store.");

  private final @Nullable LogMessageRateLimiter limiter;

  private LogSanitizer(@Nullable LogMessageRateLimiter limiter) {
    this.limiter = limiter;
  }

  /**
   * Installs the filter in a Logback context. The filter stays installed when the logging
   * configuration is reloaded.
   *
   * @param limiter the rate limiter, or null for no rate limit
   */
  static void install(LoggerContext context, @Nullable LogMessageRateLimiter limiter) {
    LogSanitizer filter = new LogSanitizer(limiter);
    filter.setContext(context);
    context.addListener(filter);
    // Logback would name this filter as the caller of an escaped copy.
    context.getFrameworkPackages().add(LogSanitizer.class.getName());
    context.getFrameworkPackages().add(TurboFilterList.class.getName());
    context.getFrameworkPackages().add(LoggerContext.class.getName());
    filter.onReset(context);
  }

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      @Nullable Object @Nullable [] arguments,
      @Nullable Throwable thrown) {
    Level threshold = logger.getEffectiveLevel();
    boolean forced =
        level == Level.INFO && !level.isGreaterOrEqual(threshold) && isStartupLine(format);
    // Let level checks such as isDebugEnabled() pass; they reach the filter without a format string
    // or an exception.
    if ((format == null && thrown == null)
        || !(forced || level.isGreaterOrEqual(threshold))
        || !hasPrefix(logger, GUARDED)) {
      return FilterReply.NEUTRAL;
    }
    String text = String.valueOf(format);
    boolean limited = !hasPrefix(logger, UNLIMITED) || hasPrefix(logger, LIMITED);
    if (limited
        && limiter != null
        && threshold.isGreaterOrEqual(Level.INFO)
        && !limiter.tryAcquire(logger, level, text)) {
      return FilterReply.DENY;
    }
    LoggingEvent escaped =
        escaped(
            logger,
            level,
            text,
            arguments == null ? new Object[0] : arguments,
            thrown,
            limited ? MAX_CLIENT_CHARS : MAX_CHARS);
    if (escaped == null) {
      return forced ? FilterReply.ACCEPT : FilterReply.NEUTRAL;
    }
    escaped.addMarker(marker);
    logger.callAppenders(escaped);
    return FilterReply.DENY;
  }

  /** Scripts wait for these lines, so they are logged at every level. */
  private static boolean isStartupLine(@Nullable String format) {
    return format != null
        && (format.startsWith("broker started id=")
            || format.startsWith("zookeeper serving address=")
            || format.startsWith("Castellan is ready"));
  }

  private static boolean hasPrefix(Logger logger, List<String> prefixes) {
    for (String prefix : prefixes) {
      if (logger.getName().startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns a copy of the log event with its text escaped and truncated, or null if the original is
   * already safe.
   */
  private static @Nullable LoggingEvent escaped(
      Logger logger,
      Level level,
      String format,
      @Nullable Object[] arguments,
      @Nullable Throwable thrown,
      int maxChars) {
    int count = arguments.length;
    if (thrown == null && count > 0 && arguments[count - 1] instanceof Throwable last) {
      thrown = last;
      count--;
    }
    String safeFormat =
        format.length() > MAX_CHARS
            ? LogMessageEscaper.escapeAndShorten(format, MAX_CHARS)
            : LogMessageEscaper.escapeKeepingTabs(format);
    boolean changed = !safeFormat.equals(format);
    Object[] safeArguments = new Object[count];
    for (int i = 0; i < count; i++) {
      String text = MessageFormatter.basicArrayFormat("{}", new Object[] {arguments[i]});
      safeArguments[i] = LogMessageEscaper.escapeAndShorten(text, maxChars);
      changed |= !safeArguments[i].equals(text);
    }
    SanitizedThrowable trace =
        thrown == null ? null : new SanitizedThrowable(new ThrowableProxy(thrown), maxChars);
    if (!changed && (trace == null || !trace.isChanged())) {
      return null;
    }
    return new LoggingEvent(Logger.FQCN, logger, level, safeFormat, null, safeArguments) {
      @Override
      public @Nullable IThrowableProxy getThrowableProxy() {
        return trace;
      }
    };
  }

  @Override
  public boolean isResetResistant() {
    return true;
  }

  /** Reinstalls this filter, because resetting the logback context removes all filters. */
  @Override
  public void onReset(LoggerContext context) {
    start();
    context.addTurboFilter(this);
  }

  @Override
  public void onStart(LoggerContext context) {}

  @Override
  public void onStop(LoggerContext context) {}

  @Override
  public void onLevelChange(Logger logger, Level level) {}
}
