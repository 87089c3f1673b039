package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.admin.QuotaPaths;
import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.kafka.quota.QuotaKey;
import io.castellan.server.kafka.quota.QuotaRules;
import io.castellan.server.lane.Clock;
import java.util.Map;
import org.junit.jupiter.api.Test;

class QuotasTest {
  private static final QuotaKey BYTES = QuotaKey.PRODUCER_BYTE_RATE;

  @Test
  void staticDefaultQuotaAppliesToClientsWithoutDynamicQuota() {
    BrokerConfig config =
        BrokerConfig.of(Map.of("zookeeper.connect", "z:2181", "quota.producer.default", "1000"));
    ClientQuotas quotas = Quotas.of(config.clients(), Clock.SYSTEM);
    assertFalse(quotas.limit(QuotaKey.CONSUMER_BYTE_RATE));
    assertTrue(quotas.use(BYTES, "alice", "greedy", 1e6) > 0);
    assertEquals(0, quotas.use(BYTES, "alice", "modest", 1));

    quotas.update(QuotaPaths.rules(Map.of("clients/<default>", Map.of(BYTES.key(), "1e9"))));
    assertEquals(0, quotas.use(BYTES, "alice", "allowed", 1e6));

    quotas.update(QuotaRules.NONE);
    assertTrue(quotas.use(BYTES, "alice", "late", 1e6) > 0);
  }
}
