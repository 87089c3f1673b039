package io.castellan.server.zk.zab;

import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.List;

/**
 * The observer role: logs and applies committed transactions, and acknowledges only NEWLEADER.
 * Owned by the ensemble lane.
 */
public final class ZabObserverRole implements ZabRole {
  private final LearnerSyncReceiver sync;
  private final LearnerToLeaderLink link;
  private final LearnerReconfigHandler reconfigHandler;
  private final CommittedProposalCache committedLog;
  private boolean txnLogEnabled = true;
  private long lastZxid;

  /**
   * Creates the observer role.
   *
   * @param sync receives the leader's history; it must not have been started yet
   * @param sessionSource supplies the local sessions to report in ping responses
   * @param nowMs the monotonic clock
   */
  public ZabObserverRole(
      LearnerSyncReceiver sync,
      QuorumTimeouts timeouts,
      TouchedSessions sessionSource,
      long nowMs) {
    this.sync = sync;
    this.reconfigHandler = sync.reconfigHandler();
    this.link = new LearnerToLeaderLink(timeouts, sessionSource, nowMs);
    this.committedLog = sync.committedLog();
  }

  /**
   * Disables this observer's transaction log, so that it persists only snapshots ({@code
   * syncEnabled=false}). Syncing with the leader then takes longer after a restart. Must be called
   * before the role starts.
   */
  public void disableTxnLog() {
    txnLogEnabled = false;
    sync.disableTxnLog();
  }

  /** Starts discovery once the connection to the leader is open. */
  public List<ZabAction> begin() {
    return sync.begin(/* observer= */ true);
  }

  @Override
  public List<ZabAction> onMessage(
      long connection, ZabMessage message, long nowMs, long wallClockMs) {
    link.onHeard(nowMs);
    if (message instanceof ZabMessage.Ping) {
      return link.onMessage(message);
    }
    if (!sync.isUpToDate()) {
      List<ZabAction> actions = sync.onMessage(message);
      lastZxid = sync.lastZxid();
      return actions;
    }
    if (message instanceof ZabMessage.Inform inform) {
      return onInform(inform.txn());
    } else if (message instanceof ZabMessage.InformAndActivate inform) {
      return reconfigHandler.onCommitted(inform.txn(), inform.leader(), onInform(inform.txn()));
    }
    return link.onMessage(message);
  }

  private List<ZabAction> onInform(LoggedTxn txn) {
    if (txn.zxid() != lastZxid + 1) {
      // a zxid gap means that a transaction was lost (ZOOKEEPER-4925)
      return List.of(
          new ZabAction.LeaveRole(
              "zxid out of sequence: transaction "
                  + Zxid.hex(txn.zxid())
                  + " was received after "
                  + Zxid.hex(lastZxid)));
    }
    lastZxid = txn.zxid();
    committedLog.add(txn);
    ZabAction apply = new ZabAction.Apply(txn);
    return txnLogEnabled ? List.of(new ZabAction.Log(txn), apply) : List.of(apply);
  }

  @Override
  public List<ZabAction> onRequest(ZkWriteRequest request, long wallClockMs) {
    return LearnerToLeaderLink.request(request);
  }

  @Override
  public List<ZabAction> onSync(long sessionId, int cxid) {
    return LearnerToLeaderLink.sync(sessionId, cxid);
  }

  @Override
  public List<ZabAction> onRevalidate(long sessionId, int timeoutMs) {
    return LearnerToLeaderLink.revalidate(sessionId, timeoutMs);
  }

  @Override
  public void onTransferProgress(long connection, long nowMs) {
    link.onHeard(nowMs);
  }

  @Override
  public List<ZabAction> onClosed(long connection) {
    return List.of(new ZabAction.LeaveRole("lost the connection to the leader"));
  }

  @Override
  public List<ZabAction> onTick(long nowMs) {
    return link.onTick(sync.isSynced(), nowMs);
  }

  @Override
  public ZabPhase phase() {
    return sync.phase();
  }

  @Override
  public String mode() {
    return "observer";
  }
}
