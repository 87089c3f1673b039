package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.admin.QuotaPaths;
import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests connection quotas that are set by host name. */
class QuotaHostsTest {
  private static final int MANY = 100;

  private final ManualClock clock = new ManualClock();
  private final Lane lane = new Lane("test", 100, clock, (same, broken) -> {});
  private final ClientQuotas quotas =
      new ClientQuotas(ClientQuotas.Settings.DEFAULT, Map.of(), clock);
  private final Map<String, InetAddress> names = new HashMap<>();
  private final QuotaHosts hosts = new QuotaHosts(quotas, lane, Runnable::run, this::addresses);

  /** DNS may become available after the broker has started. */
  @Test
  void appliesQuotaOnceHostBecomesResolvable() throws Exception {
    InetAddress address = InetAddress.getByAddress(new byte[] {10, 0, 0, 1});
    limit();
    assertEquals(MANY, taken(address));

    names.put("build", address);
    clock.advanceMs(QuotaHosts.AGAIN_MS);
    run();
    assertEquals(10, taken(address));
  }

  @Test
  void settingQuotaAgainResolvesHostAgain() throws Exception {
    InetAddress before = InetAddress.getByAddress(new byte[] {10, 0, 0, 1});
    InetAddress after = InetAddress.getByAddress(new byte[] {10, 0, 0, 2});
    names.put("build", before);
    limit();
    assertEquals(10, taken(before));

    names.clear(); // a temporary DNS failure
    limit();
    clock.advanceMs(60_000);
    assertEquals(10, taken(before));

    names.put("build", after);
    limit();
    assertEquals(MANY, taken(before));
    assertEquals(10, taken(after));
  }

  private InetAddress[] addresses(String host) throws UnknownHostException {
    InetAddress known = names.get(host);
    if (known == null) {
      throw new UnknownHostException(host);
    }
    return new InetAddress[] {known};
  }

  private void limit() {
    quotas.update(QuotaPaths.rules(Map.of("ips/build", Map.of("connection_creation_rate", "1"))));
    hosts.onLimits(Set.of("build"));
    run();
  }

  private void run() {
    while (lane.runOnce() > 0) {
      // also runs the tasks that those tasks queued
    }
  }

  private int taken(InetAddress address) {
    int taken = 0;
    for (int i = 0; i < MANY; i++) {
      taken += quotas.connect(address) == 0 ? 1 : 0;
    }
    return taken;
  }
}
