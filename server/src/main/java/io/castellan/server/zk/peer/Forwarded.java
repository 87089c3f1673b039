package io.castellan.server.zk.peer;

import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.server.zk.txn.WriteRequest;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The requests that this server has forwarded to the leader for its clients. A session's writes
 * return in order, as transactions that carry the session ID and cxid. Transactions of the same
 * session that came through another server are skipped. Owned by the ensemble lane.
 */
public final class Forwarded {
  private final Map<Long, Deque<Write>> writes = new HashMap<>();
  private final Deque<Sync> syncs = new ArrayDeque<>();
  private final Map<Long, Deque<SessionAnswer>> resumes = new HashMap<>();

  private record Write(int cxid, Completion completion) {}

  private record Sync(Runnable then, Runnable lost) {}

  /** Receives the result of a session revalidation. */
  @FunctionalInterface
  public interface SessionAnswer {
    /** Called with the leader's response. */
    void onChecked(boolean alive);
  }

  void add(WriteRequest request, Completion completion) {
    writes
        .computeIfAbsent(request.sessionId(), id -> new ArrayDeque<>(2))
        .add(new Write(request.cxid(), completion));
  }

  void addSync(Runnable then, Runnable lost) {
    syncs.add(new Sync(then, lost));
  }

  void addResume(long sessionId, SessionAnswer answer) {
    resumes.computeIfAbsent(sessionId, id -> new ArrayDeque<>(1)).add(answer);
  }

  void onApplied(PlannedTxn planned) {
    if (writes.isEmpty()) {
      return;
    }
    TxnHeader header = planned.txn().header();
    Deque<Write> ofSession = writes.get(header.sessionId());
    if (ofSession != null && ofSession.element().cxid == header.cxid()) {
      Write done = ofSession.remove();
      if (ofSession.isEmpty()) {
        writes.remove(header.sessionId());
      }
      done.completion.onApplied(planned);
    }
  }

  void onSynced() {
    Sync first = syncs.poll();
    if (first != null) {
      first.then.run();
    }
  }

  void onSessionChecked(long sessionId, boolean alive) {
    Deque<SessionAnswer> waiting = resumes.remove(sessionId);
    if (waiting == null) {
      return;
    }
    SessionAnswer first = waiting.remove();
    if (!waiting.isEmpty()) {
      resumes.put(sessionId, waiting);
    }
    first.onChecked(alive);
  }

  /** Fails or discards all pending requests after the leader is lost. */
  void clear() {
    List<Write> lostWrites = writes.values().stream().flatMap(Deque::stream).toList();
    List<Sync> lostSyncs = List.copyOf(syncs);
    writes.clear();
    syncs.clear();
    resumes.clear();
    lostWrites.forEach(write -> write.completion.onLost());
    lostSyncs.forEach(sync -> sync.lost.run());
  }

  int pendingResumes() {
    int count = 0;
    for (Deque<SessionAnswer> waiting : resumes.values()) {
      count += waiting.size();
    }
    return count;
  }
}
