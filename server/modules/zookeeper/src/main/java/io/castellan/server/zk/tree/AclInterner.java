package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Interns ACLs so that equal lists share one object. A data tree can have millions of znodes but
 * usually has few distinct ACLs. Owned by the ensemble lane.
 *
 * <p>Entries are weak references, so an ACL is garbage-collected once no znode in any version of
 * the tree uses it. Unlike Apache ZooKeeper's ACL cache, this class keeps no reference counts or
 * ACL ids; the snapshot writer assigns the ids.
 */
public final class AclInterner {
  /**
   * The interned ACLs, at most one per hash code. An ACL whose hash code collides with another's is
   * not shared, which costs some memory. Chaining collisions instead would let a client cause
   * quadratic lookup time by creating many colliding ACLs.
   */
  private final Map<Integer, Entry> byHash = new HashMap<>();

  private final ReferenceQueue<List<Acl>> collected = new ReferenceQueue<>();

  private static final class Entry extends WeakReference<List<Acl>> {
    private final int hash;

    Entry(List<Acl> list, int hash, ReferenceQueue<List<Acl>> queue) {
      super(list, queue);
      this.hash = hash;
    }
  }

  /**
   * Returns an immutable ACL list equal to the argument. Equal arguments normally yield the same
   * shared object.
   */
  public List<Acl> intern(List<Acl> acl) {
    if (acl.isEmpty()) {
      return List.of();
    }
    if (acl.equals(Acl.OPEN)) {
      return Acl.OPEN;
    }
    while (collected.poll() instanceof Entry stale) {
      byHash.remove(stale.hash, stale);
    }
    int hash = acl.hashCode();
    Entry existing = byHash.get(hash);
    List<Acl> list = existing == null ? null : existing.get();
    if (list == null || !list.equals(acl)) {
      list = List.copyOf(acl);
      byHash.put(hash, new Entry(list, hash, collected));
    }
    return list;
  }
}
