package io.castellan.server.zk.pipeline;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.heap.StateMeter;
import io.castellan.server.zk.metrics.ZkRequestProcessingMetrics;
import io.castellan.server.zk.metrics.ZkThrottleMetrics;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.WatchManager;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.server.zk.zab.ZabAction;
import io.castellan.server.zk.zab.ZabLeaderRole;
import io.castellan.server.zk.zab.ZabLookingRole;
import io.castellan.server.zk.zab.ZabRole;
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
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The write path of the ZooKeeper server. It passes writes to the current Zab role, appends
 * transactions to the log, applies committed transactions to the data tree, triggers watches and
 * runs each write's callback. This object and everything that it exposes are owned by the ensemble
 * lane.
 */
public final class ZkWritePipeline {
  private final Lane lane;
  private final ZnodeTree tree;
  private final SessionTracker sessions;
  private ZabRole role;
  private final WatchManager watches;
  private final StateMeter meter;
  private final AsyncZkTxnLogAppender logAppender;
  private final PipelineFlusher flusher;
  private final ZkSnapshotScheduler snapshots;
  private final ZkRequestProcessingMetrics metrics;
  private final ZkThrottleMetrics throttleMetrics;
  private final PendingZkWriteCallbacks pendingWrites = new PendingZkWriteCallbacks();

  /**
   * The actions requested by the Zab state machine that have not been executed yet, for example
   * because an earlier one is waiting for the disk.
   */
  private final Deque<ZabAction> pendingActions = new ArrayDeque<>();

  private @Nullable ZkClientConnectionCloser clients;
  private @Nullable QuorumActionExecutor actionExecutor;
  private @Nullable QuorumPeerMonitoringView peerView;
  private boolean executingActions;
  private volatile boolean serving = true;
  private volatile CountDownLatch nextServing = new CountDownLatch(1);
  private boolean acceptingClients = true;
  private boolean readOnly;

  /**
   * Creates the write pipeline.
   *
   * @param lane the ensemble lane, not yet started
   */
  public ZkWritePipeline(
      Lane lane,
      ZnodeTree tree,
      SessionTracker sessions,
      WatchManager watches,
      StateMeter meter,
      ZabRole role,
      TxnLogAppender appender,
      ZkSnapshotScheduler snapshots,
      ZooKeeperMetrics metrics) {
    this.lane = lane;
    this.tree = tree;
    this.sessions = sessions;
    this.watches = watches;
    this.meter = meter;
    this.role = role;
    this.snapshots = snapshots;
    this.logAppender =
        new AsyncZkTxnLogAppender(lane, appender, this::onFsynced, this::takeSnapshot);
    this.metrics = metrics.requestProcessing();
    this.throttleMetrics = metrics.throttles();
    watches.setTriggerListener(this.metrics::onWatchesTriggered);
    this.flusher = new PipelineFlusher(lane, logAppender);
    lane.onDrained(meter::update);
  }

  /**
   * Gives the write pipeline access to the client connections. This is a setter because the
   * connection registry is created after the pipeline. Must be called before the ensemble lane
   * starts.
   */
  public void setClients(ZkClientConnectionCloser clients) {
    this.clients = clients;
  }

  /**
   * Starts checking for expired sessions, and restarts the expiry timeout of every session. Runs on
   * the ensemble lane.
   */
  public void start() {
    long nowMs = lane.clock().monotonicMs();
    tree.sessions().forEach((id, timeoutMs) -> sessions.add(id, timeoutMs, nowMs));
    new ZkSessionExpirer(this).start();
  }

  public ZkRequestProcessingMetrics metrics() {
    return metrics;
  }

  public ZkThrottleMetrics throttleMetrics() {
    return throttleMetrics;
  }

  public Lane lane() {
    return lane;
  }

  /** Returns the data tree, which reflects all applied transactions. */
  public ZnodeTree tree() {
    return tree;
  }

  public WatchManager watches() {
    return watches;
  }

  public StateMeter meter() {
    return meter;
  }

  public SessionTracker sessions() {
    return sessions;
  }

  public ZabRole role() {
    return role;
  }

  /** Submits a write. The callback runs once the write is applied to the tree. */
  public void propose(ZkWriteRequest request, ZkWriteCallback callback) {
    if (!serving) {
      // The server has stopped serving and is about to close the client's connection.
      callback.onLost();
      return;
    }
    List<ZabAction> newActions = role.onRequest(request, lane.clock().wallClockMs());
    if (!newActions.isEmpty() && newActions.get(0) instanceof ZabAction.LogPlanned planned) {
      pendingWrites.onPlanned(planned.txn().zxid(), callback);
      metrics.onPrepared(planned.txn().result().changes().size());
    } else {
      pendingWrites.onForwarded(request, callback);
    }
    execute(newActions);
  }

  /**
   * Proposes a closeSession, whether the client requested it or the session expired.
   *
   * @param session a session that is not already closing
   */
  public void closeSession(SessionTrackerEntry session, int cxid, ZkWriteCallback callback) {
    if (!serving) {
      // This server is not serving requests, so it cannot propose closeSession. Do not mark the
      // session as closing, because it could then never expire.
      callback.onLost();
      return;
    }
    long startNanos = lane.clock().nanoTime();
    propose(ZkWriteRequest.closeSession(session.id(), cxid), callback);
    metrics.onCloseSessionPrepared(lane.clock().nanoTime() - startNanos);
    sessions.setClosing(session);
  }

  /**
   * Replaces the tree with a restored one that is already on disk as a snapshot, and rolls the log.
   * No write may be in flight and no client connected. Every restored session gets its full
   * timeout.
   */
  public void restore(ZnodeTree restoredTree, long zxid) {
    replaceTree(restoredTree, zxid);
    logAppender.roll();
  }

  /** See {@link QuorumActionExecutor#restore}. Not for a standalone server. */
  public void restoreEnsemble(ZkSnapshotContents snapshot, Consumer<@Nullable String> onDone) {
    Objects.requireNonNull(actionExecutor).restore(snapshot, onDone);
  }

  /**
   * Replaces the data tree and the sessions. The new state must already be on disk, and the
   * transaction log continues after its zxid.
   */
  public void replaceTree(ZnodeTree newTree, long zxid) {
    for (Long id : List.copyOf(tree.sessions().keySet())) {
      sessions.remove(id);
    }
    tree.replaceWith(newTree, zxid);
    role.onTreeReplaced();
    long nowMs = lane.clock().monotonicMs();
    tree.sessions().forEach((id, timeoutMs) -> sessions.add(id, timeoutMs, nowMs));
  }

  /**
   * Submits a client's sync request.
   *
   * @param onSynced called once this server has applied everything committed so far
   * @param onLost called instead if the leader is lost first
   */
  public void sync(long sessionId, int cxid, Runnable onSynced, Runnable onLost) {
    pendingWrites.forwarded().addSync(onSynced, onLost);
    execute(role.onSync(sessionId, cxid));
  }

  /**
   * Asks the leader whether the session of a reconnecting client is alive.
   *
   * @param callback receives the result
   */
  public void revalidate(
      long sessionId, int timeoutMs, ForwardedZkRequestTracker.RevalidationCallback callback) {
    pendingWrites.forwarded().addRevalidation(sessionId, callback);
    execute(role.onRevalidate(sessionId, timeoutMs));
  }

  /** Returns the number of session revalidations that are waiting for the leader. */
  public int pendingRevalidations() {
    return pendingWrites.forwarded().pendingRevalidations();
  }

  /** Returns whether there is an established leader, so that writes can proceed. */
  public boolean isServing() {
    return serving;
  }

  /** Returns whether the server serves, or begins to within the time. Not for the lane itself. */
  public boolean awaitServing(long timeoutMs) throws InterruptedException {
    CountDownLatch next = nextServing;
    return serving || next.await(timeoutMs, TimeUnit.MILLISECONDS);
  }

  public boolean isAcceptingClients() {
    return acceptingClients;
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
  public void upgradeSession(SessionTrackerEntry session) {
    sessions.setGlobal(session);
    propose(
        new ZkWriteRequest(
            session.id(),
            0,
            OpCode.CREATE_SESSION,
            new CreateSession.Request(session.timeoutMs()),
            List.of()),
        ZkWriteCallback.NO_OP);
  }

  /** Closes a local session, which needs no transaction. */
  public void endLocalSession(SessionTrackerEntry session) {
    removeSession(session.id(), List.of());
  }

  private void removeSession(long sessionId, List<ZnodeChange> changes) {
    sessions.remove(sessionId);
    if (clients != null) {
      clients.onSessionClosed(sessionId, changes);
    }
  }

  /** Returns the monitoring view of the ensemble, or null in standalone mode. */
  public @Nullable QuorumPeerMonitoringView peerView() {
    return peerView;
  }

  public boolean isStandalone() {
    return actionExecutor == null;
  }

  /**
   * Switches to quorum mode, in which no client is served until a role is established. Must be
   * called before the lane starts.
   */
  public void joinEnsemble(QuorumActionExecutor executor, QuorumPeerMonitoringView view) {
    actionExecutor = executor;
    peerView = view;
    flusher.join(executor);
    stopServing();
    role = new ZabLookingRole();
  }

  /**
   * Switches to a new Zab role, such as leader or follower. Clients are not accepted until {@link
   * #serve} is called.
   */
  public void setRole(ZabRole newRole) {
    role = newRole;
    stopServing();
    pendingWrites.clear();
    flusher.reset();
  }

  /**
   * Runs a task on the txnlog lane once all transactions logged so far are fsynced. Called on the
   * ensemble lane.
   *
   * @param diskTask the task; the Runnable that it returns is then run on the ensemble lane
   * @param next runs on the ensemble lane after that Runnable
   */
  public void onLogLane(Supplier<Runnable> diskTask, Runnable next) {
    // First send any proposals that were delayed for batching. If a reconfig is about to change the
    // leader, this gives the next leader every proposal.
    flusher.flushAll();
    logAppender.runAfterFsync(diskTask, next);
  }

  /** Returns the lane that writes the transaction log. */
  public Lane logLane() {
    return logAppender.lane();
  }

  /**
   * Returns whether the leader is delaying the proposal of this transaction in order to form a
   * larger batch.
   */
  public boolean isHeldForBatching(long zxid) {
    return flusher.isHeldForBatching(zxid);
  }

  /** Rolls the transaction log, so that the next transaction is written to a new file. */
  public void rollLog() {
    logAppender.roll();
  }

  /** Runs the task once all pending Zab actions have been executed. */
  public void afterPendingActions(Runnable task) {
    if (executingActions) {
      lane.schedule(1, () -> afterPendingActions(task));
    } else {
      task.run();
    }
  }

  /** Stops accepting clients and processing the requests of connected ones. */
  public void stopServing() {
    serving = false;
    acceptingClients = false;
    readOnly = false;
  }

  /** Closes every client connection and drops all requests that have not started. */
  public void dropClients() {
    if (clients != null) {
      clients.abortAll();
    }
  }

  /**
   * Starts serving requests and restarts the expiry timeout of every session.
   *
   * @param acceptClients whether to accept client connections
   */
  public void serve(boolean acceptClients) {
    serving = true;
    acceptingClients = acceptClients;
    sessions.restart(tree.sessions(), lane.clock().monotonicMs());
    nextServing.countDown();
    nextServing = new CountDownLatch(1);
  }

  /** Accepts read-only clients while there is no leader. */
  public void serveReadOnly() {
    acceptingClients = true;
    readOnly = true;
  }

  /** Returns an immutable image of the tree and the sessions. */
  public ZkSnapshotContents snapshotImage() {
    return new ZkSnapshotContents(tree.lastZxid(), Map.copyOf(tree.sessions()), tree.image());
  }

  /**
   * Queues the actions returned by the current Zab role (such as leader or follower) behind any
   * earlier ones, and executes them in order.
   */
  public void execute(List<ZabAction> newActions) {
    for (int i = 0; i < newActions.size(); i++) {
      pendingActions.add(newActions.get(i));
    }
    if (!executingActions) {
      executePendingActions();
    }
  }

  /**
   * Executes the queued Zab actions in order. Actions that are added meanwhile, for example by a
   * client's next request, go to the end of the queue.
   */
  private void executePendingActions() {
    executingActions = true;
    for (ZabAction action = pendingActions.poll(); action != null; action = pendingActions.poll()) {
      if (action instanceof ZabAction.LogPlanned planned) {
        flusher.log(planned.txn().txn());
      } else if (action instanceof ZabAction.Commit commit) {
        commit(commit.txns());
      } else if (action instanceof ZabAction.Log received) {
        logAppender.append(received.txn());
      } else if (action instanceof ZabAction.Apply apply) {
        ImmutableDataTree before = tree.image();
        apply(PreparedZkTxn.of(apply.txn(), tree), lane.clock().wallClockMs());
        checkDigest(apply.txn(), before);
      } else if (action instanceof ZabAction.SyncDone) {
        pendingWrites.forwarded().onSynced();
      } else if (action instanceof ZabAction.SessionRevalidated revalidated) {
        pendingWrites
            .forwarded()
            .onSessionRevalidated(revalidated.sessionId(), revalidated.valid());
      } else if (actionExecutor != null
          && !actionExecutor.begin(action, this::executePendingActions)) {
        // Stop here, because this Zab action has not completed yet. Its completion callback
        // executes the remaining actions.
        return;
      }
    }
    executingActions = false;
  }

  private void commit(List<PreparedZkTxn> committed) {
    long nowMs = committed.isEmpty() ? 0 : lane.clock().wallClockMs();
    for (int i = 0; i < committed.size(); i++) {
      apply(committed.get(i), nowMs);
    }
    flusher.onCommitted(tree.lastZxid());
  }

  /**
   * Compares the tree's digest with the one that the leader sends with each transaction (since
   * ZooKeeper 3.6).
   */
  private void checkDigest(LoggedTxn txn, ImmutableDataTree before) {
    TxnDigest leaderDigest = txn.digest();
    if (leaderDigest != null && !tree.verifyDigest(leaderDigest) && actionExecutor != null) {
      actionExecutor.onDigestMismatch(txn.zxid(), before);
    }
  }

  private void onFsynced(long zxid) {
    execute(role.onFsynced(zxid));
  }

  private void apply(PreparedZkTxn prepared, long nowMs) {
    LoggedTxn txn = prepared.txn();
    List<ZnodeChange> changes = tree.commit(txn.header(), txn.txn(), prepared.result());
    long ageMs = nowMs - txn.header().timeMs();
    metrics.onApplied(changes.size(), ageMs);
    if (peerView != null && serving) {
      peerView.metrics().onCommitLatency(ageMs, role instanceof ZabLeaderRole);
    }
    for (int i = 0; i < changes.size(); i++) {
      ZnodeChange change = changes.get(i);
      recordMetrics(change);
      watches.trigger(change, txn.zxid());
    }
    long sessionId = txn.header().sessionId();
    if (txn.txn() instanceof CreateSessionTxn created) {
      sessions.add(sessionId, created.timeoutMs(), lane.clock().monotonicMs());
    }
    pendingWrites.onApplied(prepared);
    if (txn.txn() instanceof CloseSessionTxn) {
      removeSession(sessionId, changes);
    }
  }

  private void recordMetrics(ZnodeChange change) {
    switch (change.kind()) {
      case CREATED, DATA_SET -> metrics.onNodeWritten(change.path(), change.node().dataBytes());
      case DELETED -> metrics.onNodeWritten(change.path(), 0);
      case ACL_SET -> {}
    }
  }

  /**
   * Starts a snapshot, unless one is already being written or a pending Zab action may replace the
   * data tree.
   */
  public void takeSnapshotIfIdle() {
    if (!snapshots.isBusy()) {
      takeSnapshot();
    }
  }

  private void takeSnapshot() {
    if (executingActions) {
      // Skip the snapshot while a Zab operation is in progress, because that operation may replace
      // the data tree.
      return;
    }
    boolean idle = !snapshots.isBusy();
    snapshots.take(snapshotImage());
    if (idle) {
      tree.holdWhile(snapshots::isBusy);
    }
  }

  /** Returns OK if the session may write, and SESSION_EXPIRED if it is unknown or closing. */
  public static KeeperError check(SessionTracker sessions, long sessionId) {
    SessionTrackerEntry session = sessions.find(sessionId);
    return session == null || session.isClosing() ? KeeperError.SESSION_EXPIRED : KeeperError.OK;
  }
}
