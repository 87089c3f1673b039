package io.castellan.server.zk.pipeline;

import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.server.zk.txn.WriteRequest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The callbacks of writes that have not been applied yet. Locally planned writes are matched by
 * zxid, and writes forwarded to the leader by session and cxid. Owned by the ensemble lane.
 */
final class PendingWrites {
  private final Deque<PlannedWrite> planned = new ArrayDeque<>();
  private final ForwardedRequests forwarded = new ForwardedRequests();

  private record PlannedWrite(long zxid, WriteCallback completion) {}

  void onPlanned(long zxid, WriteCallback completion) {
    planned.add(new PlannedWrite(zxid, completion));
  }

  void onForwarded(WriteRequest request, WriteCallback completion) {
    forwarded.add(request, completion);
  }

  ForwardedRequests forwarded() {
    return forwarded;
  }

  void onApplied(PlannedTxn txn) {
    PlannedWrite first = planned.peek();
    if (first != null && first.zxid == txn.zxid()) {
      planned.remove();
      first.completion.onApplied(txn);
    } else {
      forwarded.onApplied(txn);
    }
  }

  /** Fails all pending requests when the role ends. */
  void clear() {
    List<PlannedWrite> lost = List.copyOf(planned);
    planned.clear();
    lost.forEach(next -> next.completion.onLost());
    forwarded.clear();
  }
}
