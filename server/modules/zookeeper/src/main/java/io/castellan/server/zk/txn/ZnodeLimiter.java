package io.castellan.server.zk.txn;

import io.castellan.server.heap.StateKind;
import io.castellan.server.zk.heap.Priority;
import io.castellan.server.zk.heap.StateGate;
import io.castellan.server.zk.heap.StateMeter;
import io.castellan.server.zk.tree.HeapSizes;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.txn.CreateContainerTxn;
import io.castellan.zk.protocol.txn.CreateTtlTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.SetAclTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.Txn;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the writes for which the heap has no room, counting those in flight. Owned by the
 * leader's ensemble lane, for one term.
 */
final class ZnodeLimiter {
  private final StateMeter meter;
  private final StateGate znodes;
  private final StateGate ephemerals;

  /** The new ACLs of the writes in flight. The tree counts an ACL only once it is applied. */
  private final Deque<PendingAcl> pendingAcls = new ArrayDeque<>();

  private long pendingAclBytes;

  private record PendingAcl(long zxid, long bytes) {}

  ZnodeLimiter(StateMeter meter) {
    this.meter = meter;
    this.znodes = new StateGate(meter.budget(), StateKind.ZNODES);
    this.ephemerals = new StateGate(meter.budget(), StateKind.EPHEMERAL_ZNODES);
  }

  /**
   * Returns whether there is room for an operation that has changed {@code before} into the
   * context's tree.
   */
  boolean admits(PrepareContext context, ImmutableDataTree before, Txn txn) {
    return switch (txn) {
      case CreateTxn create -> admitsCreate(context, before, create.path(), create.data());
      case CreateContainerTxn create -> admitsCreate(context, before, create.path(), create.data());
      case CreateTtlTxn create -> admitsCreate(context, before, create.path(), create.data());
      case SetAclTxn set -> admits(context, before, set.path(), 0, () -> Priority.EXISTING);
      case SetDataTxn set when !set.path().equals(ImmutableDataTree.CONFIG) -> {
        Znode old = before.find(set.path());
        int oldLength = old == null ? 0 : old.dataBytes();
        // While a slow snapshot keeps the old data alive, new data of the same size is growth too.
        long heldBytes = meter.excessHeldBytes() > 0 ? HeapSizes.data(set.data()) : 0;
        yield admits(
            context,
            before,
            set.path(),
            heldBytes,
            () -> Priority.ofSetData(set.path(), set.data(), heldBytes > 0 ? 0 : oldLength));
      }
      default -> true;
    };
  }

  private boolean admitsCreate(
      PrepareContext context, ImmutableDataTree before, String path, byte @Nullable [] data) {
    return admits(context, before, path, 0, () -> Priority.ofCreate(path, data));
  }

  private boolean admits(
      PrepareContext context,
      ImmutableDataTree before,
      String path,
      long heldBytes,
      Supplier<Priority> priority) {
    ZnodeTree applied = context.pending().applied();
    ImmutableDataTree after = context.image();
    Znode node = after.find(path);
    List<Acl> acl = node == null ? List.of() : node.acl();
    long aclBytes = applied.newAclBytes(acl);
    if (after.heapBytes() + aclBytes + heldBytes <= before.heapBytes()) {
      return true;
    }
    while (!pendingAcls.isEmpty() && pendingAcls.element().zxid() <= applied.lastZxid()) {
      pendingAclBytes -= pendingAcls.remove().bytes();
    }
    meter.update();
    long extraBytes = pendingAclBytes + aclBytes + heldBytes;
    long ephemeralBytes = applied.image().ephemeralBytes();
    long ephemeralGrowth = after.ephemeralBytes() - ephemeralBytes;
    long counted = applied.heapBytes() - ephemeralBytes;
    boolean admitted;
    if (node != null && node.isEphemeral()) {
      // A new ACL counts as a persistent znode's, because it may outlive this one.
      admitted =
          ephemerals.admits(ephemeralBytes, after.ephemeralBytes() + heldBytes, priority)
              && (aclBytes == 0 || znodes.admits(counted, counted + extraBytes, priority));
    } else {
      long growth = after.heapBytes() - applied.image().heapBytes() - ephemeralGrowth;
      admitted = znodes.admits(counted, counted + growth + extraBytes, priority);
    }
    if (admitted && aclBytes > 0) {
      pendingAcls.add(new PendingAcl(context.zxid(), aclBytes));
      pendingAclBytes += aclBytes;
    }
    return admitted;
  }
}
