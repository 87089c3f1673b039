package io.castellan.server.zk.admin;

import io.castellan.server.http.HttpCall;
import io.castellan.server.zk.auth.AclRules;
import io.castellan.server.zk.auth.AuthScheme;
import io.castellan.server.zk.auth.IpScheme;
import io.castellan.server.zk.auth.X509Scheme;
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
public final class AdminAccess {
  static final int UNAUTHORIZED = 401;
  static final int FORBIDDEN = 403;

  private static final String HEADER = "Authorization";
  private static final String FORWARDED = "X-Forwarded-For";

  private final AclRules acls;
  private final boolean behindProxies;

  /**
   * Creates the authorizer.
   *
   * @param acls the ACL rules and authentication schemes that also apply to ZooKeeper clients
   * @param behindProxies whether to take the client's address from the first entry of {@code
   *     X-Forwarded-For}
   */
  public AdminAccess(AclRules acls, boolean behindProxies) {
    this.acls = acls;
    this.behindProxies = behindProxies;
  }

  /**
   * Authenticates the caller.
   *
   * @return its ids, or null if authentication failed, in which case {@link #refusal} gives the
   *     response
   */
  @Nullable List<Id> identities(HttpCall call) {
    String header = call.header(HEADER);
    if (header == null) {
      return null;
    }
    String[] parts = header.trim().split("\\s+", 2);
    byte[] credentials = parts.length < 2 ? new byte[0] : parts[1].getBytes(StandardCharsets.UTF_8);
    AuthScheme scheme = acls.schemes().find(parts[0]);
    X500Principal subject = call.certificateSubject();
    if (scheme instanceof X509Scheme certificates && subject != null) {
      return certificates.identities(subject);
    }
    // the ip scheme uses the client's address
    boolean needsNone = parts[0].equals(IpScheme.NAME);
    if (scheme == null || (credentials.length == 0 && !needsNone)) {
      return null;
    }
    List<Id> proved = scheme.prove(credentials, address(call));
    return proved == null || proved.isEmpty() ? null : proved; // some schemes yield no id
  }

  private String address(HttpCall call) {
    String forwarded = behindProxies ? call.header(FORWARDED) : null;
    return forwarded == null ? call.remoteAddress() : forwarded.split(",", 2)[0].trim();
  }

  /** Returns the 401 response for a caller that failed to authenticate. */
  CommandAnswer refusal(HttpCall call) {
    return CommandAnswer.error(
        UNAUTHORIZED,
        call.header(HEADER) == null ? "Auth info is missing for the command" : "Not authenticated");
  }

  /** Returns whether the ACL grants every permission to the given identities. */
  boolean mayDoAll(List<Acl> root, List<Id> identities) {
    for (Permission permission : Permission.values()) {
      if (!acls.allows(root, permission, identities)) {
        return false;
      }
    }
    return true;
  }
}
