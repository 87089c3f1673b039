package io.castellan.server.kafka.security;

/**
 * The set of resources that an ACL applies to.
 *
 * @param name the resource name or prefix; a literal {@code *} matches all names
 * @param prefixed whether the name is a prefix (KIP-290)
 */
public record ResourcePattern(ResourceType type, String name, boolean prefixed) {
  /** The literal name that matches all resources. */
  public static final String WILDCARD = "*";

  private static final byte LITERAL = 3;
  private static final byte PREFIXED = 4;

  /** Returns the protocol code of the pattern type. */
  public byte patternCode() {
    return prefixed ? PREFIXED : LITERAL;
  }

  /** Returns whether the pattern matches the resource name. */
  public boolean covers(String resource) {
    return prefixed ? resource.startsWith(name) : name.equals(resource) || name.equals(WILDCARD);
  }

  /** Formats the pattern as {@code Topic:orders}, with {@code *} appended to a prefix. */
  @Override
  public String toString() {
    return type.znodeName() + ":" + name + (prefixed ? "*" : "");
  }
}
