package io.castellan.server.kafka.quota;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.admin.QuotaPaths;
import io.castellan.server.lane.ManualClock;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ClientQuotasTest {
  private static final QuotaKey BYTES = QuotaKey.PRODUCER_BYTE_RATE;

  private final ManualClock clock = new ManualClock();
  private final ClientQuotas quotas =
      new ClientQuotas(ClientQuotas.Settings.DEFAULT, Map.of(), clock);

  private void limit(String entity, QuotaKey key, String limit) {
    quotas.update(QuotaPaths.rules(Map.of(entity, Map.of(key.key(), limit))));
  }

  @Test
  void mostSpecificQuotaApplies() {
    List<String> fromTheMostExact =
        List.of(
            "users/a%20b/clients/app",
            "users/a%20b/clients/<default>",
            "users/a%20b",
            "users/<default>/clients/app",
            "users/<default>/clients/<default>",
            "users/<default>",
            "clients/app",
            "clients/<default>");
    Map<String, Map<String, String>> configs = new HashMap<>();
    for (int i = fromTheMostExact.size() - 1; i >= 0; i--) {
      configs.put(fromTheMostExact.get(i), Map.of(BYTES.key(), String.valueOf(i + 1)));
      QuotaRules.Limit found = QuotaPaths.rules(configs).find(BYTES, "a b", "app");
      assertEquals(i + 1, found == null ? 0 : found.limit(), fromTheMostExact.get(i));
    }
    assertEquals(null, QuotaPaths.rules(configs).find(QuotaKey.CONSUMER_BYTE_RATE, "a b", "app"));
  }

  @Test
  void clientThatHonorsThrottleTimeStaysWithinQuota() {
    limit("users/alice", BYTES, "1000");
    long sent = 0;
    long nowMs = 0;
    while (nowMs < 100_000) {
      int waitMs = quotas.use(BYTES, "alice", "app", 3000);
      sent += 3000;
      clock.advanceMs(waitMs + 1);
      nowMs += waitMs + 1;
    }
    assertTrue(sent >= 95_000 && sent <= 120_000, "sent in 100 s: " + sent);
  }

  @Test
  void clientsOfOneUserShareUserQuota() {
    limit("users/<default>", BYTES, "10");
    assertTrue(quotas.use(BYTES, "alice", "one", 1000) > 0);
    assertTrue(quotas.use(BYTES, "alice", "two", 1) > 0);
    assertEquals(0, quotas.use(BYTES, "bob", "one", 1));
  }

  @Test
  void requestTimeThrottleIsCappedAtOneWindow() {
    limit("clients/<default>", QuotaKey.REQUEST_PERCENTAGE, "0.01");
    assertEquals(1000, quotas.use(QuotaKey.REQUEST_PERCENTAGE, "alice", "app", 100));
  }

  @Test
  void controllerMutationQuotaAllowsBurst() {
    QuotaKey key = QuotaKey.CONTROLLER_MUTATION_RATE;
    limit("clients/app", key, "2.0");
    assertEquals(0, quotas.use(key, "alice", "app", 22));
    assertEquals(1000, quotas.use(key, "alice", "app", 2));
    clock.advanceMs(1000);
    assertEquals(0, quotas.use(key, "alice", "app", 0));
  }

  @Test
  void limitsConnectionRatePerAddress() throws Exception {
    limit("ips/<default>", QuotaKey.CONNECTION_CREATION_RATE, "1");
    InetAddress one = InetAddress.getByName("10.0.0.1");
    InetAddress other = InetAddress.getByName("10.0.0.2");
    int taken = 0;
    for (int i = 0; i < 100; i++) {
      taken += quotas.connect(one) == 0 ? 1 : 0;
    }
    assertEquals(10, taken);
    assertEquals(0, quotas.connect(other));
  }

  @Test
  void hostQuotaAppliesToAddressesWithoutTheirOwn() throws Exception {
    String key = QuotaKey.CONNECTION_CREATION_RATE.key();
    InetAddress one = InetAddress.getByName("10.0.0.1");
    InetAddress other = InetAddress.getByName("10.0.0.2");
    QuotaRules rules =
        QuotaPaths.rules(
            Map.of(
                "ips/<default>", Map.of(key, "3"),
                "ips/build1.example.org", Map.of(key, "2"),
                "ips/10.0.0.2", Map.of(key, "1")));

    assertEquals(Set.of("build1.example.org"), rules.hosts());
    assertEquals(2, requireNonNull(rules.ofAddress(one, "build1.example.org")).limit());
    assertEquals(1, requireNonNull(rules.ofAddress(other, "build1.example.org")).limit());
    assertEquals(3, requireNonNull(rules.ofAddress(one, null)).limit());
  }

  @Test
  void stopsThrottlingWhenQuotaIsRemoved() {
    limit("users/alice", BYTES, "1");
    assertTrue(quotas.use(BYTES, "alice", "app", 1000) > 0);
    quotas.update(QuotaRules.NONE);
    assertEquals(0, quotas.use(BYTES, "alice", "app", 1000));
    assertEquals(Long.MAX_VALUE, quotas.mostAtOnce(BYTES, "alice", "app"));
  }
}
