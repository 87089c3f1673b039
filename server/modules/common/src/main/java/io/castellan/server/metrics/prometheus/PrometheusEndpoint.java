package io.castellan.server.metrics.prometheus;

import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpListener;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An HTTP listener that serves one server's metrics at {@code GET /metrics}. */
public final class PrometheusEndpoint implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PrometheusEndpoint.class);

  private static final String PATH = "/metrics";
  private static final long IDLE_TIMEOUT_MS = 30_000;
  private static final int NOT_FOUND = 404;
  private static final int METHOD_NOT_ALLOWED = 405;
  private static final int INTERNAL_SERVER_ERROR = 500;

  private final ServerMetricsReader metrics;
  private final boolean includeJvmMetrics;
  private final HttpListener listener;

  /** The response that is being built, or null. Guarded by this object's lock. */
  private @Nullable CompletableFuture<PrometheusScrapeBody> pendingResponse;

  /**
   * Binds the port and starts serving.
   *
   * @throws IOException if the port cannot be bound; the message includes the address
   */
  public PrometheusEndpoint(
      NettyTransport transport,
      InetSocketAddress address,
      ServerMetricsReader metrics,
      boolean includeJvmMetrics)
      throws IOException {
    this.metrics = metrics;
    this.includeJvmMetrics = includeJvmMetrics;
    this.listener = HttpListener.bind(transport, address, IDLE_TIMEOUT_MS, this::handle);
  }

  /** Returns the bound address. */
  public InetSocketAddress address() {
    return listener.address();
  }

  private void handle(HttpCall request) {
    if (!request.path().equals(PATH)) {
      request.respond(NOT_FOUND, "text/plain", "Not found. Metrics are served at " + PATH + "\n");
      return;
    }
    switch (request.method()) {
      case "GET", "HEAD" -> scrape(request);
      default -> request.respond(METHOD_NOT_ALLOWED, null, "");
    }
  }

  private void scrape(HttpCall request) {
    var _ =
        response()
            .whenComplete((body, failure) -> {
              if (failure == null) {
                request.respondInChunks(PrometheusExposition.CONTENT_TYPE, body.chunks());
              } else {
                log.error("Failed to read the metrics for a Prometheus scrape", failure);
                request.respond(INTERNAL_SERVER_ERROR, null, "");
              }
            });
  }

  /**
   * Returns the body for a scrape. Concurrent scrapes share one, because its snapshot takes
   * megabytes of heap on a large broker, and anyone who reaches the port can send many requests.
   */
  synchronized CompletableFuture<PrometheusScrapeBody> response() {
    CompletableFuture<PrometheusScrapeBody> pending = pendingResponse;
    if (pending != null && !pending.isDone()) {
      return pending;
    }
    CompletableFuture<PrometheusScrapeBody> response =
        metrics
            .read()
            .thenApplyAsync(
                snapshot -> PrometheusExposition.format(snapshot, includeJvmMetrics),
                BlockingTaskThreadPools.cpu())
            .orTimeout(IDLE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    pendingResponse = response;
    var _ = response.whenComplete((body, failure) -> release(response));
    return response;
  }

  /** Lets the body be garbage collected between scrapes. */
  @SuppressWarnings("ReferenceEquality") // A later scrape has a future of its own.
  private synchronized void release(CompletableFuture<PrometheusScrapeBody> response) {
    if (pendingResponse == response) {
      pendingResponse = null;
    }
  }

  @Override
  public void close() {
    listener.close();
  }
}
