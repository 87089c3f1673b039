package io.castellan.server.kafka;

import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.kafka.quota.QuotaKey;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures the event loop time that a connection uses for the {@code request_percentage} quota,
 * from the first request of a read until the read's data has been written. Active only if a request
 * quota is configured. Owned by the connection's event loop.
 */
final class ClientWork {
  private static final double NANOS_PER_PERCENT = TimeUnit.SECONDS.toNanos(1) / 100.0;

  private final ClientQuotas quotas;
  private long begunNanos;
  private boolean begun;
  private @Nullable RequestContext last;

  ClientWork(ClientQuotas quotas) {
    this.quotas = quotas;
  }

  /** Starts measuring when the first request of a read arrives. */
  void begin() {
    if (!begun && quotas.limit(QuotaKey.REQUEST_PERCENTAGE)) {
      begun = true;
      begunNanos = System.nanoTime();
    }
  }

  /** Remembers the request whose client is charged for the time. */
  void onRequest(RequestContext context) {
    if (begun) {
      last = context;
    }
  }

  /** Stops measuring at the end of the read and records the time against the quota. */
  void end() {
    if (begun) {
      begun = false;
      RequestContext worker = last;
      last = null;
      double percent = (System.nanoTime() - begunNanos) / NANOS_PER_PERCENT;
      if (worker != null && worker.isExempt()) {
        quotas.useExempt(percent);
      } else if (worker != null) {
        worker.charge(QuotaKey.REQUEST_PERCENTAGE, percent);
      }
    }
  }
}
