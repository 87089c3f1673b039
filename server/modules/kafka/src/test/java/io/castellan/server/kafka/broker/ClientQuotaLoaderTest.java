package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.quota.ClientQuotaSnapshot;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.kafka.quota.QuotaFixtures;
import io.castellan.server.lane.Clock;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClientQuotaLoaderTest {
  private static final ClientQuotaType BYTES = ClientQuotaType.PRODUCER_BYTE_RATE;

  @Test
  void staticDefaultQuotaAppliesToClientsWithoutDynamicQuota() {
    BrokerConfig config =
        BrokerConfig.of(Map.of("zookeeper.connect", "z:2181", "quota.producer.default", "1000"));
    ClientQuotaManager quotas = ClientQuotaLoader.create(config.clients(), Clock.SYSTEM);
    assertFalse(quotas.hasQuota(ClientQuotaType.CONSUMER_BYTE_RATE));
    assertTrue(quotas.recordAndGetThrottleMs(BYTES, "alice", "greedy", 1e6) > 0);
    assertEquals(0, quotas.recordAndGetThrottleMs(BYTES, "alice", "modest", 1));

    quotas.update(QuotaFixtures.quotasOf(Map.of("clients/<default>", Map.of(BYTES.key(), "1e9"))));
    assertEquals(0, quotas.recordAndGetThrottleMs(BYTES, "alice", "allowed", 1e6));

    quotas.update(ClientQuotaSnapshot.NONE);
    assertTrue(quotas.recordAndGetThrottleMs(BYTES, "alice", "late", 1e6) > 0);
  }
}
