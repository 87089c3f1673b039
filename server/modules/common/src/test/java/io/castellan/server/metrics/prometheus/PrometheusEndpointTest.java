package io.castellan.server.metrics.prometheus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.net.NettyTransport;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PrometheusEndpointTest {
  @Test
  void onlyConcurrentScrapesShareOneMetricsSnapshot() throws Exception {
    AtomicInteger reads = new AtomicInteger();
    CompletableFuture<MetricsSnapshot> snapshot = new CompletableFuture<>();
    ServerMetricsReader metrics =
        () -> {
          reads.incrementAndGet();
          return snapshot;
        };
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (NettyTransport transport = NettyTransport.open("metrics-test", 1);
        PrometheusEndpoint endpoint = new PrometheusEndpoint(transport, address, metrics, false)) {
      CompletableFuture<PrometheusScrapeBody> first = endpoint.response();
      CompletableFuture<PrometheusScrapeBody> second = endpoint.response();
      snapshot.complete(MetricsSnapshot.EMPTY);
      assertSame(first.get(), second.get());
      assertEquals(1, reads.get());

      endpoint.response().get();
      assertEquals(2, reads.get());
    }
  }
}
