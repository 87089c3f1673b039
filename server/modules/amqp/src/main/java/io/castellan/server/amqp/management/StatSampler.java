package io.castellan.server.amqp.management;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds the cluster's numbers to the history at every multiple of the interval. Thread-safe. */
final class StatSampler implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StatSampler.class);

  private final ClusterQuery survey;
  private final ScheduledExecutorService timer;
  private final Clock clock;
  private final long intervalMs;
  private final StatHistory history;
  private final AtomicBoolean sampling = new AtomicBoolean();

  /** Invariant: the history has every change to a queue from before its node's cursor. */
  private final Map<Member, Long> cursors = new ConcurrentHashMap<>();

  private @Nullable ScheduledFuture<?> task;
  private boolean closed;

  StatSampler(ClusterQuery survey, ScheduledExecutorService timer, Clock clock, long intervalMs) {
    this.survey = survey;
    this.timer = timer;
    this.clock = clock;
    this.intervalMs = intervalMs;
    history = new StatHistory(StatHistory.MAX_KEPT);
  }

  StatHistory history() {
    return history;
  }

  synchronized void start() {
    if (task == null && !closed) {
      cursors.clear();
      task =
          timer.scheduleAtFixedRate(
              this::sample,
              intervalMs - clock.wallClockMs() % intervalMs,
              intervalMs,
              TimeUnit.MILLISECONDS);
    }
  }

  private void sample() {
    long atMs = (clock.wallClockMs() + intervalMs / 2) / intervalMs * intervalMs;
    if (atMs != history.lastMs() && sampling.compareAndSet(false, true)) {
      if (atMs < history.lastMs()) {
        cursors.clear(); // The history starts again.
      }
      completedFuture(cursors)
          .thenComposeAsync(survey::sample, BlockingTaskThreadPools.cpu())
          .thenAccept(tally -> history.record(atMs, tally.all(), survey::isQueue))
          .whenComplete((_, failure) -> {
            sampling.set(false);
            if (failure != null) {
              cursors.clear();
              log.debug("Failed to sample the message rates", failure);
            }
          });
    }
  }

  /** Follows the definitions. A sample does not show that an idle queue is gone. */
  void onChange(@Nullable Definition old, @Nullable Definition now) {
    if (now == null && old instanceof Queue queue) {
      history.forget(StatGroup.LENGTHS.of(queue.vhost(), queue.name()));
      history.forget(StatGroup.QUEUE.of(queue.vhost(), queue.name()));
    }
  }

  synchronized void stop() {
    if (task != null) {
      task.cancel(false);
      task = null;
      history.clear();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    stop();
  }
}
