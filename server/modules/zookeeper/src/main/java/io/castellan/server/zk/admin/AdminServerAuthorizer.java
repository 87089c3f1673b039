package io.castellan.server.zk.admin;

import io.castellan.server.http.HttpCall;
import io.castellan.server.zk.auth.IpAuthScheme;
import io.castellan.server.zk.auth.X509AuthScheme;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.auth.ZkAuthScheme;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes the AdminServer's snapshot and restore commands (ZOOKEEPER-4570). The caller must
 * authenticate with the header {@code Authorization: scheme credentials} as an identity that has
 * all permissions on the root znode.
 */
public final class AdminServerAuthorizer {
  static final int UNAUTHORIZED = 401;
  static final int FORBIDDEN = 403;

  private static final String AUTHORIZATION = "Authorization";
  private static final String X_FORWARDED_FOR = "X-Forwarded-For";

  private final ZkAclChecker acls;
  private final boolean trustForwardedFor;

  /**
   * Creates the authorizer.
   *
   * @param acls the ACL rules and authentication schemes that also apply to ZooKeeper clients
   * @param trustForwardedFor whether to take the client's address from the first entry of {@code
   *     X-Forwarded-For}
   */
  public AdminServerAuthorizer(ZkAclChecker acls, boolean trustForwardedFor) {
    this.acls = acls;
    this.trustForwardedFor = trustForwardedFor;
  }

  /**
   * Authenticates the caller.
   *
   * @return its ids, or null if authentication failed, in which case {@link #unauthorizedResponse}
   *     gives the response
   */
  @Nullable List<Id> authenticate(HttpCall call) {
    String header = call.header(AUTHORIZATION);
    if (header == null) {
      return null;
    }
    String[] parts = header.trim().split("\\s+", 2);
    byte[] credentials = parts.length < 2 ? new byte[0] : parts[1].getBytes(StandardCharsets.UTF_8);
    ZkAuthScheme scheme = acls.schemes().find(parts[0]);
    X500Principal subject = call.certificateSubject();
    if (scheme instanceof X509AuthScheme x509Scheme && subject != null) {
      return x509Scheme.identities(subject);
    }
    // The ip scheme needs no credentials because it uses the client's address.
    boolean needsNoCredentials = parts[0].equals(IpAuthScheme.NAME);
    if (scheme == null || (credentials.length == 0 && !needsNoCredentials)) {
      return null;
    }
    List<Id> ids = scheme.authenticate(credentials, clientAddress(call));
    // Some schemes, such as ensemble, succeed without producing an id. Treat that as a failed
    // authentication.
    return ids == null || ids.isEmpty() ? null : ids;
  }

  private String clientAddress(HttpCall call) {
    String forwarded = trustForwardedFor ? call.header(X_FORWARDED_FOR) : null;
    return forwarded == null ? call.remoteAddress() : forwarded.split(",", 2)[0].trim();
  }

  /** Returns the 401 response for a caller that failed to authenticate. */
  CommandResponse unauthorizedResponse(HttpCall call) {
    return CommandResponse.error(
        UNAUTHORIZED,
        call.header(AUTHORIZATION) == null
            ? "Auth info is missing for the command"
            : "Not authenticated");
  }

  /** Returns whether the ACL grants every permission to the given identities. */
  boolean hasAllPermissions(List<Acl> acl, List<Id> identities) {
    for (Permission permission : Permission.values()) {
      if (!acls.allows(acl, permission, identities)) {
        return false;
      }
    }
    return true;
  }
}
