package io.castellan.server.zk.auth;

import io.castellan.zk.protocol.data.Id;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code sasl} scheme, whose ids come from a SASL exchange instead of an auth request.
 *
 * @param anyUser an ACL id that matches every SASL user ({@code zookeeper.letAnySaslUserDoX}), or
 *     empty if there is none
 */
public record SaslAuthScheme(String anyUser) implements ZkAuthScheme {
  public static final String NAME = "sasl";

  private static final String SUPER = "super";

  @Override
  public String name() {
    return NAME;
  }

  /**
   * Always fails, because SASL clients authenticate with SASL requests instead of auth requests.
   */
  @Override
  public @Nullable List<Id> authenticate(byte @Nullable [] credentials, String ip) {
    return null;
  }

  /**
   * Returns whether the id is a well-formed Kerberos principal. A name without {@code @} is always
   * valid.
   */
  @Override
  public boolean isValid(String id) {
    int at = id.indexOf('@');
    if (at < 0) {
      return true;
    }
    int slash = id.indexOf('/');
    return id.indexOf('@', at + 1) < 0 && slash < at && id.indexOf('/', slash + 1) < 0;
  }

  /**
   * Returns whether a client's SASL id matches the id of an ACL entry. As in Apache ZooKeeper, the
   * user {@code super} matches every entry.
   */
  @Override
  public boolean matches(String clientId, String aclId) {
    return clientId.equals(SUPER)
        || clientId.equals(aclId)
        || (!anyUser.isEmpty() && aclId.equals(anyUser));
  }

  @Override
  public boolean isAuthenticated() {
    return true;
  }
}
