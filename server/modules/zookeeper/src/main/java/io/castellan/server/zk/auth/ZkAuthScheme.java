package io.castellan.server.zk.auth;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Id;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An authentication scheme, which authenticates clients and matches their ids against ACL entries.
 * It corresponds to Apache ZooKeeper's {@code AuthenticationProvider}. Implementations are
 * immutable and thread-safe.
 */
public interface ZkAuthScheme {
  /** Returns the scheme name used in ids and ACLs. */
  String name();

  /**
   * Authenticates the credentials of an auth request.
   *
   * @param credentials the credentials from the request, possibly null
   * @param ip the client's IP address
   * @return the authenticated ids, or null on failure, in which case the connection is closed
   */
  @Nullable List<Id> authenticate(byte @Nullable [] credentials, String ip);

  /** Returns whether the string is a valid id for an ACL entry of this scheme. */
  boolean isValid(String id);

  /** Returns the error for an ACL entry of this scheme whose id is null. */
  default KeeperError nullIdError() {
    return KeeperError.MARSHALLING_ERROR;
  }

  /** Returns whether a client's id matches the id of an ACL entry. */
  boolean matches(String clientId, String aclId);

  /**
   * Returns whether ids of this scheme identify a user. An ACL entry with the {@code auth} scheme
   * expands to the client's ids of such schemes.
   */
  boolean isAuthenticated();
}
