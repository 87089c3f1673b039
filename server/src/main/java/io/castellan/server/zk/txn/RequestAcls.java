package io.castellan.server.zk.txn;

import io.castellan.server.config.ZooRequestLimits;
import io.castellan.server.zk.auth.AclCache;
import io.castellan.server.zk.auth.AclRules;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks ACLs for the request that is being prepared. All operations of a multi share one cache and
 * one budget for the expansion of {@code auth}. Owned by the leader's ensemble lane.
 */
final class RequestAcls {
  private static final Logger log = LoggerFactory.getLogger(RequestAcls.class);

  private final AclRules rules;
  private final AclCache cache;
  private final int maxExpansionBytes;
  private long expansionBytes;

  RequestAcls(AclRules rules, int maxExpansionBytes) {
    this.rules = rules;
    this.cache = new AclCache(rules);
    this.maxExpansionBytes = maxExpansionBytes;
  }

  boolean allows(List<Acl> acl, Permission wanted, List<Id> identities) {
    return cache.allows(acl, wanted, identities);
  }

  AclRules.Resolved resolve(List<Acl> requested, PlanStep step) {
    AclRules.Resolved resolved =
        rules.resolve(requested, step.identities(), maxExpansionBytes - expansionBytes);
    expansionBytes += resolved.expansionBytes();
    if (expansionBytes > maxExpansionBytes) {
      log.warn(
          "Rejected a request whose auth ACL entries expand beyond the limit; split the request or"
              + " raise -D{} limit={} identities={} session=0x{}",
          ZooRequestLimits.ACL_EXPANSION_BYTES,
          maxExpansionBytes,
          step.identities().size(),
          Long.toHexString(step.request().sessionId()));
    }
    return resolved;
  }

  /** Resets the cache and the budget for the next request. */
  void reset() {
    cache.clear();
    expansionBytes = 0;
  }
}
