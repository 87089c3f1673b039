package io.castellan.server.console.client;

import io.castellan.server.ops.KafkaAcl;
import io.castellan.server.ops.client.IpAddresses;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Compares what Kafka's ACLs allow from the console's address with what they allow from a client's
 * address. The comparison is conservative: it may report an ACL that makes no difference, but it
 * misses none that does.
 *
 * @param consoleAddresses the addresses from which brokers see the console. If empty, it could be
 *     any address, because NAT may hide it
 * @param clientAddress the address of the browser or API client; null if it could be any address
 */
record HostAclComparison(List<String> consoleAddresses, @Nullable String clientAddress) {
  private static final String ANY_HOST = "*";
  private static final String ANY_USER = "User:*";
  private static final byte ALL_OPERATIONS = 2;

  /**
   * Returns an ACL whose host restriction the user could bypass by going through the web console
   * instead of connecting to the brokers directly. Returns null if there is none.
   *
   * @param mayBeUser tests whether an ACL's principal could refer to the user
   */
  @Nullable KafkaAcl findBypassedAcl(List<KafkaAcl> acls, Predicate<String> mayBeUser) {
    List<KafkaAcl> candidates =
        acls.stream()
            .filter(acl -> !acl.host().equals(ANY_HOST))
            .filter(acl -> acl.principal().equals(ANY_USER) || mayBeUser.test(acl.principal()))
            .toList();
    Set<KafkaAcl> all = candidates.isEmpty() ? Set.of() : new HashSet<>(acls);
    return candidates.stream()
        .filter(acl -> acl.allows() ? allowsOnlyConsole(acl, all) : deniesOnlyClient(acl, all))
        .findFirst()
        .orElse(null);
  }

  private boolean allowsOnlyConsole(KafkaAcl acl, Set<KafkaAcl> all) {
    boolean mayMatchConsole =
        consoleAddresses.isEmpty()
            || consoleAddresses.stream().anyMatch(address -> matches(acl, address));
    boolean allowsClient =
        hasEquivalent(acl, ANY_HOST, all)
            || (clientAddress != null
                && (matches(acl, clientAddress) || hasEquivalent(acl, clientAddress, all)));
    return mayMatchConsole && !allowsClient;
  }

  private boolean deniesOnlyClient(KafkaAcl acl, Set<KafkaAcl> all) {
    boolean mayMatchClient = clientAddress == null || matches(acl, clientAddress);
    boolean deniesConsole =
        hasEquivalent(acl, ANY_HOST, all)
            || (!consoleAddresses.isEmpty()
                && consoleAddresses.stream().allMatch(address -> hasEquivalent(acl, address, all)));
    return mayMatchClient && !deniesConsole;
  }

  private static boolean matches(KafkaAcl acl, String address) {
    return acl.host().equals(address) || IpAddresses.isInRange(address, acl.host());
  }

  /** Returns whether an ACL for the given host allows or denies at least what {@code acl} does. */
  private static boolean hasEquivalent(KafkaAcl acl, String host, Set<KafkaAcl> all) {
    for (String principal : List.of(acl.principal(), ANY_USER)) {
      for (byte operation : new byte[] {acl.operation(), ALL_OPERATIONS}) {
        if (all.contains(new KafkaAcl(acl.resource(), principal, host, operation, acl.allows()))) {
          return true;
        }
      }
    }
    return false;
  }
}
