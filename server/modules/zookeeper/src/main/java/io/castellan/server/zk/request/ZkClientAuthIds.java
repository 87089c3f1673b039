package io.castellan.server.zk.request;

import io.castellan.server.zk.audit.ZkAuditLogger;
import io.castellan.server.zk.auth.EnsembleAuthScheme;
import io.castellan.server.zk.auth.IpAuthScheme;
import io.castellan.server.zk.auth.X509AuthScheme;
import io.castellan.server.zk.auth.ZkAuthScheme;
import io.castellan.zk.protocol.data.Id;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The authenticated ids of one connection: initially its IP address, plus every id that it
 * authenticates later. Owned by the ensemble lane.
 */
final class ZkClientAuthIds {
  /** The result of an auth request. */
  enum Result {
    AUTHENTICATED,
    FAILED,
    /** The client's {@code ensemble} auth request named a different ensemble than this one. */
    WRONG_ENSEMBLE,
    /**
     * Adding the new ids would exceed the limit on the number or length of the connection's auth
     * ids.
     */
    LIMIT_EXCEEDED
  }

  private final ZkSessionConfig config;
  private final String ip;
  private List<Id> ids;

  ZkClientAuthIds(ZkSessionConfig config, String ip) {
    this.config = config;
    this.ip = ip;
    this.ids = List.of(new Id(IpAuthScheme.NAME, ip));
  }

  /** Returns the connection's current auth ids as an immutable list. */
  List<Id> all() {
    return ids;
  }

  /** Returns the client's details for the audit log. */
  ZkAuditLogger.Requester auditRequester(long sessionId, List<Id> authIds) {
    return new ZkAuditLogger.Requester(sessionId, ip, authIds);
  }

  /** Authenticates the credentials of an auth request and adds the resulting ids. */
  Result authenticate(String schemeName, byte @Nullable [] credentials) {
    ZkAuthScheme scheme = config.acls().schemes().find(schemeName);
    if (scheme instanceof X509AuthScheme) {
      // An x509 auth request adds nothing: the TLS handshake has already verified any client
      // certificate and added its subject as an id.
      boolean hasCertificate = ids.stream().anyMatch(id -> id.scheme().equals(X509AuthScheme.NAME));
      return hasCertificate ? Result.AUTHENTICATED : Result.FAILED;
    }
    List<Id> newIds = scheme == null ? null : scheme.authenticate(credentials, ip);
    if (newIds == null) {
      return scheme instanceof EnsembleAuthScheme ? Result.WRONG_ENSEMBLE : Result.FAILED;
    }
    List<Id> combined = with(newIds);
    if (combined.size() > ids.size() && exceedsLimits(combined)) {
      return Result.LIMIT_EXCEEDED;
    }
    ids = combined;
    return Result.AUTHENTICATED;
  }

  private boolean exceedsLimits(List<Id> identities) {
    long bytes = 0;
    for (Id id : identities) {
      bytes +=
          Id.MIN_BYTES + id.scheme().length() + id.id().getBytes(StandardCharsets.UTF_8).length;
    }
    return identities.size() > config.limits().maxIdentities()
        || bytes > config.limits().maxIdentityBytes();
  }

  /**
   * Adds the auth ids that TLS or SASL authentication established for the connection, ignoring
   * duplicates.
   */
  void add(List<Id> newIds) {
    ids = with(newIds);
  }

  private List<Id> with(List<Id> newIds) {
    if (ids.containsAll(newIds)) {
      return ids;
    }
    List<Id> combined = new ArrayList<>(ids);
    for (Id id : newIds) {
      if (!combined.contains(id)) {
        combined.add(id);
      }
    }
    return List.copyOf(combined);
  }

  /**
   * Returns whether the client has authenticated with one of the required schemes, if there are
   * any.
   */
  boolean hasRequiredScheme() {
    List<String> required = config.requiredSchemes();
    if (required.isEmpty()) {
      return true;
    }
    for (Id id : ids) {
      if (required.contains(id.scheme())) {
        return true;
      }
    }
    return false;
  }
}
