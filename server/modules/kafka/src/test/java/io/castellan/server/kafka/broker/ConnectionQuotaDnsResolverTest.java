package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.quota.QuotaFixtures;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests connection quotas that are set by host name. */
class ConnectionQuotaDnsResolverTest {
  private static final int ATTEMPTS = 100;

  private final ManualClock clock = new ManualClock();
  private final Lane lane = new Lane("test", 100, clock, (failedLane, failure) -> {});
  private final ClientQuotaManager quotas =
      new ClientQuotaManager(ClientQuotaManager.Config.DEFAULT, Map.of(), clock);
  private final Map<String, InetAddress> dns = new HashMap<>();
  private final ConnectionQuotaDnsResolver resolver =
      new ConnectionQuotaDnsResolver(quotas, lane, Runnable::run, this::addresses);

  /** DNS may become available after the broker has started. */
  @Test
  void appliesQuotaOnceHostBecomesResolvable() throws Exception {
    InetAddress address = InetAddress.getByAddress(new byte[] {10, 0, 0, 1});
    setQuota();
    assertEquals(ATTEMPTS, countAccepted(address));

    dns.put("build", address);
    clock.advanceMs(ConnectionQuotaDnsResolver.RETRY_INTERVAL_MS);
    drainLane();
    assertEquals(10, countAccepted(address));
  }

  @Test
  void updatingConnectionQuotaResolvesItsHostNameAgain() throws Exception {
    InetAddress before = InetAddress.getByAddress(new byte[] {10, 0, 0, 1});
    InetAddress after = InetAddress.getByAddress(new byte[] {10, 0, 0, 2});
    dns.put("build", before);
    setQuota();
    assertEquals(10, countAccepted(before));

    dns.clear(); // Simulate a temporary DNS failure.
    setQuota();
    clock.advanceMs(60_000);
    assertEquals(10, countAccepted(before));

    dns.put("build", after);
    setQuota();
    assertEquals(ATTEMPTS, countAccepted(before));
    assertEquals(10, countAccepted(after));
  }

  private InetAddress[] addresses(String host) throws UnknownHostException {
    InetAddress address = dns.get(host);
    if (address == null) {
      throw new UnknownHostException(host);
    }
    return new InetAddress[] {address};
  }

  private void setQuota() {
    quotas.update(
        QuotaFixtures.quotasOf(Map.of("ips/build", Map.of("connection_creation_rate", "1"))));
    resolver.setHosts(Set.of("build"));
    drainLane();
  }

  private void drainLane() {
    while (lane.runOnce() > 0) {
      // Keep running until the tasks queued by earlier tasks have also run.
    }
  }

  private int countAccepted(InetAddress address) {
    int accepted = 0;
    for (int i = 0; i < ATTEMPTS; i++) {
      accepted += quotas.recordConnection(address) == 0 ? 1 : 0;
    }
    return accepted;
  }
}
