package io.castellan.server.zk.pipeline;

import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks the client requests that this server has forwarded to the leader. A forwarded write comes
 * back as a transaction and is matched by session ID and cxid, in the order in which the session
 * sent it. Transactions that the same session submitted through another server are skipped. Owned
 * by the ensemble lane.
 */
public final class ForwardedZkRequestTracker {
  private final Map<Long, Deque<Write>> writes = new HashMap<>();
  private final Deque<Sync> syncs = new ArrayDeque<>();
  private final Map<Long, Deque<RevalidationCallback>> revalidations = new HashMap<>();

  private record Write(int cxid, ZkWriteCallback callback) {}

  private record Sync(Runnable onSynced, Runnable onLost) {}

  /** Receives the result of a session revalidation. */
  @FunctionalInterface
  public interface RevalidationCallback {
    /** Called when the leader has responded whether the session is still alive. */
    void onRevalidated(boolean alive);
  }

  void add(ZkWriteRequest request, ZkWriteCallback callback) {
    writes
        .computeIfAbsent(request.sessionId(), id -> new ArrayDeque<>(2))
        .add(new Write(request.cxid(), callback));
  }

  void addSync(Runnable onSynced, Runnable onLost) {
    syncs.add(new Sync(onSynced, onLost));
  }

  void addRevalidation(long sessionId, RevalidationCallback callback) {
    revalidations.computeIfAbsent(sessionId, id -> new ArrayDeque<>(1)).add(callback);
  }

  void onApplied(PreparedZkTxn txn) {
    if (writes.isEmpty()) {
      return;
    }
    TxnHeader header = txn.txn().header();
    Deque<Write> sessionWrites = writes.get(header.sessionId());
    if (sessionWrites != null && sessionWrites.element().cxid == header.cxid()) {
      Write done = sessionWrites.remove();
      if (sessionWrites.isEmpty()) {
        writes.remove(header.sessionId());
      }
      done.callback.onApplied(txn);
    }
  }

  void onSynced() {
    Sync first = syncs.poll();
    if (first != null) {
      first.onSynced.run();
    }
  }

  void onSessionRevalidated(long sessionId, boolean alive) {
    Deque<RevalidationCallback> waiting = revalidations.remove(sessionId);
    if (waiting == null) {
      return;
    }
    RevalidationCallback first = waiting.remove();
    if (!waiting.isEmpty()) {
      revalidations.put(sessionId, waiting);
    }
    first.onRevalidated(alive);
  }

  /** Fails or discards all pending requests after the leader is lost. */
  void clear() {
    List<Write> lostWrites = writes.values().stream().flatMap(Deque::stream).toList();
    List<Sync> lostSyncs = List.copyOf(syncs);
    writes.clear();
    syncs.clear();
    revalidations.clear();
    lostWrites.forEach(write -> write.callback.onLost());
    lostSyncs.forEach(sync -> sync.onLost.run());
  }

  int pendingRevalidations() {
    int count = 0;
    for (Deque<RevalidationCallback> waiting : revalidations.values()) {
      count += waiting.size();
    }
    return count;
  }
}
