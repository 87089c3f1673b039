package io.castellan.server.logging;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The outputs that this process has from its logging file, from the start to the exit. */
public final class ProcessLog {
  private static final int CLOSE_TIMEOUT_MS = 2_000;
  private static final int HALT_TIMEOUT_MS = 200;

  private static volatile @Nullable AsyncAppender fallback;

  private ProcessLog() {}

  /**
   * Replaces the levels and outputs.
   *
   * @param faulty whether an appender may be missing, so that lines without one go to the console
   */
  public static synchronized void use(Path file, LogOutputs outputs, boolean faulty) {
    LogBridge bridge = Logging.startBridge();
    LoggerContext context = Logging.context();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    LogOutputs former = bridge.outputs();
    if (faulty && fallback == null) {
      fallback = queuedConsole(context);
    }
    bridge.route(outputs, faulty ? fallback : null);
    if (root.isAttached(bridge)) {
      // Other threads may still be on their way into the former appenders.
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, context.getExecutorService())
          .execute(former.closer());
    } else {
      root.detachAndStopAllAppenders();
      root.addAppender(bridge);
    }
    Map<String, Level> levels = new HashMap<>(Logging.LIBRARY_LEVELS);
    levels.putAll(LoggerLevels.of(outputs));
    Logging.levels().replace(levels);
    StartupProgress.configuredBy(file);
  }

  /** The file has not asked for the console, so no thread may wait for it. */
  static AsyncAppender queuedConsole(LoggerContext context) {
    AsyncAppender queue = new AsyncAppender();
    queue.setContext(context);
    queue.setNeverBlock(true);
    queue.addAppender(Logging.console(context));
    queue.start();
    return queue;
  }

  /** Repeats a line on standard error if a logging file applies, which may have hidden it. */
  public static void showOnConsole(String message) {
    if (Logging.bridge() != null) {
      LogNotices.print(message);
    }
  }

  /** Writes the queued lines before the process ends, but gives up on a stalled output. */
  public static void close() {
    drain(CLOSE_TIMEOUT_MS);
    LogNotices.close();
  }

  /** Halts the JVM. The queued lines get only a moment, because other threads go on meanwhile. */
  public static void halt(int exitCode) {
    try {
      drain(HALT_TIMEOUT_MS);
    } finally {
      Runtime.getRuntime().halt(exitCode);
    }
  }

  private static void drain(int timeoutMs) {
    LogBridge bridge = Logging.bridge();
    if (bridge != null && bridge.isStarted()) {
      bridge.stop();
      CompletableFuture.runAsync(
              () -> {
                Optional.ofNullable(fallback).ifPresent(AsyncAppender::stop);
                bridge.outputs().closer().run();
              },
              Logging.context().getScheduledExecutorService())
          .orTimeout(timeoutMs, TimeUnit.MILLISECONDS)
          .exceptionally(stalled -> null)
          .join();
    }
  }
}
