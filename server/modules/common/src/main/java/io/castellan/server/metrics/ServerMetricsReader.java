package io.castellan.server.metrics;

import java.util.concurrent.CompletableFuture;

/** The metrics of one running server, readable from any thread. */
@FunctionalInterface
public interface ServerMetricsReader {
  /**
   * Starts reading all metrics, without blocking. The result may never complete if the server is
   * shutting down, so callers must use a timeout.
   */
  CompletableFuture<MetricsSnapshot> read();
}
