package io.castellan.server.zk.ensemble;

import io.castellan.server.zk.tree.ZnodeTree;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Lets a follower serve observers in the leader's place ({@code observerMasterPort}, since 3.6). It
 * syncs them from its own history, sends INFORM for each commit, and forwards their requests to the
 * leader. Owned by the ensemble lane.
 *
 * <p>The leader responds to each kind of request in order, so one FIFO queue per kind is enough to
 * route the responses.
 */
final class ObserverMaster {
  private final LearnerTable observers = new LearnerTable();
  private final HistorySender histories;
  private final EnsembleTimes times;
  private final Deque<Long> syncs = new ArrayDeque<>();
  private final Deque<Long> revalidations = new ArrayDeque<>();
  private final Map<Long, Integer> heard = new HashMap<>();

  /**
   * Creates an observer master.
   *
   * @param config supplies the config text sent with NEWLEADER
   */
  ObserverMaster(
      EnsembleTimes times, Supplier<String> config, ZnodeTree tree, CommittedLog committedLog) {
    this.times = times;
    this.histories =
        new HistorySender(
            false, SyncLimits.STOCK, config, tree, committedLog, new Proposals(), observers);
  }

  /** Returns the connected observers, for monitoring. */
  LearnerTable observers() {
    return observers;
  }

  /** Handles a message from an observer. */
  List<Step> onMessage(long connection, PeerMessage message, long epoch, long nowMs) {
    List<Step> steps = new ArrayList<>(2);
    if (message instanceof PeerMessage.Introduction introduction) {
      onIntroduction(connection, introduction, epoch, nowMs, steps);
      return steps;
    }
    Learner observer = observers.find(connection);
    if (observer == null) {
      return drop(connection, "the observer did not send OBSERVERINFO first");
    }
    observer.heardMs = nowMs;
    if (message instanceof PeerMessage.Request) {
      steps.add(LearnerSync.toLeader(message));
    } else if (message instanceof PeerMessage.Pong pong) {
      heard.putAll(pong.sessions());
    } else if (message instanceof PeerMessage.SyncRequest) {
      syncs.add(connection);
      steps.add(LearnerSync.toLeader(message));
    } else if (message instanceof PeerMessage.Revalidate) {
      revalidations.add(connection);
      steps.add(LearnerSync.toLeader(message));
    } else if (message instanceof PeerMessage.EpochPromise promise
        && observer.stage == Learner.Stage.INTRODUCED) {
      observer.stage = Learner.Stage.PROMISED;
      observer.lastZxid = promise.lastZxid();
      histories.begin(observer, epoch, steps);
    } else if (message instanceof PeerMessage.Ack) {
      onAck(observer, steps);
    } else {
      return drop(
          connection,
          "unexpected message from the observer: " + message.getClass().getSimpleName());
    }
    return steps;
  }

  private void onIntroduction(
      long connection,
      PeerMessage.Introduction introduction,
      long epoch,
      long nowMs,
      List<Step> steps) {
    if (!introduction.observer() || observers.find(connection) != null) {
      steps.addAll(
          drop(
              connection,
              "this server is a follower and accepts only observers, each with a single"
                  + " OBSERVERINFO"));
      return;
    }
    Learner before = observers.findServer(introduction.serverId());
    if (before != null) {
      steps.addAll(drop(before.connection, before + " reconnected"));
    }
    observers.add(new Learner(connection, introduction.serverId(), true, nowMs));
    send(connection, new PeerMessage.NewEpoch(epoch), steps);
  }

  private static void onAck(Learner observer, List<Step> steps) {
    if (observer.stage == Learner.Stage.SYNCING) {
      observer.stage = Learner.Stage.SYNCED;
      send(observer.connection, new PeerMessage.UpToDate(), steps);
    }
  }

  /** Handles the result of searching the transaction log for an observer's last zxid. */
  List<Step> onLogSearched(long connection, boolean found, long epoch) {
    List<Step> steps = new ArrayList<>();
    Learner observer = observers.find(connection);
    if (observer != null) {
      histories.onLogSearched(observer, found, epoch, steps);
    }
    return steps;
  }

  /**
   * Forwards a commit to all observers.
   *
   * @param told the INFORM or INFORMANDACTIVATE message
   */
  void onCommitted(PeerMessage told, List<Step> steps) {
    if (!observers.observers().isEmpty()) {
      steps.add(new Step.Send(observers.observers(), told));
    }
  }

  /** Records that a local client is waiting for a SYNC response. */
  void onOwnSync() {
    syncs.add(Role.LEADER);
  }

  /** Records that a local client is waiting for a REVALIDATE response. */
  void onOwnResume() {
    revalidations.add(Role.LEADER);
  }

  /**
   * Forwards a response from the leader to the observer that is waiting for it.
   *
   * @return false if the message is for this server
   */
  boolean passOn(PeerMessage answer, List<Step> steps) {
    Deque<Long> waiting =
        answer instanceof PeerMessage.Synced
            ? syncs
            : answer instanceof PeerMessage.Revalidated ? revalidations : new ArrayDeque<>(0);
    Long connection = waiting.poll();
    if (connection == null || connection == Role.LEADER) {
      return false;
    }
    if (observers.find(connection) != null) {
      send(connection, answer, steps);
    }
    return true;
  }

  /** Returns the sessions that observers have reported as touched since the last call. */
  Map<Long, Integer> takeHeard() {
    Map<Long, Integer> taken = new HashMap<>(heard);
    heard.clear();
    return taken;
  }

  /** Counts sync progress as a heartbeat from the observer. */
  void onMoved(long connection, long nowMs) {
    Learner observer = observers.find(connection);
    if (observer != null) {
      observer.heardMs = nowMs;
    }
  }

  void onClosed(long connection) {
    observers.remove(connection);
  }

  /** Pings observers and drops those that have timed out. Called twice per tick. */
  void onTick(long lastZxid, long nowMs, List<Step> steps) {
    for (Learner observer : observers.all()) {
      boolean synced = observer.stage == Learner.Stage.SYNCED;
      long patienceMs = synced ? times.syncMs() : times.initMs() + times.syncMs();
      if (nowMs - observer.heardMs > patienceMs) {
        steps.addAll(
            drop(observer.connection, observer + " sent no packet for " + patienceMs + " ms"));
      } else if (observer.stage.compareTo(Learner.Stage.SYNCING) >= 0) {
        send(observer.connection, new PeerMessage.Ping(lastZxid), steps);
      }
    }
  }

  private List<Step> drop(long connection, String why) {
    onClosed(connection);
    return List.of(new Step.Drop(connection, why));
  }

  private static void send(long connection, PeerMessage message, List<Step> steps) {
    steps.add(new Step.Send(List.of(connection), message));
  }
}
