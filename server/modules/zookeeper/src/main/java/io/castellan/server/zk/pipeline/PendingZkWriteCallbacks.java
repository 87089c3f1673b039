package io.castellan.server.zk.pipeline;

import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.server.zk.txn.ZkWriteRequest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The callbacks of writes that have not been applied yet. Writes that this server prepared itself
 * are matched by zxid, and writes forwarded to the leader by session and cxid. Owned by the
 * ensemble lane.
 */
final class PendingZkWriteCallbacks {
  private final Deque<PlannedWrite> planned = new ArrayDeque<>();
  private final ForwardedZkRequestTracker forwarded = new ForwardedZkRequestTracker();

  private record PlannedWrite(long zxid, ZkWriteCallback callback) {}

  void onPlanned(long zxid, ZkWriteCallback callback) {
    planned.add(new PlannedWrite(zxid, callback));
  }

  void onForwarded(ZkWriteRequest request, ZkWriteCallback callback) {
    forwarded.add(request, callback);
  }

  ForwardedZkRequestTracker forwarded() {
    return forwarded;
  }

  void onApplied(PreparedZkTxn txn) {
    PlannedWrite first = planned.peek();
    if (first != null && first.zxid == txn.zxid()) {
      planned.remove();
      first.callback.onApplied(txn);
    } else {
      forwarded.onApplied(txn);
    }
  }

  /**
   * Fails all pending requests when this server's current role, such as leader or follower, ends.
   */
  void clear() {
    List<PlannedWrite> lost = List.copyOf(planned);
    planned.clear();
    lost.forEach(write -> write.callback.onLost());
    forwarded.clear();
  }
}
