package io.castellan.server.zk.request;

import io.castellan.server.zk.audit.AuditLog;
import io.castellan.server.zk.auth.AuthScheme;
import io.castellan.server.zk.auth.EnsembleScheme;
import io.castellan.server.zk.auth.IpScheme;
import io.castellan.server.zk.auth.X509Scheme;
import io.castellan.zk.protocol.data.Id;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The authenticated ids of one connection: initially its IP address, plus every id that it
 * authenticates later. Owned by the ensemble lane.
 */
final class Identities {
  /** The result of an auth request. */
  enum Result {
    AUTHENTICATED,
    FAILED,
    /** The client named another ensemble. */
    WRONG_ENSEMBLE,
    /** The connection would have too many identities, or too long ones. */
    LIMIT_EXCEEDED
  }

  private final ClientSettings settings;
  private final String ip;
  private List<Id> all;

  Identities(ClientSettings settings, String ip) {
    this.settings = settings;
    this.ip = ip;
    this.all = List.of(new Id(IpScheme.NAME, ip));
  }

  /** Returns the current ids as an immutable list. */
  List<Id> all() {
    return all;
  }

  /** Returns the client's details for the audit log. */
  AuditLog.Asker asker(long sessionId, List<Id> asking) {
    return new AuditLog.Asker(sessionId, ip, asking);
  }

  /** Authenticates the credentials of an auth request and adds the resulting ids. */
  Result authenticate(String schemeName, byte @Nullable [] credentials) {
    AuthScheme scheme = settings.acls().schemes().find(schemeName);
    if (scheme instanceof X509Scheme) {
      // The TLS handshake has verified the certificate and added its subject.
      boolean hasCertificate = all.stream().anyMatch(id -> id.scheme().equals(X509Scheme.NAME));
      return hasCertificate ? Result.AUTHENTICATED : Result.FAILED;
    }
    List<Id> proved = scheme == null ? null : scheme.prove(credentials, ip);
    if (proved == null) {
      return scheme instanceof EnsembleScheme ? Result.WRONG_ENSEMBLE : Result.FAILED;
    }
    List<Id> grown = with(proved);
    if (grown.size() > all.size() && exceedsLimits(grown)) {
      return Result.LIMIT_EXCEEDED;
    }
    all = grown;
    return Result.AUTHENTICATED;
  }

  private boolean exceedsLimits(List<Id> identities) {
    long bytes = 0;
    for (Id id : identities) {
      bytes +=
          Id.MIN_BYTES + id.scheme().length() + id.id().getBytes(StandardCharsets.UTF_8).length;
    }
    return identities.size() > settings.limits().maxIdentities()
        || bytes > settings.limits().maxIdentityBytes();
  }

  /** Adds ids from TLS or SASL, ignoring duplicates. */
  void add(List<Id> proved) {
    all = with(proved);
  }

  private List<Id> with(List<Id> proved) {
    if (all.containsAll(proved)) {
      return all;
    }
    List<Id> grown = new ArrayList<>(all);
    for (Id id : proved) {
      if (!grown.contains(id)) {
        grown.add(id);
      }
    }
    return List.copyOf(grown);
  }

  /**
   * Returns whether the client has authenticated with one of the required schemes, if there are
   * any.
   */
  boolean suffice() {
    List<String> required = settings.requiredSchemes();
    if (required.isEmpty()) {
      return true;
    }
    for (Id id : all) {
      if (required.contains(id.scheme())) {
        return true;
      }
    }
    return false;
  }
}
