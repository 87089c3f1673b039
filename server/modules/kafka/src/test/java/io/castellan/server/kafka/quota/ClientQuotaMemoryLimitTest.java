package io.castellan.server.kafka.quota;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.ManualClock;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ClientQuotaMemoryLimitTest {
  private static final ClientQuotaType BYTES = ClientQuotaType.PRODUCER_BYTE_RATE;

  private final ManualClock clock = new ManualClock();
  private final ClientQuotaManager quotas =
      new ClientQuotaManager(ClientQuotaManager.Config.DEFAULT, Map.of(), clock, 1500);

  private Set<@Nullable String> tracked() {
    Set<@Nullable String> clients = new HashSet<>();
    quotas.forEachUsage(
        (key, entity, perSecond, tokens, lastThrottleMs) -> clients.add(entity.client()));
    return clients;
  }

  @Test
  void clientIdsBeyondMemoryLimitShareOneQuotaUntilIdleClientsAreEvicted() {
    quotas.update(QuotaFixtures.quotasOf(Map.of("clients/<default>", Map.of(BYTES.key(), "1000"))));
    int throttleMs = 0;
    for (int i = 0; i < 1000; i++) {
      throttleMs = quotas.recordAndGetThrottleMs(BYTES, "alice", "c" + i, 100);
    }
    assertEquals(Set.of("c0", "c1", "c2", ClientQuotaManager.OTHER_CLIENTS), tracked());
    assertTrue(throttleMs > 0);
    clock.advanceMs(60_000);
    assertEquals(0, quotas.recordAndGetThrottleMs(BYTES, "alice", "late", 100));
    assertEquals(Set.of("late"), tracked());
  }
}
