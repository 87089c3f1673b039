package io.castellan.server.ops;

/**
 * A Kafka ACL, with the protocol's codes for its resource type, pattern type and operation. It can
 * therefore represent the ACLs of any Kafka version.
 *
 * @param host a client address, or {@code *} for any
 * @param allows true for ALLOW, false for DENY
 */
public record KafkaAcl(
    Resource resource, String principal, String host, byte operation, boolean allows) {

  /** The resource pattern of an ACL. */
  public record Resource(byte type, byte patternType, String name) {}
}
