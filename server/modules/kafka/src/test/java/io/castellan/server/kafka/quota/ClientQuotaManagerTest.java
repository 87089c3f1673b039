package io.castellan.server.kafka.quota;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.ManualClock;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ClientQuotaManagerTest {
  private static final ClientQuotaType BYTES = ClientQuotaType.PRODUCER_BYTE_RATE;

  private final ManualClock clock = new ManualClock();
  private final ClientQuotaManager quotas =
      new ClientQuotaManager(ClientQuotaManager.Config.DEFAULT, Map.of(), clock);

  private void setQuota(String entity, ClientQuotaType quotaType, String limit) {
    quotas.update(QuotaFixtures.quotasOf(Map.of(entity, Map.of(quotaType.key(), limit))));
  }

  @Test
  void mostSpecificQuotaApplies() {
    List<String> byPrecedence =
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
    for (int i = byPrecedence.size() - 1; i >= 0; i--) {
      configs.put(byPrecedence.get(i), Map.of(BYTES.key(), String.valueOf(i + 1)));
      ClientQuotaSnapshot.ResolvedQuota found =
          QuotaFixtures.quotasOf(configs).find(BYTES, "a b", "app");
      assertEquals(i + 1, found == null ? 0 : found.limit(), byPrecedence.get(i));
    }
    assertEquals(
        null,
        QuotaFixtures.quotasOf(configs).find(ClientQuotaType.CONSUMER_BYTE_RATE, "a b", "app"));
  }

  @Test
  void clientThatHonorsThrottleTimeStaysWithinQuota() {
    setQuota("users/alice", BYTES, "1000");
    long sent = 0;
    long nowMs = 0;
    while (nowMs < 100_000) {
      int waitMs = quotas.recordAndGetThrottleMs(BYTES, "alice", "app", 3000);
      sent += 3000;
      clock.advanceMs(waitMs + 1);
      nowMs += waitMs + 1;
    }
    assertTrue(sent >= 95_000 && sent <= 120_000, "sent in 100 s: " + sent);
  }

  @Test
  void clientsOfOneUserShareUserQuota() {
    setQuota("users/<default>", BYTES, "10");
    assertTrue(quotas.recordAndGetThrottleMs(BYTES, "alice", "one", 1000) > 0);
    assertTrue(quotas.recordAndGetThrottleMs(BYTES, "alice", "two", 1) > 0);
    assertEquals(0, quotas.recordAndGetThrottleMs(BYTES, "bob", "one", 1));
  }

  @Test
  void requestPercentageThrottleTimeIsCappedAtOneQuotaWindow() {
    setQuota("clients/<default>", ClientQuotaType.REQUEST_PERCENTAGE, "0.01");
    assertEquals(
        1000,
        quotas.recordAndGetThrottleMs(ClientQuotaType.REQUEST_PERCENTAGE, "alice", "app", 100));
  }

  @Test
  void controllerMutationQuotaAllowsBurst() {
    ClientQuotaType quotaType = ClientQuotaType.CONTROLLER_MUTATION_RATE;
    setQuota("clients/app", quotaType, "2.0");
    assertEquals(0, quotas.recordAndGetThrottleMs(quotaType, "alice", "app", 22));
    assertEquals(1000, quotas.recordAndGetThrottleMs(quotaType, "alice", "app", 2));
    clock.advanceMs(1000);
    assertEquals(0, quotas.recordAndGetThrottleMs(quotaType, "alice", "app", 0));
  }

  @Test
  void limitsConnectionRatePerAddress() throws Exception {
    setQuota("ips/<default>", ClientQuotaType.CONNECTION_CREATION_RATE, "1");
    InetAddress firstAddress = InetAddress.getByName("10.0.0.1");
    InetAddress secondAddress = InetAddress.getByName("10.0.0.2");
    int accepted = 0;
    for (int i = 0; i < 100; i++) {
      accepted += quotas.recordConnection(firstAddress) == 0 ? 1 : 0;
    }
    assertEquals(10, accepted);
    assertEquals(0, quotas.recordConnection(secondAddress));
  }

  @Test
  void ipAddressQuotaOverridesHostNameQuota() throws Exception {
    String key = ClientQuotaType.CONNECTION_CREATION_RATE.key();
    InetAddress firstAddress = InetAddress.getByName("10.0.0.1");
    InetAddress secondAddress = InetAddress.getByName("10.0.0.2");
    ClientQuotaSnapshot snapshot =
        QuotaFixtures.quotasOf(
            Map.of(
                "ips/<default>", Map.of(key, "3"),
                "ips/build1.example.org", Map.of(key, "2"),
                "ips/10.0.0.2", Map.of(key, "1")));

    assertEquals(Set.of("build1.example.org"), snapshot.hosts());
    assertEquals(
        2, requireNonNull(snapshot.findForAddress(firstAddress, "build1.example.org")).limit());
    assertEquals(
        1, requireNonNull(snapshot.findForAddress(secondAddress, "build1.example.org")).limit());
    assertEquals(3, requireNonNull(snapshot.findForAddress(firstAddress, null)).limit());
  }

  @Test
  void stopsThrottlingWhenQuotaIsRemoved() {
    setQuota("users/alice", BYTES, "1");
    assertTrue(quotas.recordAndGetThrottleMs(BYTES, "alice", "app", 1000) > 0);
    quotas.update(ClientQuotaSnapshot.NONE);
    assertEquals(0, quotas.recordAndGetThrottleMs(BYTES, "alice", "app", 1000));
    assertEquals(Long.MAX_VALUE, quotas.maxBurst(BYTES, "alice", "app"));
  }
}
