package io.castellan.server.zk.peer;

import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.server.zk.txn.WriteRequest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The callbacks of writes that have not been applied yet. Locally planned writes are matched by
 * zxid, and writes forwarded to the leader by session and cxid. Owned by the ensemble lane.
 */
final class Answers {
  private final Deque<Waiting> planned = new ArrayDeque<>();
  private final Forwarded forwarded = new Forwarded();

  private record Waiting(long zxid, Completion completion) {}

  void onPlanned(long zxid, Completion completion) {
    planned.add(new Waiting(zxid, completion));
  }

  void onForwarded(WriteRequest request, Completion completion) {
    forwarded.add(request, completion);
  }

  Forwarded forwarded() {
    return forwarded;
  }

  void onApplied(PlannedTxn txn) {
    Waiting first = planned.peek();
    if (first != null && first.zxid == txn.zxid()) {
      planned.remove();
      first.completion.onApplied(txn);
    } else {
      forwarded.onApplied(txn);
    }
  }

  /** Fails all pending requests when the role ends. */
  void clear() {
    List<Waiting> lost = List.copyOf(planned);
    planned.clear();
    lost.forEach(next -> next.completion.onLost());
    forwarded.clear();
  }
}
