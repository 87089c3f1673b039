package io.castellan.server.kafka.network;

import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.quota.ClientQuotaType;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures the event loop time that a connection uses, for the {@code request_percentage} quota.
 * Timing starts with the first request of a socket read and ends once the data received in that
 * read has been written. Active only if a request quota is configured. Owned by the connection's
 * event loop.
 */
final class RequestQuotaUsageTimer {
  private static final double NANOS_PER_PERCENT = TimeUnit.SECONDS.toNanos(1) / 100.0;

  private final ClientQuotaManager quotas;
  private long startNanos;
  private boolean measuring;
  private @Nullable RequestContext lastRequest;

  RequestQuotaUsageTimer(ClientQuotaManager quotas) {
    this.quotas = quotas;
  }

  /**
   * Starts measuring request handling time for the {@code request_percentage} quota. Does nothing
   * if the measurement is already running or no such quota is set.
   */
  void begin() {
    if (!measuring && quotas.hasQuota(ClientQuotaType.REQUEST_PERCENTAGE)) {
      measuring = true;
      startNanos = System.nanoTime();
    }
  }

  /**
   * Remembers the last request received in the current socket read. The time spent on all requests
   * of that read is charged to this request's client.
   */
  void onRequest(RequestContext context) {
    if (measuring) {
      lastRequest = context;
    }
  }

  /**
   * Stops timing when the socket read ends, and charges the elapsed time to the client's request
   * quota.
   */
  void end() {
    if (measuring) {
      measuring = false;
      RequestContext request = lastRequest;
      lastRequest = null;
      double percent = (System.nanoTime() - startNanos) / NANOS_PER_PERCENT;
      if (request != null && request.isExempt()) {
        quotas.recordExempt(percent);
      } else if (request != null) {
        request.recordQuotaUsage(ClientQuotaType.REQUEST_PERCENTAGE, percent);
      }
    }
  }
}
