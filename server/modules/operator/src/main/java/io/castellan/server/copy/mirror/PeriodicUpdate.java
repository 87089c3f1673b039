package io.castellan.server.copy.mirror;

import io.castellan.server.copy.CopyReport;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.lane.Clock;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/** A part of a mirror's work that is repeated at intervals. The copying thread starts each run. */
final class PeriodicUpdate implements AutoCloseable {
  /** The pause after a run is at least this many times as long, which bounds the clusters' load. */
  private static final int REST_FACTOR = 4;

  private static final long MAX_REST_MS = 30_000;

  interface Task {
    /** Returns the failures, or null if it is not done and has said why. */
    @Nullable List<String> run() throws InterruptedException;
  }

  private final Task task;
  private final Executor executor;
  private final long intervalMs;
  private final CopyReport report;
  private @Nullable FutureTask<Long> running;
  private long dueAtMs;
  private volatile long succeededAtMs;

  PeriodicUpdate(Task task, Executor executor, long delayMs, long intervalMs, CopyReport report) {
    this.task = task;
    this.executor = executor;
    this.intervalMs = intervalMs;
    this.report = report;
    dueAtMs = Clock.SYSTEM.monotonicMs() + delayMs;
  }

  /** Starts a run if one is due. */
  void poll() throws InterruptedException {
    if (running == null && Clock.SYSTEM.monotonicMs() >= dueAtMs) {
      running = new FutureTask<>(this::run);
      executor.execute(running);
    }
    if (running != null && running.isDone()) {
      finish();
    }
  }

  /** Waits for the current run, and throws what has escaped it. */
  void finish() throws InterruptedException {
    try {
      dueAtMs = running == null ? dueAtMs : running.get();
      running = null;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof InterruptedException interrupt) {
        throw interrupt;
      }
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }

  /** Returns the wall-clock time of the last run without a failure, or 0. Thread-safe. */
  long succeededAtMs() {
    return succeededAtMs;
  }

  /** Returns when the next run is due. */
  private long run() throws InterruptedException {
    long startMs = Clock.SYSTEM.monotonicMs();
    List<String> failures;
    try {
      failures = task.run();
    } catch (ClusterException e) {
      failures = List.of(e.getMessage());
    }
    if (failures != null && failures.isEmpty()) {
      succeededAtMs = Clock.SYSTEM.wallClockMs();
    } else if (failures != null && !Thread.currentThread().isInterrupted()) {
      report.notice(failures.get(0) + " Retrying.");
    }
    long endMs = Clock.SYSTEM.monotonicMs();
    return endMs + Math.max(intervalMs, Math.min(MAX_REST_MS, REST_FACTOR * (endMs - startMs)));
  }

  @Override
  public void close() {
    if (running != null) {
      running.cancel(true);
    }
  }
}
