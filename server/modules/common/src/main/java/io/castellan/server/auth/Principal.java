package io.castellan.server.auth;

/**
 * The identity that makes a request, in the form used by ACLs and logs: {@code User:alice}.
 *
 * @param type the principal type; always {@code User} for principals that the broker authenticates
 * @param name the name within that type
 */
public record Principal(String type, String name) {
  /** The principal type of every authenticated client. */
  public static final String USER = "User";

  /** The principal of an unauthenticated client. */
  public static final Principal ANONYMOUS = new Principal(USER, "ANONYMOUS");

  @Override
  public String toString() {
    return type + ":" + name;
  }
}
