package io.castellan.server.kafka.security;

import io.castellan.server.auth.Principal;
import java.util.Map;

/**
 * One access control entry of a resource pattern.
 *
 * @param principal such as {@code User:alice}, or {@code User:*} for all users
 * @param host the client address, or {@code *} for any
 * @param allows true for ALLOW, false for DENY
 */
public record KafkaAclEntry(
    String principal, String host, KafkaAclOperation operation, boolean allows) {
  private static final String WILDCARD_PRINCIPAL = Principal.USER + ":*";
  private static final String WILDCARD_HOST = "*";
  private static final byte DENY = 2;
  private static final byte ALLOW = 3;

  /** Returns the protocol code of the permission type. */
  public byte permissionCode() {
    return allows ? ALLOW : DENY;
  }

  /** Returns whether the protocol code is ALLOW or DENY. */
  public static boolean isPermission(byte code) {
    return code == ALLOW || code == DENY;
  }

  /** Returns whether the protocol code is ALLOW. */
  public static boolean isAllow(byte code) {
    return code == ALLOW;
  }

  boolean appliesTo(String clientPrincipal, String clientHost, Map<String, AddressRange> ranges) {
    if (!principal.equals(clientPrincipal) && !principal.equals(WILDCARD_PRINCIPAL)) {
      return false;
    }
    AddressRange range = ranges.get(host);
    return range == null
        ? host.equals(clientHost) || host.equals(WILDCARD_HOST)
        : range.contains(clientHost);
  }
}
