package io.castellan.server.kafka.acl;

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
 * Instead of scanning all prefixed patterns, a lookup tries the name's prefixes of those lengths
 * that occur in the snapshot.
 */
public final class AclTable {
  /** The snapshot without ACLs. */
  public static final AclTable EMPTY = new AclTable(Map.of());

  private final Map<ResourcePattern, Set<AccessRule>> rules;
  private final Set<Integer> prefixLengths = new HashSet<>();
  private final int longestPrefix;

  private AclTable(Map<ResourcePattern, Set<AccessRule>> rules) {
    this.rules = rules;
    for (ResourcePattern pattern : rules.keySet()) {
      if (pattern.prefixed()) {
        prefixLengths.add(pattern.name().length());
      }
    }
    longestPrefix = prefixLengths.stream().mapToInt(Integer::intValue).max().orElse(0);
  }

  /** Creates a snapshot. Patterns without entries are dropped. */
  public static AclTable of(Map<ResourcePattern, Set<AccessRule>> lists) {
    Map<ResourcePattern, Set<AccessRule>> rules = new HashMap<>(lists);
    rules.values().removeIf(Set::isEmpty);
    rules.replaceAll((pattern, list) -> Set.copyOf(list));
    return new AclTable(rules);
  }

  /** Returns all ACL entries by resource pattern. */
  public Map<ResourcePattern, Set<AccessRule>> rules() {
    return Collections.unmodifiableMap(rules);
  }

  /** The result of evaluating the ACLs of a resource. */
  public enum Decision {
    /** An ACL allows the operation and none denies it. */
    ALLOWED,
    /** An ACL denies the operation, or none allows it. */
    DENIED,
    /** The resource has no ACLs. */
    NO_RULES
  }

  /**
   * Decides whether a principal may perform an operation on a resource.
   *
   * @param principal such as {@code User:alice}
   * @param host the client's address
   */
  public Decision decide(
      String principal, String host, Operation operation, ResourceType type, String name) {
    Ballot ballot = new Ballot(principal, host, operation);
    ballot.count(rules.get(new ResourcePattern(type, name, false)));
    if (!name.equals(ResourcePattern.WILDCARD)) {
      ballot.count(rules.get(new ResourcePattern(type, ResourcePattern.WILDCARD, false)));
    }
    for (int length = 1; length <= Math.min(longestPrefix, name.length()); length++) {
      if (prefixLengths.contains(length)) {
        ballot.count(rules.get(new ResourcePattern(type, name.substring(0, length), true)));
      }
    }
    return ballot.result();
  }

  /** Combines the ACLs that cover one resource. A DENY overrides every ALLOW. */
  private static final class Ballot {
    private final String principal;
    private final String host;
    private final Operation operation;
    private boolean any;
    private boolean allowed;
    private boolean denied;

    Ballot(String principal, String host, Operation operation) {
      this.principal = principal;
      this.host = host;
      this.operation = operation;
    }

    void count(@Nullable Set<AccessRule> list) {
      if (list == null) {
        return;
      }
      for (AccessRule rule : list) {
        any = true;
        if (rule.isAbout(principal, host)) {
          allowed |= rule.allows() && rule.operation().grants(operation);
          denied |= !rule.allows() && rule.operation().forbids(operation);
        }
      }
    }

    Decision result() {
      if (!any) {
        return Decision.NO_RULES;
      }
      return allowed && !denied ? Decision.ALLOWED : Decision.DENIED;
    }
  }

  /**
   * Returns whether the principal may perform the operation on at least one resource of a type
   * (KIP-679). This holds if there is an ALLOW pattern that no DENY pattern fully covers.
   */
  public boolean allowsAny(String principal, String host, Operation operation, ResourceType type) {
    Set<ResourcePattern> denied = new HashSet<>();
    Set<ResourcePattern> allowed = new HashSet<>();
    rules.forEach(
        (pattern, list) -> {
          if (pattern.type() == type) {
            for (AccessRule rule : list) {
              if (rule.isAbout(principal, host)) {
                if (rule.allows() && rule.operation().grants(operation)) {
                  allowed.add(pattern);
                } else if (!rule.allows() && rule.operation().forbids(operation)) {
                  denied.add(pattern);
                }
              }
            }
          }
        });
    return allowed.stream().anyMatch(one -> denied.stream().noneMatch(no -> outweighs(no, one)));
  }

  /** Returns whether a wildcard ACL denies the operation on every resource of a type. */
  public boolean deniesAll(String principal, String host, Operation operation, ResourceType type) {
    return rules
        .getOrDefault(new ResourcePattern(type, ResourcePattern.WILDCARD, false), Set.of())
        .stream()
        .anyMatch(
            rule ->
                !rule.allows()
                    && rule.isAbout(principal, host)
                    && rule.operation().forbids(operation));
  }

  private static boolean outweighs(ResourcePattern denied, ResourcePattern allowed) {
    return denied.prefixed()
        ? allowed.name().startsWith(denied.name())
        : denied.name().equals(ResourcePattern.WILDCARD)
            || (!allowed.prefixed() && denied.name().equals(allowed.name()));
  }
}
