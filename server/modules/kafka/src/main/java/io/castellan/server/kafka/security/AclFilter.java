package io.castellan.server.kafka.security;

import org.jspecify.annotations.Nullable;

/**
 * The ACL filter of a DescribeAcls or DeleteAcls request.
 *
 * @param type the resource type code, or {@link #ANY}
 * @param name the resource name, or null for any
 * @param pattern the pattern type code: literal, prefixed, {@link #ANY} or {@link #MATCH}
 * @param principal null for any
 * @param host null for any
 * @param operation the operation code, or {@link #ANY}
 * @param permission the permission type code, or {@link #ANY}
 */
public record AclFilter(
    byte type,
    @Nullable String name,
    byte pattern,
    @Nullable String principal,
    @Nullable String host,
    byte operation,
    byte permission) {
  /** The protocol code of {@code ANY}, which makes a filter field match every value. */
  public static final byte ANY = 1;

  /**
   * The pattern type that matches every literal, wildcard or prefixed pattern that covers the name.
   */
  public static final byte MATCH = 2;

  private static final byte PREFIXED = 4;

  /**
   * Returns whether this ACL filter's resource type, pattern type, operation and permission type
   * are all valid protocol codes.
   */
  public boolean isValid() {
    return (type == ANY || ResourceType.fromCode(type) != null)
        && pattern >= ANY
        && pattern <= PREFIXED
        && (operation == ANY || KafkaAclOperation.fromCode(operation) != null)
        && (permission == ANY || KafkaAclEntry.isPermission(permission));
  }

  /** Returns whether the filter matches the resource pattern. */
  public boolean matches(ResourcePattern resource) {
    if (type != ANY && type != resource.type().code()) {
      return false;
    }
    if (pattern == MATCH) {
      return name == null || resource.covers(name);
    }
    return (pattern == ANY || pattern == resource.patternCode())
        && (name == null || name.equals(resource.name()));
  }

  /** Returns whether the filter matches the entry, without regard to its resource pattern. */
  public boolean matches(KafkaAclEntry entry) {
    return (principal == null || principal.equals(entry.principal()))
        && (host == null || host.equals(entry.host()))
        && (operation == ANY || operation == entry.operation().code())
        && (permission == ANY || permission == entry.permissionCode());
  }
}
