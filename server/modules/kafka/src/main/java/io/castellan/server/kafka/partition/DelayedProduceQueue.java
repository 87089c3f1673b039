package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.lane.MovableExecutor;
import io.castellan.server.lane.ScheduledTaskHandle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A partition's acks=all appends that wait for the high watermark to pass them. Owned by the
 * partition's lane.
 *
 * <p>Appends arrive in offset order and the high watermark only grows, so they complete from the
 * head of the queue without a search.
 */
final class DelayedProduceQueue {

  /** An acks=all append that waits for the high watermark to pass its records. */
  private record Entry(long requiredHighWatermark, long deadlineMs, Consumer<ErrorCode> callback) {}

  private final MovableExecutor executor;
  private final ArrayDeque<Entry> waiting = new ArrayDeque<>();

  /**
   * The number of entries in {@link #waiting}, kept separately so that other threads can read it.
   */
  private final AtomicInteger size = new AtomicInteger();

  private @Nullable ScheduledTaskHandle timeoutTimer;
  private long timerDeadlineMs = Long.MAX_VALUE;

  DelayedProduceQueue(MovableExecutor executor) {
    this.executor = executor;
  }

  /**
   * Waits for the high watermark to reach an offset.
   *
   * @param requiredHighWatermark the offset after the append's last record
   * @param timeoutMs the time after which it fails with {@code REQUEST_TIMED_OUT}; the records stay
   *     in the log
   * @param callback called once, on the lane, with {@code NONE} or an error
   */
  void await(long requiredHighWatermark, int timeoutMs, Consumer<ErrorCode> callback) {
    executor.lane().assertOwner();
    long deadlineMs = executor.lane().clock().monotonicMs() + Math.max(0, timeoutMs);
    waiting.addLast(new Entry(requiredHighWatermark, deadlineMs, callback));
    size.setOpaque(waiting.size());
    scheduleTimeout(deadlineMs);
  }

  /**
   * Waits for the high watermark to reach an offset, and succeeds even if the ISR is below {@code
   * min.insync.replicas}.
   */
  void awaitIgnoringMinIsr(
      long requiredHighWatermark, int timeoutMs, Consumer<ErrorCode> callback) {
    await(
        requiredHighWatermark,
        timeoutMs,
        error ->
            callback.accept(
                error == ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND ? ErrorCode.NONE : error));
  }

  /**
   * Keeps a single timer for the earliest deadline of the delayed appends. The timer is not
   * cancelled when an append completes, so it usually fires with nothing to expire.
   */
  private void scheduleTimeout(long deadlineMs) {
    if (deadlineMs >= timerDeadlineMs) {
      return;
    }
    if (timeoutTimer != null) {
      timeoutTimer.cancel();
    }
    timerDeadlineMs = deadlineMs;
    timeoutTimer =
        executor.schedule(deadlineMs - executor.lane().clock().monotonicMs(), this::expire);
  }

  /**
   * Completes the appends that the high watermark has passed.
   *
   * @param error {@code NONE}, or {@code NOT_ENOUGH_REPLICAS_AFTER_APPEND} if the ISR has shrunk
   *     below the minimum
   */
  void onHighWatermark(long highWatermark, ErrorCode error) {
    Entry head;
    while ((head = waiting.peekFirst()) != null && head.requiredHighWatermark <= highWatermark) {
      waiting.pollFirst();
      size.setOpaque(waiting.size());
      head.callback.accept(error);
    }
  }

  /** Fails all delayed appends, after a loss of leadership or a disk failure. */
  void failAll(ErrorCode error) {
    Entry head;
    while ((head = waiting.pollFirst()) != null) {
      size.setOpaque(waiting.size());
      head.callback.accept(error);
    }
  }

  /** Returns the number of delayed appends. Thread-safe. */
  int size() {
    return size.getOpaque();
  }

  /**
   * Restarts the timeout timer of the delayed Produce requests after the partition has moved to
   * another lane, so that they expire even if the previous lane is blocked.
   */
  void onLaneChanged() {
    // The previous lane's timeout timer cannot be cancelled from this lane. It does no harm when it
    // fires.
    expire();
  }

  private void expire() {
    timeoutTimer = null;
    timerDeadlineMs = Long.MAX_VALUE;
    long nowMs = executor.lane().clock().monotonicMs();
    List<Entry> expired = new ArrayList<>();
    long nextMs = Long.MAX_VALUE;
    for (Iterator<Entry> iterator = waiting.iterator(); iterator.hasNext(); ) {
      Entry entry = iterator.next();
      if (entry.deadlineMs <= nowMs) {
        iterator.remove();
        expired.add(entry);
      } else {
        nextMs = Math.min(nextMs, entry.deadlineMs);
      }
    }
    size.setOpaque(waiting.size());
    if (nextMs < Long.MAX_VALUE) {
      scheduleTimeout(nextMs);
    }
    expired.forEach(entry -> entry.callback.accept(ErrorCode.REQUEST_TIMED_OUT));
  }
}
