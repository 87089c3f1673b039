package io.castellan.server.zk.txn;

import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.auth.ZnodeAclDecisionCache;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks ACLs for the write request that is being prepared. Owned by the leader's ensemble lane.
 *
 * <p>All operations of a multi share one cache of permission decisions. An ACL entry with the
 * {@code auth} scheme is expanded into the client's identities, and the total size of these
 * expansions is limited per request.
 */
final class ZkWriteAclChecker {
  private static final Logger log = LoggerFactory.getLogger(ZkWriteAclChecker.class);

  private final ZkAclChecker aclChecker;
  private final ZnodeAclDecisionCache cache;
  private final int maxExpansionBytes;
  private long expansionBytes;

  ZkWriteAclChecker(ZkAclChecker aclChecker, int maxExpansionBytes) {
    this.aclChecker = aclChecker;
    this.cache = new ZnodeAclDecisionCache(aclChecker);
    this.maxExpansionBytes = maxExpansionBytes;
  }

  boolean allows(List<Acl> acl, Permission permission, List<Id> identities) {
    return cache.allows(acl, permission, identities);
  }

  ZkAclChecker.ResolvedAcl resolve(List<Acl> requested, PrepareContext context) {
    ZkAclChecker.ResolvedAcl resolved =
        aclChecker.resolve(requested, context.identities(), maxExpansionBytes - expansionBytes);
    expansionBytes += resolved.expansionBytes();
    if (expansionBytes > maxExpansionBytes) {
      log.warn(
          "Rejected a ZooKeeper request whose ACLs are too large once the auth scheme is expanded to the client's identities; split the request or raise -D{}"
              + " limit={} identities={} session=0x{}",
          ZkRequestLimits.ACL_EXPANSION_BYTES,
          maxExpansionBytes,
          context.identities().size(),
          Long.toHexString(context.request().sessionId()));
    }
    return resolved;
  }

  /**
   * Clears the per-request state before the next request is prepared. That state is the cache of
   * ACL check results and the number of bytes added by expanding {@code auth} ACL entries.
   */
  void reset() {
    cache.clear();
    expansionBytes = 0;
  }
}
