package io.castellan.server.zk.heap;

import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.zk.tree.HeapSizes;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.txn.CreateContainerTxn;
import io.castellan.zk.protocol.txn.CreateTtlTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.DeleteTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import io.castellan.zk.protocol.txn.SetAclTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.Txn;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Loads a tree for as long as the heap has room. After that it drops the tree and only adds up the
 * rest of the data, so that {@link #check} can name the heap that it needs. Used by one thread.
 *
 * <p>An OutOfMemoryError cannot be caught instead, because the JVM is told to exit on one.
 */
public final class BoundedTreeLoader {
  private static final int CHECK_INTERVAL_BYTES = 1 << 20;

  /** What the rest of the node allocates after the tree is loaded. */
  private static final int STARTUP_BYTES = 8 << 20;

  private static final int LARGE_DATA_BYTES = 1024;

  private final ZnodeTree tree;
  private final LongPredicate hasRoom;

  /** The large data in the transactions that were only added up, by the hash of the path. */
  private final Map<Integer, Long> largeData = new HashMap<>();

  private long bytes;
  private long peakBytes;
  private long nextCheckBytes;
  private boolean dropped;

  public BoundedTreeLoader(ZnodeTree tree) {
    this(tree, BoundedTreeLoader::heapHasRoom);
  }

  /** Creates a loader that asks {@code hasRoom} with the bytes loaded so far. */
  BoundedTreeLoader(ZnodeTree tree, LongPredicate hasRoom) {
    this.tree = tree;
    this.hasRoom = hasRoom;
  }

  /** Asks the JVM and not the budget, because data over the budget must load if it fits. */
  private static boolean heapHasRoom(long loadedBytes) {
    return loadedBytes + StateBudget.PROCESS.used() < Runtime.getRuntime().maxMemory() / 2
        || !LoadGuard.lacksRoom(STARTUP_BYTES);
  }

  public void beginLoad(long zxid) {
    tree.beginLoad(zxid);
    bytes = 0;
    peakBytes = 0;
    nextCheckBytes = CHECK_INTERVAL_BYTES;
    dropped = false;
  }

  public void loadSession(long sessionId, int timeoutMs) {
    if (fits(bytes + HeapSizes.SESSION)) {
      tree.loadSession(sessionId, timeoutMs);
    }
  }

  /** Returns the list to keep for an entry of the snapshot's ACL table. */
  public List<Acl> loadAcl(List<Acl> acl) {
    return fits(bytes + HeapSizes.acl(acl)) ? tree.acls().intern(acl) : List.of();
  }

  public void loadNode(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    if (fits(bytes + HeapSizes.znode(path, data, stat.ephemeralOwner() == 0))) {
      tree.loadNode(path, data, acl, stat);
    }
  }

  /** Finishes the snapshot, and returns whether the tree has it. */
  public boolean endLoad() {
    if (!dropped) {
      tree.endLoad();
    }
    return !dropped;
  }

  /** Applies a logged transaction, and returns whether the tree has it. */
  public boolean replay(LoggedTxn txn) {
    if (dropped) {
      return fits(bytes + growth(txn.txn()));
    }
    tree.apply(txn);
    return fits(tree.heapBytes() + (long) HeapSizes.SESSION * tree.sessions().size());
  }

  /**
   * Throws {@link HeapTooSmallException} if the tree was dropped.
   *
   * @param source where the data came from
   */
  public void check(String source) {
    if (dropped) {
      throw new HeapTooSmallException(source, Math.max(peakBytes, StateBudget.PROCESS.used()));
    }
  }

  private boolean fits(long newBytes) {
    bytes = newBytes;
    peakBytes = Math.max(peakBytes, bytes);
    if (!dropped && bytes >= nextCheckBytes) {
      // Near the limit each check is a full collection, so a large heap checks in larger steps.
      nextCheckBytes = bytes + Math.max(CHECK_INTERVAL_BYTES, bytes / 64);
      if (!hasRoom.test(bytes)) {
        dropped = true;
        tree.beginLoad(0);
        tree.endLoad();
      }
    }
    return !dropped;
  }

  /** Estimates a transaction's effect without the tree. */
  private long growth(Txn txn) {
    return switch (txn) {
      case MultiTxn multi -> multi.parts().stream().mapToLong(part -> growth(part.txn())).sum();
      case CreateTxn create ->
          created(create.path(), create.data(), create.acl(), !create.ephemeral());
      case CreateContainerTxn create -> created(create.path(), create.data(), create.acl(), false);
      case CreateTtlTxn create -> created(create.path(), create.data(), create.acl(), false);
      case SetDataTxn set -> replaceLargeData(set.path(), set.data());
      case SetAclTxn set -> HeapSizes.acl(set.acl());
      case DeleteTxn delete ->
          replaceLargeData(delete.path(), null) - HeapSizes.znode(delete.path(), null, true);
      default -> 0;
    };
  }

  private long created(String path, byte @Nullable [] data, List<Acl> acl, boolean persistent) {
    replaceLargeData(path, data);
    return HeapSizes.znode(path, data, persistent) + HeapSizes.acl(acl);
  }

  private long replaceLargeData(String path, byte @Nullable [] data) {
    long size = data == null || data.length < LARGE_DATA_BYTES ? 0 : HeapSizes.data(data);
    Long before =
        size == 0 ? largeData.remove(path.hashCode()) : largeData.put(path.hashCode(), size);
    return size - (before == null ? 0 : before);
  }
}
