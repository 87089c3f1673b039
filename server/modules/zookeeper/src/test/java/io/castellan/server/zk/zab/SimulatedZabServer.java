package io.castellan.server.zk.zab;

import io.castellan.server.config.Membership;
import io.castellan.server.simulation.DiscreteEventSimulation;
import io.castellan.server.simulation.SimulatedDisk;
import io.castellan.server.simulation.SimulatedHost;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.server.zk.zab.election.ElectionStep;
import io.castellan.server.zk.zab.election.FastLeaderElection;
import io.castellan.server.zk.zab.election.FastLeaderElectionCandidate;
import io.castellan.server.zk.zab.election.FastLeaderElectionTimeouts;
import io.castellan.server.zk.zab.election.ZabElectionResult;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated ZooKeeper server without sockets or files. It uses the production code for leader
 * election, the Zab roles, transaction preparation and the data tree. Its simulated disk can lose
 * writes that were not fsynced.
 */
final class SimulatedZabServer implements SimulatedHost.Program {
  static final QuorumTimeouts TIMEOUTS = new QuorumTimeouts(200, 10, 5);
  private static final FastLeaderElectionTimeouts ELECTION_TIMEOUTS =
      new FastLeaderElectionTimeouts(200, 200, 2000, 2000);
  private static final long NEVER = -1;
  private static final DataTreeOptions RULES = new DataTreeOptions(true, false, false);

  private final SimulatedEnsemble cluster;
  private final DiscreteEventSimulation simulation;
  private final SimulatedDisk<LoggedTxn> disk;
  final SimulatedHost host;

  private final SimulatedQuorumPeerConnections peers;
  private final SimulatedQuorumConfigStore quorumConfig;
  private final SimulatedSnapshotStore snapshots;
  private final SimulatedSessionTracker sessions;
  private final ZnodeTree tree = newTree();
  private CommittedProposalCache committedLog = new CommittedProposalCache(1, 1L << 30);
  private ZabRole role = new ZabLookingRole();
  private @Nullable FastLeaderElection election;
  private long acceptedEpoch;
  private long currentEpoch;
  private long roleGeneration;
  private long servingPeriod;
  private boolean serving;
  private boolean fsyncing;
  private boolean executingActions;
  private boolean leaving;
  private boolean adopting;
  private boolean needsFullSync;
  private boolean restoring;

  /** The highest zxid that a lost log may have had, or 0. It is kept on another disk. */
  private long lostZxid;

  private final Deque<ZabAction> pendingActions = new ArrayDeque<>();

  SimulatedZabServer(SimulatedEnsemble cluster, int id) {
    this.cluster = cluster;
    this.simulation = cluster.simulation;
    this.disk = new SimulatedDisk<>(simulation);
    this.disk.setMaxLatency(cluster.diskMs);
    this.host = new SimulatedHost(simulation, id, this);
    this.peers = new SimulatedQuorumPeerConnections(cluster, this);
    boolean skipFsync = cluster.injectedBug == InjectedZabBug.SKIPS_CONFIG_FSYNC;
    this.quorumConfig =
        new SimulatedQuorumConfigStore(
            disk, id, cluster.membership, cluster.reconfigures, skipFsync);
    disk.writeAndFsync("accepted", "0");
    disk.writeAndFsync("current", "0");
    disk.writeAndFsync("epochEnd", "0");
    this.snapshots = new SimulatedSnapshotStore(cluster, disk);
    this.sessions = new SimulatedSessionTracker(simulation);
  }

  private static ZnodeTree newTree() {
    return new ZnodeTree(RULES);
  }

  long id() {
    return host.id();
  }

  /**
   * Returns this server's simulated disk. Slow disk operations do not keep the server from
   * exchanging messages.
   */
  SimulatedDisk<?> disk() {
    return disk;
  }

  boolean isServing() {
    return serving && !leaving && !host.isPaused();
  }

  /** Returns the number of times that the server has started serving. */
  long servingPeriod() {
    return servingPeriod;
  }

  /**
   * Returns whether the server has been serving without interruption.
   *
   * @param since an earlier result of {@link #servingPeriod()}, which identifies the start of the
   *     interval
   */
  boolean isServingSince(long since) {
    return isServing() && servingPeriod == since;
  }

  SimulatedSessionTracker sessions() {
    return sessions;
  }

  boolean isServingLeader() {
    return serving && role instanceof ZabLeaderRole;
  }

  ZnodeTree tree() {
    return tree;
  }

  SimulatedQuorumPeerConnections peers() {
    return peers;
  }

  ZabRole role() {
    return role;
  }

  // The following methods handle server start and crash.

  @Override
  public void onStart() {
    pendingActions.clear();
    executingActions = false;
    fsyncing = false;
    leaving = false;
    adopting = false;
    needsFullSync = false;
    restoring = false;
    serving = false;
    role = new ZabLookingRole();
    sessions.restart();
    quorumConfig.restart();
    committedLog = new CommittedProposalCache(cluster.commitLogCount, 1L << 30);
    recover(committedLog::add);
    long logEpoch = Zxid.epoch(tree.lastZxid());
    acceptedEpoch = readLong("accepted");
    // The server may have crashed after logging the leader's transactions but before writing
    // currentEpoch. Recover the epoch from the log, as ZabEpochFiles does.
    currentEpoch = Math.max(readLong("current"), Math.min(logEpoch, acceptedEpoch));
    cluster.checker.onStarted(id(), acceptedEpoch, currentEpoch, tree.lastZxid());
    election = new FastLeaderElection(id(), candidateState(), ELECTION_TIMEOUTS);
    lookForLeader();
  }

  @Override
  public void onCrash() {
    serving = false;
    role = new ZabLookingRole();
    election = null;
    peers.closeAll();
    disk.crash();
  }

  /** Restarts with an older or empty log, whose former end is known only after a clean stop. */
  void loseLog() {
    host.crash();
    if (!disk.log().isEmpty()) {
      lostZxid = Math.max(lostZxid, simulation.chance(0.5) ? lastLogged() : Long.MAX_VALUE);
      disk.truncate(simulation.chance(0.5) ? 0 : simulation.random().nextInt(disk.log().size()));
      simulation.trace("server " + id() + " loses its log through " + Zxid.hex(lostZxid));
      cluster.checker.onTruncated(id(), 0);
      cluster.checker.lostLogs++;
    }
    host.start();
  }

  /** Stands for election with a restored tree, and sometimes withdraws as on a timeout. */
  void restore() {
    restoring = true;
    leave("a snapshot is being restored");
    host.after(
        simulation.between(0, TIMEOUTS.initMs()),
        () -> {
          if (restoring && Objects.requireNonNull(election).state() == PeerState.LOOKING) {
            restoring = false;
            lookForLeader();
          }
        });
  }

  boolean hasLostLog() {
    return lostZxid != 0;
  }

  private void recover(Consumer<LoggedTxn> onReplayed) {
    ZnodeTree found = snapshots.recover(newTree(), onReplayed);
    tree.replaceWith(found, found.lastZxid());
  }

  private FastLeaderElectionCandidate candidateState() {
    return quorumConfig.candidateState(
        restoring ? Zxid.last(currentEpoch) : tree.lastZxid(),
        currentEpoch,
        cluster.injectedBug == InjectedZabBug.VOTES_WITHOUT_ITS_LOG ? 0 : lostZxid,
        readLong("epochEnd"));
  }

  // The following methods drive leader election.

  private void lookForLeader() {
    roleGeneration++;
    FastLeaderElection current = Objects.requireNonNull(election);
    execute(current, current.lookForLeader(candidateState(), simulation.nowMs()));
  }

  void onNotification(long from, ElectionMessage message) {
    FastLeaderElection current = election;
    if (current == null) {
      return;
    }
    if (current.yieldsTo(from, message)) {
      leave("server " + from + " is restoring a snapshot");
      return;
    }
    Membership newer =
        current.state() == PeerState.LOOKING && !adopting
            ? quorumConfig.parseIfNewer(message.config())
            : null;
    if (newer != null) {
      adopt(newer);
      return;
    }
    execute(current, current.onMessage(from, message, simulation.nowMs()));
    if (current.isAbandoned()) {
      leave("the servers that elected this leader now vote for another");
    }
  }

  private void adopt(Membership newer) {
    quorumConfig.current().activate(newer);
    adopting = true;
    host.after(
        disk.nextLatencyMs(),
        () -> {
          quorumConfig.write(new ZabAction.ActivateConfig(newer));
          adopting = false;
          lookForLeader();
        });
  }

  private void execute(FastLeaderElection current, ElectionStep output) {
    if (adopting) {
      return;
    }
    output
        .notifications()
        .forEach(notification -> cluster.send(id(), notification.to(), notification.message()));
    ZabElectionResult result = output.result();
    if (result != null) {
      begin(result);
    } else if (current.state() == PeerState.LOOKING) {
      long deadlineMs = current.deadlineMs();
      host.after(
          deadlineMs - simulation.nowMs(),
          () -> {
            if (current.deadlineMs() == deadlineMs) {
              execute(current, current.onTimer(simulation.nowMs()));
            }
          });
    }
  }

  private void begin(ZabElectionResult result) {
    roleGeneration++;
    simulation.trace("server " + id() + " " + result);
    if (restoring && result.state() == PeerState.LEADING) {
      committedLog.clear();
      install(AckedWritesSurviveInvariant.restoredState(newTree(), Zxid.last(currentEpoch)));
    }
    QuorumPeerLogPosition diskState =
        new QuorumPeerLogPosition(
            id(),
            acceptedEpoch,
            currentEpoch,
            tree.lastZxid(),
            snapshots.oldestZxid(),
            needsFullSync || hasLostLog(),
            !Objects.requireNonNull(election).maySupport(result.vote()));
    long leader = result.vote().leader();
    SimulatedZabRoleFactory roleFactory =
        new SimulatedZabRoleFactory(
            cluster, diskState, quorumConfig.current(), committedLog, sessions);
    sessions.begin(result.state() != PeerState.LEADING);
    switch (result.state()) {
      case LEADING -> {
        ZabLeaderRole leaderRole = roleFactory.newLeader(tree);
        FastLeaderElection current = Objects.requireNonNull(election);
        leaderRole.setElectionView(current::currentEpochOf, current::wasLookingSince);
        role = leaderRole;
        execute(leaderRole.begin(simulation.nowMs(), host.nowMs()));
      }
      case FOLLOWING -> {
        peers.connect(leader);
        ZabFollowerRole followerRole = roleFactory.newFollower(leader, RULES);
        if (cluster.observerMasters) {
          followerRole.enableObserverMaster(tree);
        }
        role = followerRole;
        execute(followerRole.begin());
      }
      case OBSERVING -> {
        peers.connect(cluster.observerMaster(leader));
        ZabObserverRole observerRole = roleFactory.newObserver(leader, RULES);
        role = observerRole;
        execute(observerRole.begin());
      }
      case LOOKING -> throw new IllegalStateException("result: LOOKING");
    }
    tick(roleGeneration);
  }

  private void tick(long startGeneration) {
    host.after(
        TIMEOUTS.heartbeatMs(),
        () -> {
          if (startGeneration == roleGeneration) {
            execute(role.onTick(simulation.nowMs()));
            expireSessions();
            tick(startGeneration);
          }
        });
  }

  private void expireSessions() {
    if (isServingLeader()) {
      sessions
          .expire()
          .forEach(closeRequest -> execute(role.onRequest(closeRequest, host.nowMs())));
    }
  }

  void onMessage(long connection, ZabMessage message) {
    execute(role.onMessage(connection, message, simulation.nowMs(), host.nowMs()));
  }

  void onClosed(long connection) {
    execute(role.onClosed(connection));
  }

  /** Revalidates the session of a reconnecting client. */
  void revalidate(long sessionId, int timeoutMs) {
    execute(role.onRevalidate(sessionId, timeoutMs));
  }

  /** Submits a client's write. */
  void submit(long sessionId, int cxid, OpCode op, Object body) {
    ZkWriteRequest request = new ZkWriteRequest(sessionId, cxid, op, body, List.of());
    execute(role.onRequest(request, host.nowMs()));
  }

  // The following methods execute the actions that a Zab role returns.

  private void execute(List<ZabAction> newActions) {
    if (cluster.injectedBug == InjectedZabBug.WRITES_EPOCH_BEFORE_HISTORY) {
      newActions.stream()
          .filter(s -> s instanceof ZabAction.WriteCurrentEpoch)
          .forEach(pendingActions::add);
      newActions.stream()
          .filter(s -> !(s instanceof ZabAction.WriteCurrentEpoch))
          .forEach(pendingActions::add);
    } else {
      pendingActions.addAll(newActions);
    }
    if (!executingActions) {
      executePendingActions();
    }
  }

  private void executePendingActions() {
    executingActions = true;
    for (ZabAction next = pendingActions.poll(); next != null; next = pendingActions.poll()) {
      if (!tryExecute(next)) {
        if (cluster.injectedBug != InjectedZabBug.SENDS_WITHOUT_WAITING) {
          return;
        }
        ZabAction diskAction = next;
        host.after(disk.nextLatencyMs(), () -> executeDiskAction(diskAction));
      }
    }
    executingActions = false;
  }

  /**
   * Executes a Zab action. Returns false if the action started a disk operation that later actions
   * must wait for.
   */
  private boolean tryExecute(ZabAction action) {
    if (action instanceof ZabAction.LogPlanned planned) {
      append(planned.txn().txn());
    } else if (action instanceof ZabAction.Log log) {
      append(log.txn());
    } else if (action instanceof ZabAction.Commit commit) {
      commit.txns().forEach(this::apply);
    } else if (action instanceof ZabAction.Apply apply) {
      apply(PreparedZkTxn.of(apply.txn(), tree));
    } else if (action instanceof ZabAction.Send send) {
      send.to().forEach(connection -> send(connection, send.message()));
    } else if (action instanceof ZabAction.DropLearner drop) {
      simulation.trace("server " + id() + " drops a learner: " + drop.reason());
      peers.close(drop.connection());
    } else if (action instanceof ZabAction.StartServing serve) {
      serve(serve);
    } else if (action instanceof ZabAction.RequireFullSync) {
      needsFullSync = true;
    } else if (action instanceof ZabAction.LeaveRole leave) {
      leave(leave.reason());
    } else if (action instanceof ZabAction.LeaveOnStaleLeaderEpoch staleEpoch) {
      leave("the leader has stale epoch " + staleEpoch.epoch());
    } else if (action instanceof ZabAction.SearchTxnLog search) {
      host.after(
          disk.nextLatencyMs(),
          () -> execute(role.onLogSearched(search.connection(), isLogged(search.zxid()))));
    } else if (action instanceof ZabAction.SendFromTxnLog sendFromLog) {
      cluster.checker.txnLogSyncs++;
      for (LoggedTxn txn : List.copyOf(disk.log())) {
        if (txn.zxid() > sendFromLog.afterZxid() && txn.zxid() < sendFromLog.untilZxid()) {
          send(sendFromLog.connection(), new ZabMessage.Proposal(txn));
          send(sendFromLog.connection(), new ZabMessage.Commit(txn.zxid()));
        }
      }
    } else if (action instanceof ZabAction.SwitchLeader switchLeader) {
      switchLeader(switchLeader.leader());
    } else if (action instanceof ZabAction.Fsync
        && cluster.injectedBug == InjectedZabBug.SKIPS_HISTORY_FSYNC) {
      return true;
    } else if (action instanceof ZabAction.SessionRevalidated revalidated) {
      sessions.respond(
          revalidated.sessionId(), SimulatedSessionTracker.REVALIDATE_CXID, revalidated.valid());
    } else if (!(action instanceof ZabAction.SyncDone)) {
      if (cluster.injectedBug == InjectedZabBug.SENDS_WITHOUT_WAITING) {
        return false;
      }
      ZabAction diskAction = action;
      host.after(
          disk.nextLatencyMs(),
          () -> {
            executeDiskAction(diskAction);
            if (!(diskAction instanceof ZabAction.Fsync)) {
              executePendingActions();
            }
          });
      return false;
    }
    return true;
  }

  private void executeDiskAction(ZabAction action) {
    if (action instanceof ZabAction.WriteAcceptedEpoch write) {
      acceptedEpoch = write.epoch();
      write(
          "accepted",
          write.epoch(),
          cluster.injectedBug == InjectedZabBug.SKIPS_ACCEPTED_EPOCH_FSYNC);
    } else if (action instanceof ZabAction.WriteCurrentEpoch write) {
      currentEpoch = write.epoch();
      lostZxid = 0;
      write(
          "current",
          write.epoch(),
          cluster.injectedBug == InjectedZabBug.SKIPS_CURRENT_EPOCH_FSYNC);
      maybeCrashSoon();
    } else if (action instanceof ZabAction.WriteNextConfig proposal) {
      quorumConfig.write(proposal);
      updateElectionConfig();
    } else if (action instanceof ZabAction.ActivateConfig activation) {
      cluster.checker.configurations.add(activation.active().version());
      quorumConfig.write(activation);
      updateElectionConfig();
    } else if (action instanceof ZabAction.TruncateTo truncate) {
      truncate(truncate.zxid());
    } else if (action instanceof ZabAction.InstallSnapshot install) {
      install(install.image());
    } else if (action instanceof ZabAction.Fsync) {
      disk.fsync(host, this::executePendingActions);
    }
  }

  /**
   * In runs with an injected bug, sometimes crashes the server just after it writes an epoch to
   * disk. Some injected bugs cause harm only if the server crashes at that moment, which random
   * crashes would rarely hit.
   */
  private void maybeCrashSoon() {
    if (cluster.injectedBug != InjectedZabBug.NONE
        && cluster.injectedBug != InjectedZabBug.CLAIMS_EPOCH_AFTER_CRASH
        && simulation.chance(0.2)) {
      host.after(disk.nextLatencyMs(), () -> cluster.crashUnlessFaultsStopped(host));
    }
  }

  private void updateElectionConfig() {
    Objects.requireNonNull(election)
        .onReconfigured(
            quorumConfig.current().quorumVerifier(), quorumConfig.current().active().text());
  }

  private void write(String file, long value, boolean skipFsync) {
    if (skipFsync) {
      disk.write(file, Long.toString(value));
    } else {
      disk.writeAndFsync(file, Long.toString(value));
    }
  }

  private void append(LoggedTxn txn) {
    disk.append(txn);
    if (cluster.injectedBug == InjectedZabBug.ACKS_BEFORE_FSYNC) {
      host.after(0, () -> execute(role.onFsynced(txn.zxid())));
    }
    if (!serving && cluster.injectedBug == InjectedZabBug.SKIPS_HISTORY_FSYNC) {
      // Injected bug: the transactions received during the sync are not fsynced until the next
      // client write.
      return;
    }
    fsync();
  }

  /** Starts an fsync that covers everything appended so far. */
  private void fsync() {
    if (fsyncing) {
      return;
    }
    fsyncing = true;
    long zxid = lastLogged();
    disk.fsync(
        host,
        () -> {
          fsyncing = false;
          if (zxid != NEVER) {
            execute(role.onFsynced(zxid));
          }
          if (lastLogged() != zxid) {
            fsync();
          }
        });
  }

  private long lastLogged() {
    List<LoggedTxn> log = disk.log();
    return log.isEmpty() ? NEVER : log.get(log.size() - 1).zxid();
  }

  /**
   * Returns whether a learner with this last zxid can be synced from the transaction log. As on a
   * real server, the zxid that marks the start of an epoch (counter 0) is accepted although it has
   * no log entry.
   */
  private boolean isLogged(long zxid) {
    List<LoggedTxn> log = disk.log();
    return log.stream().anyMatch(txn -> txn.zxid() == zxid)
        || (Zxid.isFirst(zxid) && !log.isEmpty() && log.get(0).zxid() < zxid);
  }

  private void truncate(long zxid) {
    cluster.checker.onTruncated(id(), zxid);
    if (cluster.injectedBug == InjectedZabBug.SKIPS_LOG_TRUNCATION) {
      ZnodeTree truncated = newTree();
      disk.log().stream().filter(txn -> txn.zxid() <= zxid).forEach(truncated::apply);
      tree.replaceWith(truncated, truncated.lastZxid());
      return;
    }
    snapshots.deleteAfter(zxid);
    disk.truncate((int) disk.log().stream().filter(txn -> txn.zxid() <= zxid).count());
    recover(txn -> {});
  }

  /**
   * Installs the leader's snapshot: truncates the transactions after the snapshot's zxid, saves the
   * snapshot, and then discards the rest of the log, which may have diverged.
   */
  private void install(ZkSnapshotContents image) {
    needsFullSync = false;
    cluster.checker.onTruncated(id(), image.zxid());
    disk.truncate((int) disk.log().stream().filter(txn -> txn.zxid() <= image.zxid()).count());
    snapshots.replaceAll(image, cluster.injectedBug == InjectedZabBug.SKIPS_SNAPSHOT_FSYNC);
    disk.truncate(0);
    ZnodeTree loaded = newTree();
    loaded.load(image);
    tree.replaceWith(loaded, image.zxid());
  }

  private void apply(PreparedZkTxn planned) {
    LoggedTxn txn = planned.txn();
    tree.commit(txn.header(), txn.txn(), planned.result());
    cluster.checker.onApplied(id(), txn.zxid(), tree);
    sessions.onApplied(txn);
    if (serving
        && !leaving
        && txn.header().sessionId() == id()
        && txn.txn() instanceof CreateTxn create) {
      cluster.checker.onAcknowledged(create.path(), txn.zxid());
    }
  }

  private void send(long connection, ZabMessage message) {
    cluster.checker.countSync(message);
    if (message instanceof ZabMessage.Ack) {
      quorumConfig.onAck();
    }
    if (connection == ZabRole.LEADER_CONNECTION || message instanceof ZabMessage.NewLeader) {
      cluster.checker.onSent(id(), acceptedEpoch, message, lastTxnInTree());
    }
    peers.send(connection, message);
  }

  private long lastTxnInTree() {
    return Zxid.isFirst(tree.lastZxid()) ? 0 : tree.lastZxid();
  }

  private void serve(ZabAction.StartServing serve) {
    simulation.trace("server " + id() + " " + role.mode() + " serves in epoch " + serve.epoch());
    serving = true;
    servingPeriod++;
    sessions.serve(tree);
    Objects.requireNonNull(election).onEpochEstablished(serve.epoch());
    if (role instanceof ZabLeaderRole) {
      cluster.checker.onEstablished(id(), serve.epoch(), tree);
      if (restoring) {
        cluster.checker.onRestored(tree.lastZxid());
      }
      tree.beginEpoch(serve.lastZxid());
      if (cluster.injectedBug == InjectedZabBug.CLAIMS_EPOCH_AFTER_CRASH) {
        write("epochEnd", serve.lastZxid() + 1, false);
      }
    }
    restoring = false;
  }

  private void switchLeader(long leader) {
    cluster.checker.handovers++;
    leave(
        "a reconfig designated server " + leader + " as the leader",
        () -> {
          FastLeaderElection current = Objects.requireNonNull(election);
          roleGeneration++;
          execute(current, current.designateLeader(candidateState(), leader));
        });
  }

  private void leave(String reason) {
    leave(reason, this::lookForLeader);
  }

  private void leave(String reason, Runnable next) {
    if (leaving || role instanceof ZabLookingRole) {
      return;
    }
    cluster.onLeaving(id(), reason);
    leaving = true;
    sessions.dropClients();
    peers.closeAll();
    roleGeneration++;
    disk.fsync(host, () -> afterLeaving(next));
  }

  private void afterLeaving(Runnable next) {
    List<ZabAction> finalActions =
        cluster.injectedBug == InjectedZabBug.VOTES_BELOW_LAST_LOGGED_ZXID
            ? List.of()
            : role.onRoleEnded();
    long epochEnd = role instanceof ZabLeaderRole leader ? leader.epochEnd() : 0;
    role = new ZabLookingRole();
    serving = false;
    execute(finalActions);
    execute(List.of(new ZabAction.Fsync()));
    afterPendingActions(() -> {
      if (epochEnd > 0) {
        write("epochEnd", epochEnd, false);
      }
      onLeft(next);
    });
  }

  /** Runs the task after all pending actions have been executed. */
  private void afterPendingActions(Runnable task) {
    if (executingActions) {
      host.after(1, () -> afterPendingActions(task));
    } else {
      task.run();
    }
  }

  private void onLeft(Runnable next) {
    leaving = false;
    if (!disk.log().isEmpty()) {
      cluster.checker.onVote(id(), tree.lastZxid(), Math.max(lastLogged(), tree.lastZxid()));
    }
    if (simulation.chance(0.2)) { // take an occasional snapshot, as a real server does
      snapshots.add(
          new ZkSnapshotContents(tree.lastZxid(), Map.copyOf(tree.sessions()), tree.image()));
    }
    next.run();
  }

  private long readLong(String file) {
    return Long.parseLong(Objects.requireNonNull(disk.read(file)));
  }
}
