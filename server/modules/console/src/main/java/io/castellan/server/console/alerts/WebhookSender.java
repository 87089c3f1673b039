package io.castellan.server.console.alerts;

import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.console.web.ApiJson;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.http.BlockingHttpClient.Response;
import io.castellan.server.lane.BoundedWorkerPool;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Posts notifications to the webhook, in order, on its own thread. Thread-safe.
 *
 * <p>The URL is a secret. Exception messages and response bodies may quote it, so they are never
 * logged or shown either.
 */
final class WebhookSender implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(WebhookSender.class);

  static final int MAX_ATTEMPTS = 6;
  static final int MAX_QUEUED = 256;

  private static final Map<String, String> HEADERS =
      Map.of(
          "Content-Type", "application/json", "Accept", "*/*", "User-Agent", "castellan-console");

  private final HttpUrl url;
  private final BlockingHttpClient http;
  private final RetryBackoff backoff;
  private final BoundedWorkerPool worker = new BoundedWorkerPool("console-alerts", 1, MAX_QUEUED);
  private volatile @Nullable String lastFailure;

  private record Failure(String reason, boolean retriable) {}

  /**
   * Creates a sender.
   *
   * @param timeout the limit for one attempt, from connecting to the end of the response
   */
  WebhookSender(URI url, Duration timeout, RetryBackoff backoff) {
    this.url = Objects.requireNonNull(HttpUrl.of(url), "not an http or https URL");
    this.http = new BlockingHttpClient(null, timeout.toMillis(), /* maxBodyBytes= */ 0);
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
      Failure failure = post(notification);
      for (int attempts = 1;
          failure != null && failure.retriable() && attempts < MAX_ATTEMPTS;
          attempts++) {
        TimeUnit.MILLISECONDS.sleep(backoff.delayMs(attempts));
        failure = post(notification);
      }
      if (failure == null) {
        lastFailure = null;
        log.info(
            "Sent an alert to the webhook status={} id={}",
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
        "Failed to send an alert. Check castellan.console.alert.webhook.url and its receiver status={} id={} reason=[{}]",
        notification.status(),
        notification.id(),
        reason);
  }

  /** Posts the notification to the webhook once. Returns the failure, or null on success. */
  private @Nullable Failure post(AlertNotification notification) {
    try {
      Response response = http.send(url, HEADERS, ApiJson.write(notification));
      int status = response.status();
      return response.isSuccess()
          ? null
          : new Failure(
              "HTTP status " + status + (status / 100 == 3 ? "; redirects are not followed" : ""),
              response.isRetriable());
    } catch (IOException e) {
      return new Failure(describe(e), true);
    }
  }

  private static String describe(IOException failure) {
    if (failure instanceof SocketTimeoutException) {
      return String.valueOf(failure.getMessage());
    }
    if (failure instanceof ConnectException || failure instanceof UnknownHostException) {
      return "the host is unknown or refused the connection";
    }
    return failure instanceof SSLException
        ? "TLS failed; the JVM's trust store must accept the receiver's certificate"
        : "the connection failed";
  }

  @Override
  public void close() {
    http.close();
    worker.close();
  }
}
