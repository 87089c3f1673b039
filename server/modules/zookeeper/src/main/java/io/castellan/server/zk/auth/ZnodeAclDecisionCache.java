package io.castellan.server.zk.auth;

import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Caches the results of permission checks on ACLs with many entries. A request that accesses the
 * same znode many times then scans the ACL only once. Cached entries keep ACLs from being garbage
 * collected, so the caller clears the cache after each batch of work. Owned by one thread.
 */
public final class ZnodeAclDecisionCache {
  /**
   * The largest number of comparisons (ACL entries times client ids) for which a permission check
   * skips the cache. Up to this size, scanning the ACL is cheaper than a cache lookup.
   */
  private static final int MAX_UNCACHED_PAIRS = 16;

  private final ZkAclChecker aclChecker;
  private Map<Key, Boolean> decisions = new HashMap<>();

  /**
   * The key of a cached permission check. The ACL and the list of client ids are immutable and are
   * compared by reference, because comparing their contents would cost as much as checking the ACL
   * again.
   */
  private record Key(List<Acl> acl, Permission permission, List<Id> identities) {
    @Override
    @SuppressWarnings("ReferenceEquality") // Comparing the lists would be slow.
    public boolean equals(Object other) {
      return other instanceof Key key
          && key.acl == acl
          && key.permission == permission
          && key.identities == identities;
    }

    @Override
    public int hashCode() {
      return System.identityHashCode(acl) ^ System.identityHashCode(identities) ^ permission.bit();
    }
  }

  /** Creates an empty cache in front of the given ACL checker. */
  public ZnodeAclDecisionCache(ZkAclChecker aclChecker) {
    this.aclChecker = aclChecker;
  }

  /**
   * Returns whether the ACL grants the permission, as {@link ZkAclChecker#allows} does. The result
   * is cached if the ACL has many entries.
   */
  public boolean allows(List<Acl> acl, Permission permission, List<Id> identities) {
    if ((long) acl.size() * Math.max(1, identities.size()) <= MAX_UNCACHED_PAIRS) {
      return aclChecker.allows(acl, permission, identities);
    }
    return decisions.computeIfAbsent(
        new Key(acl, permission, identities),
        key -> aclChecker.allows(acl, permission, identities));
  }

  /** Clears the cached results of ACL checks. */
  public void clear() {
    if (!decisions.isEmpty()) {
      decisions = new HashMap<>();
    }
  }
}
