package io.castellan.server.zk.admin;

import io.castellan.server.http.HttpListener;
import io.castellan.server.http.HttpRequestContext;
import io.castellan.server.http.HttpRequestHandler;
import io.castellan.server.metrics.JvmMetrics;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.PrometheusTextWriter;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code GET /metrics} with the metric names and types of Apache ZooKeeper's
 * PrometheusMetricsProvider (ZOOKEEPER-3092).
 */
public final class ZkPrometheusEndpoint implements HttpRequestHandler, AutoCloseable {
  private static final String PATH = "/metrics";
  private static final long IDLE_TIMEOUT_MS = 30_000;
  private static final int OK = 200;
  private static final int NOT_FOUND = 404;
  private static final int METHOD_NOT_ALLOWED = 405;

  private final ZkAdminCommandContext context;
  private final boolean includeJvmMetrics;
  private @Nullable HttpListener listener;

  /**
   * Creates the endpoint without binding its port.
   *
   * @param includeJvmMetrics whether to export JVM metrics too
   */
  public ZkPrometheusEndpoint(ZkAdminCommandContext context, boolean includeJvmMetrics) {
    this.context = context;
    this.includeJvmMetrics = includeJvmMetrics;
  }

  /**
   * Binds the port and starts serving.
   *
   * @throws IOException if the port cannot be bound; the message includes the address
   */
  public void listen(NettyTransport transport, InetSocketAddress address) throws IOException {
    listener = HttpListener.bind(transport, address, IDLE_TIMEOUT_MS, this);
  }

  /** Returns the bound address, or null before {@link #listen}. */
  public @Nullable InetSocketAddress address() {
    return listener == null ? null : listener.address();
  }

  @Override
  public void handle(HttpRequestContext call) {
    if (!call.path().equals(PATH)) {
      call.respond(NOT_FOUND, "text/plain", "Not found. Metrics are served at " + PATH + "\n");
      return;
    }
    switch (call.method()) {
      case "GET", "HEAD" ->
          context.query(
              context::readMetrics,
              reading -> respond(call, reading),
              () -> call.respond(AdminServerCommandResponse.INTERNAL_SERVER_ERROR, null, ""));
      default -> call.respond(METHOD_NOT_ALLOWED, null, "");
    }
  }

  private void respond(HttpRequestContext call, MetricsSnapshot reading) {
    PrometheusTextWriter text = new PrometheusTextWriter().add(reading);
    if (includeJvmMetrics) {
      JvmMetrics.addTo(text);
    }
    call.respond(OK, PrometheusTextWriter.CONTENT_TYPE, text.toString());
  }

  @Override
  public void close() {
    if (listener != null) {
      listener.close();
    }
  }
}
