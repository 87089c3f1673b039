package io.castellan.server.console.alerts;

import io.castellan.server.config.RetryBackoff;
import io.castellan.server.lane.BoundedWorkerPool;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers notifications through one channel, in order and with retries, on its own thread.
 * Thread-safe.
 */
final class AlertSender implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AlertSender.class);

  static final int MAX_ATTEMPTS = 6;
  static final int MAX_QUEUED = 256;

  private final AlertChannel channel;
  private final RetryBackoff backoff;
  private final BoundedWorkerPool worker = new BoundedWorkerPool("console-alerts", 1, MAX_QUEUED);
  private volatile @Nullable String lastFailure;

  AlertSender(AlertChannel channel, RetryBackoff backoff) {
    this.channel = channel;
    this.backoff = backoff;
  }

  /** Queues a notification without blocking. Returns false if the queue is full. */
  boolean submit(AlertNotification notification) {
    boolean queued = worker.tryExecute(() -> deliver(notification));
    if (!queued) {
      drop(notification, "too many notifications are waiting");
    }
    return queued;
  }

  /** Returns why the latest notification was dropped, or null if it was delivered. */
  @Nullable String lastFailure() {
    return lastFailure;
  }

  private void deliver(AlertNotification notification) {
    try {
      AlertChannel.Failure failure = channel.send(notification);
      for (int attempts = 1;
          failure != null && failure.retriable() && attempts < MAX_ATTEMPTS;
          attempts++) {
        TimeUnit.MILLISECONDS.sleep(backoff.delayMs(attempts));
        failure = channel.send(notification);
      }
      if (failure == null) {
        lastFailure = null;
        log.info(
            "Sent an alert to {} status={} id={}",
            channel.receiver(),
            notification.status(),
            notification.id());
      } else {
        drop(notification, failure.reason());
      }
    } catch (InterruptedException shuttingDown) {
      Thread.currentThread().interrupt();
    }
  }

  private void drop(AlertNotification notification, String reason) {
    lastFailure = reason;
    log.warn(
        "Failed to send an alert. Check {} and its receiver status={} id={} reason=[{}]",
        channel.keys(),
        notification.status(),
        notification.id(),
        reason);
  }

  @Override
  public void close() {
    channel.close();
    worker.close();
  }
}
