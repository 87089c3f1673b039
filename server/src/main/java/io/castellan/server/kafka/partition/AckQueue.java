package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Timer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A partition's acks=all appends that wait for the high watermark to pass them. Owned by the
 * partition's lane.
 *
 * <p>Appends arrive in offset order and the high watermark only grows, so they complete from the
 * head of the queue without a search.
 */
final class AckQueue {

  /** A delayed append. */
  private record Entry(long requiredHighWatermark, long deadlineMs, Consumer<ErrorCode> whenDone) {}

  private final Lane lane;
  private final ArrayDeque<Entry> waiting = new ArrayDeque<>();
  private @Nullable Timer alarm;
  private long alarmMs = Long.MAX_VALUE;

  AckQueue(Lane lane) {
    this.lane = lane;
  }

  /**
   * Waits for the high watermark to reach an offset.
   *
   * @param requiredHighWatermark the offset after the append's last record
   * @param timeoutMs the time after which it fails with {@code REQUEST_TIMED_OUT}; the records stay
   *     in the log
   * @param callback called once, on the lane, with {@code NONE} or an error
   */
  void await(long requiredHighWatermark, int timeoutMs, Consumer<ErrorCode> whenDone) {
    lane.assertOwner();
    long deadlineMs = lane.clock().monotonicMs() + Math.max(0, timeoutMs);
    waiting.addLast(new Entry(requiredHighWatermark, deadlineMs, whenDone));
    setAlarm(deadlineMs);
  }

  /**
   * Waits for the high watermark to reach an offset, and succeeds even if the ISR is below {@code
   * min.insync.replicas}.
   */
  void awaitInSync(long requiredHighWatermark, int timeoutMs, Consumer<ErrorCode> whenDone) {
    await(
        requiredHighWatermark,
        timeoutMs,
        error ->
            whenDone.accept(
                error == ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND ? ErrorCode.NONE : error));
  }

  /**
   * Keeps one timer for the earliest deadline. Most appends complete long before it, so the timer
   * is not cancelled and may fire with nothing to expire.
   */
  private void setAlarm(long deadlineMs) {
    if (deadlineMs >= alarmMs) {
      return;
    }
    if (alarm != null) {
      alarm.cancel();
    }
    alarmMs = deadlineMs;
    alarm = lane.schedule(deadlineMs - lane.clock().monotonicMs(), this::expire);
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
      head.whenDone.accept(error);
    }
  }

  /** Fails all delayed appends, after a loss of leadership or a disk failure. */
  void failAll(ErrorCode error) {
    Entry head;
    while ((head = waiting.pollFirst()) != null) {
      head.whenDone.accept(error);
    }
  }

  /** Returns the number of delayed appends. */
  int size() {
    return waiting.size();
  }

  private void expire() {
    alarm = null;
    alarmMs = Long.MAX_VALUE;
    long nowMs = lane.clock().monotonicMs();
    List<Entry> late = new ArrayList<>();
    long nextMs = Long.MAX_VALUE;
    for (Iterator<Entry> each = waiting.iterator(); each.hasNext(); ) {
      Entry entry = each.next();
      if (entry.deadlineMs <= nowMs) {
        each.remove();
        late.add(entry);
      } else {
        nextMs = Math.min(nextMs, entry.deadlineMs);
      }
    }
    if (nextMs < Long.MAX_VALUE) {
      setAlarm(nextMs);
    }
    late.forEach(entry -> entry.whenDone.accept(ErrorCode.REQUEST_TIMED_OUT));
  }
}
