package io.castellan.server.zk.peer;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.ensemble.Looking;
import io.castellan.server.zk.ensemble.Role;
import io.castellan.server.zk.ensemble.Step;
import io.castellan.server.zk.metrics.LaneMetrics;
import io.castellan.server.zk.metrics.ThrottleMetrics;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.session.Session;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.tree.Change;
import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.server.zk.tree.WatchTable;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.server.zk.txn.WriteRequest;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.CreateSession;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import io.castellan.zk.protocol.txn.CreateSessionTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Drives the current Zab role: accepts writes, has them logged, applies commits, triggers watches
 * and completes the writes. This object and everything that it exposes are owned by the ensemble
 * lane.
 */
public final class Ensemble {
  private final Lane lane;
  private final ZnodeTree tree;
  private final SessionTracker sessions;
  private Role role;
  private final WatchTable watches = new WatchTable();
  private final TxnLogProxy logProxy;
  private final Outbound outbound;
  private final Snapshots snapshots;
  private final SessionEnd onSessionClosed;
  private final LaneMetrics metrics;
  private final ThrottleMetrics throttleMetrics;
  private final Answers answers = new Answers();

  /** Steps waiting to be executed, possibly behind a disk operation. */
  private final Deque<Step> steps = new ArrayDeque<>();

  private @Nullable MemberSteps member;
  private @Nullable Peers peers;
  private boolean steppingOrWaiting;
  private boolean serving = true;
  private boolean open = true;
  private boolean readOnly;

  /**
   * Creates the driver.
   *
   * @param lane the ensemble lane, not yet started
   * @param txnlog the transaction log lane, not yet started
   * @param onSessionClosed notified on the ensemble lane when a session closes
   */
  public Ensemble(
      Lane lane,
      Lane txnlog,
      ZnodeTree tree,
      SessionTracker sessions,
      Role role,
      TxnLogWriter writer,
      SnapshotTrigger trigger,
      Company company,
      Snapshots snapshots,
      SessionEnd onSessionClosed,
      ZooKeeperMetrics metrics) {
    this.lane = lane;
    this.tree = tree;
    this.sessions = sessions;
    this.role = role;
    this.snapshots = snapshots;
    this.onSessionClosed = onSessionClosed;
    this.logProxy =
        new TxnLogProxy(
            lane,
            txnlog,
            writer,
            trigger,
            company,
            metrics.log(),
            this::onForced,
            this::takeSnapshot);
    this.metrics = metrics.lane();
    this.throttleMetrics = metrics.throttles();
    watches.onTold(this.metrics::onWatchersTold);
    this.outbound = new Outbound(lane, logProxy);
  }

  /** Starts session expiry and gives every session its full timeout. Runs on the ensemble lane. */
  public void start() {
    long nowMs = lane.clock().monotonicMs();
    tree.sessions().forEach((id, timeoutMs) -> sessions.add(id, timeoutMs, nowMs));
    new SessionExpiry(
            lane,
            sessions,
            metrics,
            () -> serving && role.expiresSessions(),
            logProxy::takeHeldMs,
            session -> closeSession(session, 0, Completion.NOBODY),
            this::endLocalSession)
        .start();
  }

  public LaneMetrics metrics() {
    return metrics;
  }

  public ThrottleMetrics throttleMetrics() {
    return throttleMetrics;
  }

  public Lane lane() {
    return lane;
  }

  /** Returns the data tree, which reflects all applied transactions. */
  public ZnodeTree tree() {
    return tree;
  }

  public WatchTable watches() {
    return watches;
  }

  public SessionTracker sessions() {
    return sessions;
  }

  public Role role() {
    return role;
  }

  /** Submits a write. The callback runs once the write is applied to the tree. */
  public void propose(WriteRequest request, Completion completion) {
    if (!serving) {
      completion.onLost(); // the server is about to close the client's connection
      return;
    }
    List<Step> asked = role.onRequest(request, lane.clock().wallClockMs());
    if (!asked.isEmpty() && asked.get(0) instanceof Step.LogPlanned planned) {
      answers.onPlanned(planned.txn().zxid(), completion);
      metrics.onPlanned(planned.txn().done().changes().size());
    } else {
      answers.onForwarded(request, completion);
    }
    carryOut(asked);
  }

  /**
   * Proposes a closeSession, whether the client requested it or the session expired.
   *
   * @param session a session that is not already closing
   */
  public void closeSession(Session session, int cxid, Completion completion) {
    if (!serving) {
      // nothing would be proposed, and a session marked as closing never expires
      completion.onLost();
      return;
    }
    long startNanos = lane.clock().nanoTime();
    propose(WriteRequest.closeSession(session.id(), cxid), completion);
    metrics.onCloseSessionPlanned(lane.clock().nanoTime() - startNanos);
    sessions.setClosing(session);
  }

  /**
   * Replaces the tree with a restored one that is already on disk as a snapshot, and rolls the log.
   * No write may be in flight and no client connected. Every restored session gets its full
   * timeout.
   */
  public void takeOver(ZnodeTree other, long zxid) {
    become(other, zxid);
    logProxy.roll();
  }

  /**
   * Replaces the tree and the sessions with a state that is already on disk and from which the log
   * continues.
   */
  public void become(ZnodeTree other, long zxid) {
    for (Long id : List.copyOf(tree.sessions().keySet())) {
      sessions.remove(id);
    }
    tree.become(other, zxid);
    role.onTreeReplaced();
    long nowMs = lane.clock().monotonicMs();
    tree.sessions().forEach((id, timeoutMs) -> sessions.add(id, timeoutMs, nowMs));
  }

  /**
   * Submits a client's sync request.
   *
   * @param then called once this server has applied everything committed so far
   * @param lost called instead if the leader is lost first
   */
  public void sync(long sessionId, int cxid, Runnable then, Runnable lost) {
    answers.forwarded().addSync(then, lost);
    carryOut(role.onSync(sessionId, cxid));
  }

  /**
   * Asks the leader whether the session of a reconnecting client is alive.
   *
   * @param answer receives the result
   */
  public void resume(long sessionId, int timeoutMs, Forwarded.SessionAnswer answer) {
    answers.forwarded().addResume(sessionId, answer);
    carryOut(role.onResume(sessionId, timeoutMs));
  }

  /** Returns the number of session revalidations that are waiting for the leader. */
  public int pendingResumes() {
    return answers.forwarded().pendingResumes();
  }

  /** Returns whether there is an established leader, so that writes can proceed. */
  public boolean isServing() {
    return serving;
  }

  public boolean isOpen() {
    return open;
  }

  /** Returns whether the server accepts only read-only clients. */
  public boolean isReadOnly() {
    return readOnly;
  }

  /** Returns the server's mode as the four-letter words report it. */
  public String mode() {
    return readOnly ? "read-only" : role.mode();
  }

  /** Upgrades a local session to a global one. */
  public void upgrade(Session session) {
    sessions.setGlobal(session);
    propose(
        new WriteRequest(
            session.id(),
            0,
            OpCode.CREATE_SESSION,
            new CreateSession.Request(session.timeoutMs()),
            List.of()),
        Completion.NOBODY);
  }

  /** Closes a local session, which needs no transaction. */
  public void endLocalSession(Session session) {
    sessions.remove(session.id());
    onSessionClosed.onSessionClosed(session.id(), List.of());
  }

  /** Returns the monitoring view of the ensemble, or null in standalone mode. */
  public @Nullable Peers peers() {
    return peers;
  }

  public boolean isAlone() {
    return member == null;
  }

  /**
   * Switches to quorum mode, in which no client is served until a role is established. Must be
   * called before the lane starts.
   */
  public void joinEnsemble(MemberSteps steps, Peers others) {
    member = steps;
    peers = others;
    outbound.join(steps);
    stopServing();
    role = new Looking();
  }

  /** Switches to a new role. Clients are not accepted until {@link #serve} is called. */
  public void take(Role next) {
    role = next;
    stopServing();
    answers.clear();
    outbound.reset();
  }

  /**
   * Runs a task on the txnlog lane after everything logged so far is fsynced. Called on the
   * ensemble lane.
   *
   * @param onDisk the task, which returns a follow-up to run on the ensemble lane
   * @param next runs after the follow-up
   */
  public void onLogLane(Supplier<Runnable> onDisk, Runnable next) {
    // also needed before a reconfig, because the next leader must have every proposal
    outbound.release();
    logProxy.afterwards(onDisk, next);
  }

  /** Returns whether a locally planned transaction and its proposal are being held for batching. */
  public boolean isWaiting(long zxid) {
    return outbound.isWaiting(zxid);
  }

  /** Starts a new log file with the next transaction. */
  public void rollLog() {
    logProxy.roll();
  }

  /** Runs the task once all pending steps have executed. */
  public void afterSteps(Runnable task) {
    if (steppingOrWaiting) {
      lane.schedule(1, () -> afterSteps(task));
    } else {
      task.run();
    }
  }

  /** Stops accepting clients and processing the requests of connected ones. */
  public void stopServing() {
    serving = false;
    open = false;
    readOnly = false;
  }

  /**
   * Starts serving and gives every session its full timeout.
   *
   * @param letIn whether to accept client connections
   */
  public void serve(boolean letIn) {
    serving = true;
    open = letIn;
    sessions.restart(tree.sessions(), lane.clock().monotonicMs());
  }

  /** Accepts read-only clients while there is no leader. */
  public void serveReaders() {
    open = true;
    readOnly = true;
  }

  /** Returns an immutable image of the tree and the sessions. */
  public SnapshotImage snapshotImage() {
    return new SnapshotImage(tree.lastZxid(), Map.copyOf(tree.sessions()), tree.image());
  }

  /** Queues a role's steps behind any earlier ones and executes them. */
  public void carryOut(List<Step> decided) {
    for (int i = 0; i < decided.size(); i++) {
      steps.add(decided.get(i));
    }
    if (!steppingOrWaiting) {
      step();
    }
  }

  /**
   * Executes queued steps in order. Steps that are added meanwhile, for example by a client's next
   * request, go to the end of the queue.
   */
  private void step() {
    steppingOrWaiting = true;
    for (Step next = steps.poll(); next != null; next = steps.poll()) {
      if (next instanceof Step.LogPlanned planned) {
        outbound.log(planned.txn().txn());
      } else if (next instanceof Step.Commit commit) {
        commit(commit.txns());
      } else if (next instanceof Step.Log received) {
        logProxy.append(received.txn());
      } else if (next instanceof Step.Apply apply) {
        apply(PlannedTxn.of(apply.txn(), tree), lane.clock().wallClockMs());
        compare(apply.txn());
      } else if (next instanceof Step.SyncDone) {
        answers.forwarded().onSynced();
      } else if (next instanceof Step.SessionChecked checked) {
        answers.forwarded().onSessionChecked(checked.sessionId(), checked.valid());
      } else if (member != null && !member.begin(next, this::step)) {
        return; // later steps wait for this one
      }
    }
    steppingOrWaiting = false;
  }

  private void commit(List<PlannedTxn> committed) {
    long nowMs = committed.isEmpty() ? 0 : lane.clock().wallClockMs();
    for (int i = 0; i < committed.size(); i++) {
      apply(committed.get(i), nowMs);
    }
    outbound.onCommitted(tree.lastZxid());
  }

  /** Compares the tree's digest with the one that leaders since 3.6 send with each transaction. */
  private void compare(LoggedTxn txn) {
    TxnDigest leaders = txn.digest();
    if (leaders != null && !tree.compare(leaders) && member != null) {
      member.onDiffering(txn.zxid());
    }
  }

  private void onForced(long zxid) {
    carryOut(role.onForced(zxid));
  }

  private void apply(PlannedTxn planned, long nowMs) {
    LoggedTxn txn = planned.txn();
    List<Change> changes = tree.commit(txn.header(), txn.txn(), planned.done());
    metrics.onApplied(changes.size(), nowMs - txn.header().timeMs());
    for (int i = 0; i < changes.size(); i++) {
      Change change = changes.get(i);
      count(change);
      watches.fire(change, txn.zxid());
    }
    long sessionId = txn.header().sessionId();
    if (txn.txn() instanceof CreateSessionTxn created) {
      sessions.add(sessionId, created.timeoutMs(), lane.clock().monotonicMs());
    }
    answers.onApplied(planned);
    if (txn.txn() instanceof CloseSessionTxn) {
      sessions.remove(sessionId);
      onSessionClosed.onSessionClosed(sessionId, changes);
    }
  }

  private void count(Change change) {
    switch (change.kind()) {
      case CREATED, DATA_SET -> metrics.onNodeWritten(change.path(), change.node().dataBytes());
      case DELETED -> metrics.onNodeWritten(change.path(), 0);
      case ACL_SET -> {}
    }
  }

  /** Starts a snapshot unless one is being written or the state is about to be replaced. */
  public void takeSnapshotIfIdle() {
    if (!snapshots.isBusy()) {
      takeSnapshot();
    }
  }

  private void takeSnapshot() {
    if (steppingOrWaiting) {
      return; // the tree may be about to be replaced, so leave it to the next snapshot
    }
    snapshots.take(snapshotImage());
  }

  /** Returns OK if the session may write, and SESSION_EXPIRED if it is unknown or closing. */
  public static KeeperError check(SessionTracker sessions, long sessionId) {
    Session session = sessions.find(sessionId);
    return session == null || session.isClosing() ? KeeperError.SESSION_EXPIRED : KeeperError.OK;
  }
}
