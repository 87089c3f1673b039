package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import java.util.IdentityHashMap;
import java.util.List;

/**
 * Counts the znodes that share each interned ACL, so that its heap counts once. Owned by the
 * ensemble lane.
 */
@SuppressWarnings("ReferenceEquality") // Most znodes share one instance of the open ACL.
final class AclUsage {
  private final IdentityHashMap<List<Acl>, Integer> counts = new IdentityHashMap<>();
  private long heapBytes;

  void add(List<Acl> acl) {
    if (acl != Acl.OPEN && counts.merge(acl, 1, Integer::sum) == 1) {
      heapBytes += HeapSizes.acl(acl);
    }
  }

  void remove(List<Acl> acl) {
    Integer count = acl == Acl.OPEN ? null : counts.remove(acl);
    if (count != null && count > 1) {
      counts.put(acl, count - 1);
    } else if (count != null) {
      heapBytes -= HeapSizes.acl(acl);
    }
  }

  boolean contains(List<Acl> acl) {
    return acl == Acl.OPEN || counts.containsKey(acl);
  }

  long heapBytes() {
    return heapBytes;
  }
}
