package io.castellan.server.console.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.ops.KafkaAcl;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HostAclComparisonTest {
  private static final String CONSOLE = "192.0.2.1";
  private static final String BROWSER = "192.0.2.200";
  private static final String OTHER = "198.51.100.7";
  private static final String ALICE = "User:alice";
  private static final byte ALL = 2;
  private static final byte READ = 3;
  private static final byte WRITE = 4;
  private static final KafkaAcl.Resource ORDERS = topic("orders");

  private List<String> consoleAddresses = List.of();

  @Test
  void detectsAllowAclWhoseHostCouldBeTheConsole() {
    assertEquals(allow(OTHER), find(BROWSER, allow(OTHER)));

    consoleAddresses = List.of(CONSOLE);
    assertNull(find(BROWSER, allow(OTHER)));
    assertEquals(allow(CONSOLE), find(BROWSER, allow(CONSOLE)));
  }

  @Test
  void findsNoAclBypassIfClientHostIsAlsoAllowed() {
    assertNull(find(BROWSER, allow(BROWSER)));
    assertNull(find(BROWSER, allow(CONSOLE), allow(BROWSER)));
    assertNull(find(null, allow(CONSOLE), new KafkaAcl(ORDERS, "User:*", "*", ALL, true)));
  }

  @Test
  void unrelatedAllowAclForClientHostDoesNotHideAclBypass() {
    assertEquals(
        allow(CONSOLE),
        find(
            BROWSER,
            allow(CONSOLE),
            new KafkaAcl(topic("payroll"), ALICE, BROWSER, READ, true),
            new KafkaAcl(ORDERS, ALICE, BROWSER, WRITE, true),
            new KafkaAcl(ORDERS, "User:bob", BROWSER, READ, true)));
  }

  @Test
  void detectsDenyAclThatUserWouldBypassThroughConsole() {
    assertEquals(deny(BROWSER), find(BROWSER, allow("*"), deny(BROWSER), deny(CONSOLE)));
    assertNull(find(BROWSER, allow("*"), deny(OTHER)));
    assertNull(find(BROWSER, deny(BROWSER), deny("*")));

    consoleAddresses = List.of(CONSOLE);
    assertNull(find(BROWSER, allow("*"), deny(BROWSER), deny(CONSOLE)));
  }

  @Test
  void unknownClientAddressMatchesEveryDenyAclAndNoAllowAcl() {
    assertEquals(deny(OTHER), find(null, deny(OTHER)));
    assertEquals(allow(BROWSER), find(null, allow(BROWSER)));
  }

  @Test
  void checksWildcardPrincipalAclsAndIgnoresOtherUsersAcls() {
    KafkaAcl everyone = new KafkaAcl(ORDERS, "User:*", CONSOLE, READ, true);

    assertEquals(everyone, find(BROWSER, everyone));
    assertNull(find(BROWSER, new KafkaAcl(ORDERS, "User:bob", CONSOLE, READ, true)));
  }

  @Test
  void aclHostMatchesCidrRangeAndEquivalentIpv6Notation() {
    assertEquals(deny("192.0.2.128/25"), find(BROWSER, deny("192.0.2.128/25")));
    assertEquals(deny("2001:db8::1"), find("2001:db8:0:0:0:0:0:1", deny("2001:db8::1")));
    assertNull(find(BROWSER, allow("192.0.2.0/24")));
  }

  private @Nullable KafkaAcl find(@Nullable String client, KafkaAcl... acls) {
    return new HostAclComparison(consoleAddresses, client)
        .findBypassedAcl(List.of(acls), ALICE::equals);
  }

  private static KafkaAcl allow(String host) {
    return new KafkaAcl(ORDERS, ALICE, host, READ, true);
  }

  private static KafkaAcl deny(String host) {
    return new KafkaAcl(ORDERS, ALICE, host, READ, false);
  }

  private static KafkaAcl.Resource topic(String name) {
    return new KafkaAcl.Resource((byte) 2, (byte) 3, name);
  }
}
