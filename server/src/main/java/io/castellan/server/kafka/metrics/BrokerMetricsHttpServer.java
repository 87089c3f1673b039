package io.castellan.server.kafka.metrics;

import io.castellan.server.http.HttpListener;
import io.castellan.server.http.HttpRequestContext;
import io.castellan.server.http.HttpRequestHandler;
import io.castellan.server.metrics.JvmMetrics;
import io.castellan.server.metrics.PrometheusTextWriter;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;

/** Serves the broker's Prometheus metrics at {@code GET /metrics}. */
public final class BrokerMetricsHttpServer implements HttpRequestHandler, AutoCloseable {
  /** The system property that sets the port. The endpoint is disabled without it. */
  public static final String PORT_PROPERTY = "castellan.metrics.port";

  private static final String PATH = "/metrics";
  private static final long IDLE_MS = 30_000;
  private static final int OK = 200;
  private static final int NOT_FOUND = 404;
  private static final int METHOD_NOT_ALLOWED = 405;

  private final BrokerPrometheusMetrics metrics;
  private final GroupMetricsSnapshot.Source groups;
  private final HttpListener listener;

  /**
   * Starts listening.
   *
   * @param groups queried on every scrape
   * @throws IOException if the port cannot be bound; the message names the address
   */
  public BrokerMetricsHttpServer(
      NettyTransport transport,
      InetSocketAddress address,
      BrokerPrometheusMetrics metrics,
      GroupMetricsSnapshot.Source groups)
      throws IOException {
    this.metrics = metrics;
    this.groups = groups;
    this.listener = HttpListener.bind(transport, address, IDLE_MS, this);
  }

  /** Returns the bound address. */
  public InetSocketAddress address() {
    return listener.address();
  }

  @Override
  public void handle(HttpRequestContext request) {
    if (!request.path().equals(PATH)) {
      request.respond(NOT_FOUND, "text/plain", "not found, see " + PATH + "\n");
      return;
    }
    switch (request.method()) {
      case "GET", "HEAD" ->
          groups.collect(
              snapshot -> {
                PrometheusTextWriter jvm = new PrometheusTextWriter();
                JvmMetrics.addTo(jvm);
                request.respond(
                    OK, PrometheusTextWriter.CONTENT_TYPE, metrics.render(snapshot) + jvm);
              });
      default -> request.respond(METHOD_NOT_ALLOWED, null, "");
    }
  }

  @Override
  public void close() {
    listener.close();
  }
}
