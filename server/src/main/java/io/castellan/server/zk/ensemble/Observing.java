package io.castellan.server.zk.ensemble;

import io.castellan.server.zk.tree.TreeRules;
import io.castellan.server.zk.txn.WriteRequest;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.List;

/**
 * The observer role: logs and applies committed transactions, and acknowledges only NEWLEADER.
 * Owned by the ensemble lane.
 */
public final class Observing implements Role {
  private final LearnerSync sync;
  private final LeaderLink link;
  private final LearnerRoster config;
  private final CommittedLog committedLog;
  private boolean logs = true;
  private long lastZxid;

  /**
   * Creates the role.
   *
   * @param clients supplies the local sessions to report in ping responses
   * @param nowMs the monotonic clock
   */
  public Observing(
      Standing standing,
      EnsembleTimes times,
      CommittedLog committedLog,
      TreeRules rules,
      LearnerRoster config,
      LearnerClients clients,
      long nowMs) {
    this.sync = new LearnerSync(standing, true, committedLog, rules, config);
    this.config = config;
    this.link = new LeaderLink(times, clients, nowMs);
    this.committedLog = committedLog;
  }

  /**
   * Persists only snapshots ({@code syncEnabled=false}), at the cost of a longer sync after a
   * restart. Must be called before the role starts.
   */
  public void logNothing() {
    logs = false;
    sync.logNothing();
  }

  /** Starts discovery once the connection to the leader is open. */
  public List<Step> begin() {
    return sync.begin();
  }

  @Override
  public List<Step> onMessage(long connection, PeerMessage message, long nowMs, long wallClockMs) {
    link.onHeard(nowMs);
    if (message instanceof PeerMessage.Ping) {
      return link.onMessage(message);
    }
    if (!sync.isUpToDate()) {
      List<Step> steps = sync.onMessage(message);
      lastZxid = sync.lastZxid();
      return steps;
    }
    if (message instanceof PeerMessage.Inform inform) {
      return onInform(inform.txn());
    } else if (message instanceof PeerMessage.InformAndActivate inform) {
      return config.onCommitted(inform.txn(), inform.leader(), onInform(inform.txn()));
    }
    return link.onMessage(message);
  }

  private List<Step> onInform(LoggedTxn txn) {
    if (txn.zxid() != lastZxid + 1) { // ZOOKEEPER-4925
      return List.of(
          new Step.Leave(
              "zxid out of sequence: transaction "
                  + Zxid.hex(txn.zxid())
                  + " was received after "
                  + Zxid.hex(lastZxid)));
    }
    lastZxid = txn.zxid();
    committedLog.add(txn);
    Step apply = new Step.Apply(txn);
    return logs ? List.of(new Step.Log(txn), apply) : List.of(apply);
  }

  @Override
  public List<Step> onRequest(WriteRequest request, long wallClockMs) {
    return LeaderLink.request(request);
  }

  @Override
  public List<Step> onSync(long sessionId, int cxid) {
    return LeaderLink.sync(sessionId, cxid);
  }

  @Override
  public List<Step> onResume(long sessionId, int timeoutMs) {
    return LeaderLink.resume(sessionId, timeoutMs);
  }

  @Override
  public List<Step> onForced(long zxid) {
    return List.of();
  }

  @Override
  public void onMoved(long connection, long nowMs) {
    link.onHeard(nowMs);
  }

  @Override
  public List<Step> onClosed(long connection) {
    return List.of(new Step.Leave("lost the connection to the leader"));
  }

  @Override
  public List<Step> onTick(long nowMs) {
    return link.onTick(sync.hasHistory(), nowMs);
  }

  @Override
  public List<Step> onLeft() {
    return List.of();
  }

  @Override
  public void onTreeReplaced() {}

  @Override
  public int outstanding() {
    return 0;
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
