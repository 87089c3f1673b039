package io.castellan.server.kafka.security;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of all Kafka ACLs, which evaluates authorization requests.
 *
 * <p>The ACLs for a resource may be stored under its name, the wildcard, or any prefix of the name.
 * To avoid scanning all prefixed patterns, the snapshot records which prefix lengths are in use,
 * and looks up the resource name cut to each of those lengths.
 */
public final class KafkaAclSnapshot {
  /** The ACL snapshot that contains no ACLs. */
  public static final KafkaAclSnapshot EMPTY = new KafkaAclSnapshot(Map.of());

  private final Map<ResourcePattern, Set<KafkaAclEntry>> acls;
  private final Set<Integer> prefixLengths = new HashSet<>();
  private final int longestPrefix;

  /** The hosts that stand for a range of addresses. */
  private final Map<String, AddressRange> ranges = new HashMap<>();

  private KafkaAclSnapshot(Map<ResourcePattern, Set<KafkaAclEntry>> acls) {
    this.acls = acls;
    for (ResourcePattern pattern : acls.keySet()) {
      if (pattern.prefixed()) {
        prefixLengths.add(pattern.name().length());
      }
    }
    longestPrefix = prefixLengths.stream().mapToInt(Integer::intValue).max().orElse(0);
  }

  /** Creates a snapshot. Patterns without entries are dropped. */
  public static KafkaAclSnapshot of(Map<ResourcePattern, Set<KafkaAclEntry>> aclsByPattern) {
    Map<ResourcePattern, Set<KafkaAclEntry>> acls = new HashMap<>(aclsByPattern);
    acls.values().removeIf(Set::isEmpty);
    acls.replaceAll((pattern, entries) -> Set.copyOf(entries));
    return new KafkaAclSnapshot(acls);
  }

  /** Like {@link #of}, but a host in CIDR notation matches its range, as in KRaft mode. */
  public static KafkaAclSnapshot withAddressRanges(
      Map<ResourcePattern, Set<KafkaAclEntry>> aclsByPattern) {
    KafkaAclSnapshot snapshot = of(aclsByPattern);
    aclsByPattern
        .values()
        .forEach(entries ->
            entries.forEach(
                entry -> snapshot.ranges.computeIfAbsent(entry.host(), AddressRange::parse)));
    return snapshot;
  }

  /** Returns all ACL entries by resource pattern. */
  public Map<ResourcePattern, Set<KafkaAclEntry>> acls() {
    return Collections.unmodifiableMap(acls);
  }

  /** The result of evaluating the ACLs of a resource. */
  public enum Decision {
    /** An ACL allows the operation and none denies it. */
    ALLOWED,
    /** An ACL denies the operation, or none allows it. */
    DENIED,
    /** The resource has no ACLs. */
    NO_ACLS
  }

  /**
   * Decides whether a principal may perform an operation on a resource.
   *
   * @param principal such as {@code User:alice}
   * @param host the client's address
   */
  public Decision decide(
      String principal, String host, KafkaAclOperation operation, ResourceType type, String name) {
    AclEvaluator evaluator = new AclEvaluator(principal, host, operation);
    evaluator.evaluate(acls.get(new ResourcePattern(type, name, false)));
    if (!name.equals(ResourcePattern.WILDCARD)) {
      evaluator.evaluate(acls.get(new ResourcePattern(type, ResourcePattern.WILDCARD, false)));
    }
    for (int length = 1; length <= Math.min(longestPrefix, name.length()); length++) {
      if (prefixLengths.contains(length)) {
        evaluator.evaluate(acls.get(new ResourcePattern(type, name.substring(0, length), true)));
      }
    }
    return evaluator.result();
  }

  /** Combines the ACLs that cover one resource. A DENY overrides every ALLOW. */
  private final class AclEvaluator {
    private final String principal;
    private final String host;
    private final KafkaAclOperation operation;
    private boolean hasAcls;
    private boolean allowed;
    private boolean denied;

    AclEvaluator(String principal, String host, KafkaAclOperation operation) {
      this.principal = principal;
      this.host = host;
      this.operation = operation;
    }

    void evaluate(@Nullable Set<KafkaAclEntry> entries) {
      if (entries == null) {
        return;
      }
      for (KafkaAclEntry entry : entries) {
        hasAcls = true;
        if (entry.appliesTo(principal, host, ranges)) {
          allowed |= entry.allows() && entry.operation().allowImplies(operation);
          denied |= !entry.allows() && entry.operation().denyImplies(operation);
        }
      }
    }

    Decision result() {
      if (!hasAcls) {
        return Decision.NO_ACLS;
      }
      return allowed && !denied ? Decision.ALLOWED : Decision.DENIED;
    }
  }

  /**
   * Returns whether the principal may perform the operation on at least one resource of a type
   * (KIP-679). This holds if there is an ALLOW pattern that no DENY pattern fully covers.
   */
  public boolean allowsAny(
      String principal, String host, KafkaAclOperation operation, ResourceType type) {
    Set<ResourcePattern> denied = new HashSet<>();
    Set<ResourcePattern> allowed = new HashSet<>();
    acls.forEach((pattern, entries) -> {
      if (pattern.type() == type) {
        for (KafkaAclEntry entry : entries) {
          if (entry.appliesTo(principal, host, ranges)) {
            if (entry.allows() && entry.operation().allowImplies(operation)) {
              allowed.add(pattern);
            } else if (!entry.allows() && entry.operation().denyImplies(operation)) {
              denied.add(pattern);
            }
          }
        }
      }
    });
    return allowed.stream()
        .anyMatch(allow -> denied.stream().noneMatch(deny -> overrides(deny, allow)));
  }

  /** Returns whether a wildcard ACL denies the operation on every resource of a type. */
  public boolean deniesAll(
      String principal, String host, KafkaAclOperation operation, ResourceType type) {
    return acls
        .getOrDefault(new ResourcePattern(type, ResourcePattern.WILDCARD, false), Set.of())
        .stream()
        .anyMatch(entry ->
            !entry.allows()
                && entry.appliesTo(principal, host, ranges)
                && entry.operation().denyImplies(operation));
  }

  private static boolean overrides(ResourcePattern denied, ResourcePattern allowed) {
    return denied.prefixed()
        ? allowed.name().startsWith(denied.name())
        : denied.name().equals(ResourcePattern.WILDCARD)
            || (!allowed.prefixed() && denied.name().equals(allowed.name()));
  }
}
