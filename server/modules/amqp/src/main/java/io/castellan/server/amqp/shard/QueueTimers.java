package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.queue.MessageIndex;
import io.castellan.server.amqp.queue.QueueState;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Advances a leader's queues at their deadlines, overdue ones in the order of those. A queue costs
 * nothing until then.
 *
 * <p>The deadlines are times of the {@link LeaderClock}, which may jump ahead, while a lane's
 * timers are monotonic. So only the nearest gets a timer, and only when it is close. Owned by the
 * shard's lane.
 */
final class QueueTimers {
  private static final long NEAR_MS = 1000;

  private record Timer(long atMs, long sequence, QueueState queue) {}

  private final Lane lane;
  private final LeaderClock clock;
  private final Consumer<QueueState> advance;
  private final Map<QueueState, Timer> byQueue = new HashMap<>();
  private final TreeSet<Timer> timers =
      new TreeSet<>(Comparator.comparingLong(Timer::atMs).thenComparingLong(Timer::sequence));
  private long sequence;
  private @Nullable ScheduledTaskHandle wakeUp;
  private long wakeUpMs = MessageIndex.NEVER;

  QueueTimers(Lane lane, LeaderClock clock, Consumer<QueueState> advance) {
    this.lane = lane;
    this.clock = clock;
    this.advance = advance;
  }

  /** Follows a change to a queue. */
  void schedule(QueueState queue) {
    long atMs = queue.deadlineMs();
    Timer old = byQueue.get(queue);
    // Invariant: a timer is never later than its queue's deadline. It may be earlier, since a busy
    // queue's deadline moves with every message.
    if (old != null && (atMs < old.atMs || queue.isStopped())) {
      timers.remove(byQueue.remove(queue));
    }
    if (atMs < (old == null ? MessageIndex.NEVER : old.atMs)) {
      Timer timer = new Timer(atMs, sequence++, queue);
      byQueue.put(queue, timer);
      timers.add(timer);
      arm();
    }
  }

  /** Advances the queues that are due. The caller schedules them again. */
  void fire(long nowMs) {
    while (!timers.isEmpty() && timers.first().atMs <= nowMs) {
      Timer timer = requireNonNull(timers.pollFirst());
      byQueue.remove(timer.queue);
      if (timer.queue.deadlineMs() > timer.atMs) {
        schedule(timer.queue);
      } else {
        advance.accept(timer.queue);
      }
    }
  }

  /** Runs a few times a second, and at the nearest deadline. */
  void tick() {
    fire(clock.nowMs());
    disarm();
    arm();
  }

  private void arm() {
    if (!timers.isEmpty() && timers.first().atMs < Math.min(wakeUpMs, clock.nowMs() + NEAR_MS)) {
      disarm();
      wakeUpMs = timers.first().atMs;
      wakeUp = lane.schedule(Math.max(1, wakeUpMs - clock.nowMs()), this::tick);
    }
  }

  void disarm() {
    if (wakeUp != null) {
      wakeUp.cancel();
    }
    wakeUp = null;
    wakeUpMs = MessageIndex.NEVER;
  }
}
