package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.lane.ManualClock;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.ThreadUtilizationSample;
import io.castellan.server.net.ConnectionAcceptThrottle;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ConnectionQuotasTest {
  private static final int NO_LIMIT = Integer.MAX_VALUE;

  private final ManualClock clock = new ManualClock();
  private final List<String> resumed = new ArrayList<>();
  private final List<EmbeddedChannel> connections = new ArrayList<>();

  @Test
  void pausesAcceptingAtMaxConnectionsUntilOneCloses() {
    ConnectionQuotas quotas = newQuotas(2, NO_LIMIT, Map.of(), null);
    ConnectionAcceptThrottle gate = quotas.newListenerGate("A", () -> resumed.add("A"));
    assertEquals(0, accept(gate));
    assertEquals(ConnectionAcceptThrottle.UNTIL_OPENED, accept(gate));
    connections.get(0).close();
    assertEquals(List.of("A"), resumed);
    assertEquals(ConnectionAcceptThrottle.UNTIL_OPENED, accept(gate));
    assertEquals(2, quotas.total());
  }

  @Test
  void reportsTheTimeWithoutAccepting() {
    ConnectionQuotas quotas = newQuotas(3, 1, Map.of(), null);
    MetricRegistry registry = new MetricRegistry();
    quotas.declareMetrics(registry);
    ConnectionAcceptThrottle gate = quotas.newListenerGate("A", () -> {});
    accept(gate);
    assertEquals(1000, accept(gate));
    clock.advanceMs(4000);
    assertEquals(ConnectionAcceptThrottle.UNTIL_OPENED, accept(gate));
    clock.advanceMs(2000);
    connections.get(0).close();
    clock.advanceMs(4000);
    assertEquals(
        new ThreadUtilizationSample(3_000_000_000L, 10_000_000_000L),
        registry.read().families().get(0).samples().get(0).value());
  }

  @Test
  void listenerAtMaxConnectionsDoesNotBlockOtherListeners() {
    ConnectionQuotas quotas = newQuotas(NO_LIMIT, NO_LIMIT, Map.of("A", 1), null);
    ConnectionAcceptThrottle full = quotas.newListenerGate("A", () -> resumed.add("A"));
    ConnectionAcceptThrottle other = quotas.newListenerGate("B", () -> resumed.add("B"));
    assertEquals(ConnectionAcceptThrottle.UNTIL_OPENED, accept(full));
    assertEquals(0, accept(other));
    connections.get(1).close();
    assertEquals(List.of(), resumed);
    connections.get(0).close();
    assertEquals(List.of("A"), resumed);
  }

  @Test
  void interBrokerListenerIsExemptFromMaxConnections() {
    ConnectionQuotas quotas = newQuotas(1, NO_LIMIT, Map.of(), "BROKERS");
    ConnectionAcceptThrottle clients =
        quotas.newListenerGate("CLIENTS", () -> resumed.add("CLIENTS"));
    ConnectionAcceptThrottle brokers =
        quotas.newListenerGate("BROKERS", () -> resumed.add("BROKERS"));
    assertEquals(ConnectionAcceptThrottle.UNTIL_OPENED, accept(clients));
    assertEquals(0, accept(brokers));
  }

  @Test
  void interBrokerListenerIsExemptFromCreationRate() {
    ConnectionQuotas quotas = newQuotas(NO_LIMIT, 1, Map.of(), "BROKERS");
    ConnectionAcceptThrottle clients = quotas.newListenerGate("CLIENTS", () -> {});
    ConnectionAcceptThrottle brokers = quotas.newListenerGate("BROKERS", () -> {});
    accept(clients);
    assertEquals(1000, accept(clients));
    assertEquals(0, accept(brokers));
  }

  @Test
  void interBrokerListenerIsNotExemptWhenItIsTheOnlyListener() {
    ConnectionQuotas quotas = newQuotas(1, NO_LIMIT, Map.of(), "BROKERS");
    ConnectionAcceptThrottle clients =
        quotas.newListenerGate("CLIENTS", () -> resumed.add("CLIENTS"));
    ConnectionAcceptThrottle brokers =
        quotas.newListenerGate("BROKERS", () -> resumed.add("BROKERS"));
    quotas.remove(clients);
    assertEquals(ConnectionAcceptThrottle.UNTIL_OPENED, accept(brokers));
  }

  @Test
  void delaysNewConnectionsOnceBurstExceedsMaxConnectionCreationRate() {
    ConnectionQuotas quotas = newQuotas(NO_LIMIT, 10, Map.of(), null);
    ConnectionAcceptThrottle gate = quotas.newListenerGate("A", () -> {});
    clock.advanceMs(60_000);
    for (int i = 0; i < 10; i++) {
      assertEquals(0, accept(gate), "a burst of one second's rate is not delayed");
    }
    assertEquals(100, accept(gate));
    clock.advanceMs(100);
    assertEquals(100, accept(gate));
  }

  @Test
  void raisingMaxConnectionsResumesAcceptingConnections() {
    ConnectionQuotas quotas = newQuotas(1, NO_LIMIT, Map.of(), null);
    ConnectionAcceptThrottle gate = quotas.newListenerGate("A", () -> resumed.add("A"));
    accept(gate);
    quotas.update(ConnectionQuotas.Config.NONE);
    assertEquals(List.of("A"), resumed);
    assertEquals(0, accept(gate));
  }

  @Test
  void rejectsConnectionsAbovePerIpLimit() throws Exception {
    InetAddress limited = InetAddress.getByAddress(new byte[] {10, 0, 0, 1});
    InetAddress overridden = InetAddress.getByAddress(new byte[] {10, 0, 0, 2});
    ConnectionQuotas quotas =
        new ConnectionQuotas(
            new ConnectionQuotas.Config(
                NO_LIMIT, 1, Map.of(overridden, 2), NO_LIMIT, Map.of(), Map.of(), null),
            clock);
    assertNull(quotas.tryAcquire(limited));
    assertNotNull(quotas.tryAcquire(limited));
    assertNull(quotas.tryAcquire(overridden));
    assertNull(quotas.tryAcquire(overridden));
    quotas.release(limited);
    assertNull(quotas.tryAcquire(limited));
  }

  private ConnectionQuotas newQuotas(
      int max, int rate, Map<String, Integer> maxByListener, @Nullable String interBrokerListener) {
    return new ConnectionQuotas(
        new ConnectionQuotas.Config(
            max, NO_LIMIT, Map.of(), rate, maxByListener, Map.of(), interBrokerListener),
        clock);
  }

  private long accept(ConnectionAcceptThrottle gate) {
    EmbeddedChannel connection = new EmbeddedChannel();
    connections.add(connection);
    return gate.onAccepted(connection);
  }
}
