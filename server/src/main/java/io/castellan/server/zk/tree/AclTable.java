package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Makes equal access control lists the same object: a tree has millions of nodes and a handful of
 * lists. Owned by the ensemble lane.
 *
 * <p>A list goes when the last node and the last image that hold it are gone; no count can be
 * wrong. The numbers that stand for lists in a snapshot are given out while it is written.
 */
public final class AclTable {
  /**
   * One list per hash code. A client can choose any number of lists with equal hash codes; these
   * are not shared, which costs some memory, where a chain of them would cost quadratic time.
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

  /** Returns an immutable list equal to this one, normally the same object for equal lists. */
  public List<Acl> intern(List<Acl> acl) {
    if (acl.isEmpty()) {
      return List.of();
    }
    if (acl.equals(Acl.OPEN)) {
      return Acl.OPEN;
    }
    while (collected.poll() instanceof Entry gone) {
      byHash.remove(gone.hash, gone);
    }
    int hash = acl.hashCode();
    Entry known = byHash.get(hash);
    List<Acl> list = known == null ? null : known.get();
    if (list == null || !list.equals(acl)) {
      list = List.copyOf(acl);
      byHash.put(hash, new Entry(list, hash, collected));
    }
    return list;
  }
}
