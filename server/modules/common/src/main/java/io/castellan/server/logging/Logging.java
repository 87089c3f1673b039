package io.castellan.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.util.FileSize;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Configures logback to log INFO and above to a file, the console or both, or as an operator's
 * logging file says.
 *
 * <p>Without one, it reads these system properties. {@code castellan.log.file} is the log file,
 * which rolls at 100 MiB with ten backups; the console is used if it is unset or not writable.
 * {@code castellan.log.console=true} logs to the console as well. {@code castellan.log.level} is
 * the root level. {@code castellan.log.burst} is the number of lines that one log statement may
 * write before it is rate-limited (0 for no limit). Escaping and rate limiting apply with any
 * configuration.
 */
public final class Logging extends ContextAwareBase implements Configurator {
  /** Names a file for Logback's own reader. */
  public static final String LOGBACK_PROPERTY = "logback.configurationFile";

  /**
   * At DEBUG the S3 client logs session tokens, and every byte that it sends. Netty warns on a
   * machine without a network card, but needs the address only for channel ids.
   */
  static final Map<String, Level> LIBRARY_LEVELS =
      Map.of(
          "org.apache.hc", Level.WARN,
          "software.amazon.awssdk", Level.WARN,
          "io.netty.util.internal.MacAddressUtil", Level.ERROR);

  private static final long ROLL_BYTES = 100L << 20;
  private static final int MAX_BACKUP_FILES = 10;
  private static final int DEFAULT_BURST = 100;
  private static final int SUPPRESSED_REPORT_SECONDS = 5;

  private static volatile boolean hasConfig;
  private static volatile boolean isLeftToLogback;

  // Guarded by the class. A process whose logging nobody changes creates neither.
  private static @Nullable LoggerLevels levels;
  private static @Nullable LogBridge bridge;
  private static boolean hasKafka = true;

  /**
   * Creates the logging configurator. Logback calls this constructor through {@code ServiceLoader}.
   */
  public Logging() {}

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    LogSanitizer.install(context, rateLimiter(context));
    for (Map.Entry<String, Level> library : LIBRARY_LEVELS.entrySet()) {
      context.getLogger(library.getKey()).setLevel(library.getValue());
    }
    if (hasConfig) {
      return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }
    // The scripts set the version. Their tools must not write to a server's log files.
    if (System.getProperty(LOGBACK_PROPERTY) != null
        && (isLeftToLogback || System.getProperty("castellan.version") == null)) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    String zooKeeperLevel = System.getProperty("zookeeper.root.logger", "").split(",", -1)[0];
    root.setLevel(
        Level.toLevel(System.getProperty("castellan.log.level", zooKeeperLevel), Level.INFO));
    String path = System.getProperty("castellan.log.file");
    boolean toFile = false;
    if (path != null) {
      OutputStreamAppender<ILoggingEvent> file =
          startAppender(context, "file", rollingAppender(context, path));
      root.addAppender(file);
      // The file appender does not start if the log file is not writable; the console is then used
      // instead.
      toFile = file.isStarted();
    }
    if (!toFile || Boolean.getBoolean("castellan.log.console")) {
      root.addAppender(console(context));
    }
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  /** Has Logback's own reader apply a file. Call it before any logger is created. */
  public static void leaveToLogback(Path file) {
    System.setProperty(LOGBACK_PROPERTY, file.toString());
    isLeftToLogback = true;
    levels().adopt();
  }

  /** Replaces the levels and outputs. Returns what went wrong with the log files. */
  public static List<String> use(LogConfig config) {
    List<String> problems = new ArrayList<>();
    LogOutputs outputs = new LogConfigAdapter().open(config, problems);
    ProcessLog.use(config.file(), outputs, !problems.isEmpty());
    return problems;
  }

  /**
   * Says what this process runs.
   *
   * @param myId the id of its ZooKeeper ensemble member, for {@code %X{myid}}, or an empty string
   */
  public static synchronized void identify(boolean kafka, String myId) {
    hasKafka = kafka;
    if (levels != null) {
      ApacheLoggers apache = new ApacheLoggers(kafka);
      levels.rename(apache);
      if (bridge != null) {
        bridge.identify(apache, myId.isEmpty() ? Map.of() : Map.of("myid", myId));
      }
    }
  }

  /** Runs a task at this interval on Logback's own thread. */
  public static void repeat(long intervalMs, Runnable task) {
    var _ =
        context()
            .getScheduledExecutorService()
            .scheduleWithFixedDelay(task, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
  }

  /** Logs a warning about logging itself, at every level. */
  public static void warn(String message) {
    report(Level.WARN, message);
  }

  /** Like {@link #warn}. If the log is only in a file, the scripts show the error too. */
  public static void error(String message) {
    report(Level.ERROR, message);
    if (context().getLogger(Logger.ROOT_LOGGER_NAME).getAppender("console") == null && !hasConfig) {
      LogNotices.print(message);
    }
  }

  private static void report(Level level, String message) {
    Logger logger = context().getLogger(Logging.class);
    String text = LogMessageEscaper.escapeAndShorten(message, LogSanitizer.MAX_CHARS);
    LoggingEvent event = new LoggingEvent(Logger.FQCN, logger, level, text, null, null);
    event.setCallerData(new Throwable().getStackTrace());
    logger.callAppenders(event);
  }

  static synchronized LoggerLevels levels() {
    if (levels == null) {
      levels = new LoggerLevels(context(), new ApacheLoggers(hasKafka));
    }
    return levels;
  }

  /** Returns the bridge to a logging file's appenders, or null if no file applies. */
  static synchronized @Nullable LogBridge bridge() {
    return bridge;
  }

  static synchronized LogBridge startBridge() {
    if (bridge == null) {
      hasConfig = true;
      bridge = new LogBridge(context(), new ApacheLoggers(hasKafka));
    }
    return bridge;
  }

  static OutputStreamAppender<ILoggingEvent> console(LoggerContext context) {
    return startAppender(context, "console", new ConsoleAppender<>());
  }

  static LoggerContext context() {
    return (LoggerContext) LoggerFactory.getILoggerFactory();
  }

  private static @Nullable LogMessageRateLimiter rateLimiter(LoggerContext context) {
    int burst = Integer.getInteger("castellan.log.burst", DEFAULT_BURST);
    if (burst <= 0) {
      return null;
    }
    return new LogMessageRateLimiter(
        burst,
        System::nanoTime,
        report -> {
          var _ =
              context
                  .getScheduledExecutorService()
                  .schedule(report, SUPPRESSED_REPORT_SECONDS, TimeUnit.SECONDS);
        });
  }

  private static OutputStreamAppender<ILoggingEvent> startAppender(
      LoggerContext context, String name, OutputStreamAppender<ILoggingEvent> appender) {
    LogLineLayout layout = new LogLineLayout();
    layout.setContext(context);
    layout.start();
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setCharset(StandardCharsets.UTF_8);
    encoder.setLayout(layout);
    encoder.start();
    appender.setContext(context);
    appender.setName(name);
    appender.setEncoder(encoder);
    appender.start();
    return appender;
  }

  private static OutputStreamAppender<ILoggingEvent> rollingAppender(
      LoggerContext context, String file) {
    RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
    appender.setContext(context);
    appender.setFile(file);
    FixedWindowRollingPolicy rolling = new FixedWindowRollingPolicy();
    rolling.setContext(context);
    rolling.setParent(appender);
    rolling.setFileNamePattern(file + ".%i");
    rolling.setMinIndex(1);
    rolling.setMaxIndex(MAX_BACKUP_FILES);
    rolling.start();
    SizeBasedTriggeringPolicy<ILoggingEvent> size = new SizeBasedTriggeringPolicy<>();
    size.setContext(context);
    size.setMaxFileSize(new FileSize(ROLL_BYTES));
    size.start();
    appender.setRollingPolicy(rolling);
    appender.setTriggeringPolicy(size);
    return appender;
  }
}
