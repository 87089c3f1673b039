package io.castellan.server.zk.zab;

import io.castellan.server.zk.tree.ZnodeTree;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Lets a follower serve observers in the leader's place ({@code observerMasterPort}, since 3.6).
 * The follower syncs the observers from its own history, sends INFORM for each commit, and forwards
 * their requests to the leader. Owned by the ensemble lane.
 *
 * <p>The leader responds to sync requests in order, and likewise to REVALIDATE requests. One FIFO
 * queue for each of the two is therefore enough to route responses back to the right observer.
 */
final class ObserverMaster {
  private final ConnectedLearnerRegistry observers =
      new ConnectedLearnerRegistry(ObserverSyncLimits.DEFAULT);
  private final LearnerSyncSender syncSender;
  private final QuorumTimeouts timeouts;
  private final Deque<Long> syncs = new ArrayDeque<>();
  private final Deque<Long> revalidations = new ArrayDeque<>();
  private final Map<Long, Integer> touchedSessions = new HashMap<>();

  /**
   * Creates an observer master.
   *
   * @param configText supplies the config text sent with NEWLEADER
   */
  ObserverMaster(
      QuorumTimeouts timeouts,
      Supplier<String> configText,
      ZnodeTree tree,
      CommittedProposalCache committedLog) {
    this.timeouts = timeouts;
    this.syncSender =
        new LearnerSyncSender(
            false, configText, tree, committedLog, new OutstandingProposals(), observers);
  }

  /** Returns the connected observers, for monitoring. */
  ConnectedLearnerRegistry observers() {
    return observers;
  }

  /** Handles a message from an observer. */
  List<ZabAction> onMessage(long connection, ZabMessage message, long epoch, long nowMs) {
    List<ZabAction> actions = new ArrayList<>(2);
    if (message instanceof ZabMessage.LearnerInfo learnerInfo) {
      onObserverInfo(connection, learnerInfo, epoch, nowMs, actions);
      return actions;
    }
    ConnectedLearner observer = observers.find(connection);
    if (observer == null) {
      return drop(connection, "the observer did not send OBSERVERINFO first");
    }
    observer.lastHeardMs = nowMs;
    if (message instanceof ZabMessage.Request) {
      actions.add(LearnerSyncReceiver.toLeader(message));
    } else if (message instanceof ZabMessage.PingResponse pingResponse) {
      touchedSessions.putAll(pingResponse.sessions());
    } else if (message instanceof ZabMessage.SyncRequest) {
      syncs.add(connection);
      actions.add(LearnerSyncReceiver.toLeader(message));
    } else if (message instanceof ZabMessage.Revalidate) {
      revalidations.add(connection);
      actions.add(LearnerSyncReceiver.toLeader(message));
    } else if (message instanceof ZabMessage.AckEpoch ackEpoch
        && observer.stage == ConnectedLearner.Stage.CONNECTED) {
      observer.stage = ConnectedLearner.Stage.EPOCH_ACKED;
      observer.lastZxid = ackEpoch.lastZxid();
      syncSender.begin(observer, epoch, actions);
    } else if (message instanceof ZabMessage.Ack) {
      onAck(observer, actions);
    } else {
      return drop(
          connection,
          "unexpected message from the observer: " + message.getClass().getSimpleName());
    }
    return actions;
  }

  private void onObserverInfo(
      long connection,
      ZabMessage.LearnerInfo learnerInfo,
      long epoch,
      long nowMs,
      List<ZabAction> actions) {
    if (!learnerInfo.observer() || observers.find(connection) != null) {
      actions.addAll(
          drop(
              connection,
              "this server is a follower and accepts only observers, each with a single"
                  + " OBSERVERINFO"));
      return;
    }
    ConnectedLearner previous = observers.findServer(learnerInfo.serverId());
    if (previous != null) {
      actions.addAll(drop(previous.connection, previous + " reconnected"));
    }
    observers.add(new ConnectedLearner(connection, learnerInfo.serverId(), true, nowMs));
    send(connection, new ZabMessage.LeaderInfo(epoch), actions);
  }

  private static void onAck(ConnectedLearner observer, List<ZabAction> actions) {
    if (observer.stage == ConnectedLearner.Stage.SYNCING) {
      observer.stage = ConnectedLearner.Stage.SYNCED;
      send(observer.connection, new ZabMessage.UpToDate(), actions);
    }
  }

  /** Handles the result of searching the transaction log for an observer's last zxid. */
  List<ZabAction> onLogSearched(long connection, boolean found, long epoch) {
    List<ZabAction> actions = new ArrayList<>();
    ConnectedLearner observer = observers.find(connection);
    if (observer != null) {
      syncSender.onLogSearched(observer, found, epoch, actions);
    }
    return actions;
  }

  /**
   * Forwards a commit to all observers.
   *
   * @param inform the INFORM or INFORMANDACTIVATE message
   */
  void onCommitted(ZabMessage inform, List<ZabAction> actions) {
    if (!observers.observers().isEmpty()) {
      actions.add(new ZabAction.Send(observers.observers(), inform));
    }
  }

  /** Records that a local client is waiting for a SYNC response. */
  void onLocalSync() {
    syncs.add(ZabRole.LEADER_CONNECTION);
  }

  /** Records that a local client is waiting for a REVALIDATE response. */
  void onLocalRevalidate() {
    revalidations.add(ZabRole.LEADER_CONNECTION);
  }

  /**
   * Forwards a SYNC or REVALIDATE response from the leader to the observer that sent the request.
   *
   * @return false if no observer sent the request, so that this follower must handle the message
   *     itself
   */
  boolean forwardResponse(ZabMessage response, List<ZabAction> actions) {
    Deque<Long> waiting =
        response instanceof ZabMessage.SyncResponse
            ? syncs
            : response instanceof ZabMessage.RevalidateResponse
                ? revalidations
                : new ArrayDeque<>(0);
    Long connection = waiting.poll();
    if (connection == null || connection == ZabRole.LEADER_CONNECTION) {
      return false;
    }
    if (observers.find(connection) != null) {
      send(connection, response, actions);
    }
    return true;
  }

  /** Returns the client sessions that observers have reported as active since the last call. */
  Map<Long, Integer> takeTouchedSessions() {
    Map<Long, Integer> taken = new HashMap<>(touchedSessions);
    touchedSessions.clear();
    return taken;
  }

  /**
   * Records that more sync data was transferred to an observer. This counts as a heartbeat, so that
   * the observer does not time out during a long sync.
   */
  void onTransferProgress(long connection, long nowMs) {
    ConnectedLearner observer = observers.find(connection);
    if (observer != null) {
      observer.lastHeardMs = nowMs;
    }
  }

  void onClosed(long connection) {
    observers.remove(connection);
  }

  /** Pings observers and drops those that have timed out. Called twice per tick. */
  void onTick(long lastZxid, long nowMs, List<ZabAction> actions) {
    for (ConnectedLearner observer : observers.all()) {
      boolean synced = observer.stage == ConnectedLearner.Stage.SYNCED;
      long timeoutMs = synced ? timeouts.syncMs() : timeouts.initMs() + timeouts.syncMs();
      if (nowMs - observer.lastHeardMs > timeoutMs) {
        actions.addAll(
            drop(observer.connection, observer + " sent no packet for " + timeoutMs + " ms"));
      } else if (observer.stage.compareTo(ConnectedLearner.Stage.SYNCING) >= 0) {
        send(observer.connection, new ZabMessage.Ping(lastZxid), actions);
      }
    }
  }

  private List<ZabAction> drop(long connection, String reason) {
    onClosed(connection);
    return List.of(new ZabAction.DropLearner(connection, reason));
  }

  private static void send(long connection, ZabMessage message, List<ZabAction> actions) {
    actions.add(new ZabAction.Send(List.of(connection), message));
  }
}
