package io.castellan.server.zk.quorum;

import io.castellan.server.config.ZooRoles;
import io.castellan.server.fault.Fault;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneWatch;
import io.castellan.server.logging.StartupProgress;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.metrics.QuorumMetrics;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.store.TxnLogWitness.LostLog;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.zab.QuorumPeerLogPosition;
import io.castellan.server.zk.zab.WrongEnsembleDataDetector;
import io.castellan.server.zk.zab.ZabAction;
import io.castellan.server.zk.zab.ZabFollowerRole;
import io.castellan.server.zk.zab.ZabLeaderRole;
import io.castellan.server.zk.zab.ZabLookingRole;
import io.castellan.server.zk.zab.ZabObserverRole;
import io.castellan.server.zk.zab.ZabPhase;
import io.castellan.server.zk.zab.ZabRole;
import io.castellan.server.zk.zab.Zxid;
import io.castellan.server.zk.zab.election.ZabElectionResult;
import io.castellan.zk.protocol.quorum.PeerState;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of a quorum peer: run an election, assume the resulting role, and start another
 * election when the role ends. Owned by the ensemble lane.
 */
final class QuorumPeerLifecycle implements FastLeaderElectionDriver.Listener {
  private static final Logger log = LoggerFactory.getLogger(QuorumPeerLifecycle.class);

  /**
   * The minimum time that a server waits for an election to finish before it enters read-only mode.
   * Most elections finish sooner.
   */
  private static final int MIN_READ_ONLY_DELAY_MS = 2000;

  /**
   * The delay before retrying after a leader proposed an epoch below this server's currentEpoch.
   */
  private static final int STALE_LEADER_BACKOFF_MS = 1000;

  private static final int LOSS_CHECK_MS = 1000;
  private static final int CHECKS_BEFORE_REMINDER = 5;
  private static final int CHECKS_PER_REMINDER = 30;

  private final Lane lane;
  private final ZkWritePipeline pipeline;
  private final QuorumPeerConfig config;
  private final ZooRoles roleConfig;
  private final ZabDiskActionExecutor storage;
  private final QuorumConfigManager quorumConfig;
  private final QuorumPeerRoleFactory roleFactory;
  private final ZabConnectionManager connections;
  private final FastLeaderElectionDriver electionDriver;
  private final EnsembleRestore restore;
  private final QuorumMetrics metrics;
  private final WrongEnsembleDataDetector foreignEpochDetector;
  private long lookingSinceMs;
  private long syncStartMs;

  /** Whether a digest mismatch with the leader has already triggered a resync. */
  private boolean digestMismatchSeen;

  /**
   * The number of attempts to connect so far. An observer uses it to pick a different observer
   * master on each attempt.
   */
  private int connectAttempts;

  private boolean leaving;
  private boolean stopped;

  /** Incremented on each role change, so that timers of an earlier role can be ignored. */
  private long roleGeneration;

  QuorumPeerLifecycle(
      ZkWritePipeline pipeline,
      QuorumPeerConfig config,
      ZabDiskActionExecutor storage,
      QuorumConfigManager quorumConfig,
      QuorumPeerRoleFactory roleFactory,
      ZabConnectionManager connections,
      QuorumMetrics metrics,
      NettyTransport transport) {
    this.lane = pipeline.lane();
    this.pipeline = pipeline;
    this.config = config;
    this.roleConfig = config.roles();
    this.storage = storage;
    this.quorumConfig = quorumConfig;
    this.roleFactory = roleFactory;
    this.connections = connections;
    this.metrics = metrics;
    this.foreignEpochDetector = new WrongEnsembleDataDetector(config.timeouts());
    this.restore = new EnsembleRestore(pipeline, config, storage, roleFactory.committedLog());
    this.electionDriver =
        new FastLeaderElectionDriver(
            pipeline, config, quorumConfig, storage, restore::electionZxid, transport, this);
  }

  FastLeaderElectionDriver electionDriver() {
    return electionDriver;
  }

  /** Starts a leader election. */
  void lookForLeader() {
    if (stopped) {
      return;
    }
    StartupProgress.lacksQuorum(true);
    log.info(
        "Starting leader election zxid={} epoch={}",
        Zxid.hex(pipeline.tree().lastZxid()),
        storage.currentEpoch());
    metrics.onLooking();
    lookingSinceMs = nowMs();
    connections.setAcceptMode(ZabConnectionManager.AcceptMode.HOLDING);
    if (storage.lostLog() != null) {
      awaitHistory(++roleGeneration, 0);
    } else if (roleConfig.readOnlyMode()) {
      long startGeneration = ++roleGeneration;
      long timeoutMs = Math.max(MIN_READ_ONLY_DELAY_MS, config.timeouts().tickMs());
      lane.schedule(timeoutMs, () -> serveReadOnly(startGeneration));
    }
    restore.onLooking();
    limitRestore();
    electionDriver.lookForLeader();
  }

  void restore(ZkSnapshotContents snapshot, Consumer<@Nullable String> onDone) {
    restore.begin(snapshot, onDone);
    limitRestore();
  }

  /** Fails a restore if an election takes initLimit, so that it is not installed much later. */
  private void limitRestore() {
    if (restore.isPending()) {
      long startGeneration = roleGeneration;
      lane.schedule(
          config.timeouts().initMs(),
          () -> {
            if (startGeneration == roleGeneration
                && restore.isPending()
                && electionDriver.isLooking()) {
              restore.failUnelected();
              lookForLeader();
            }
          });
    }
  }

  /** Says why a server without its log has no leader, and goes on if the loss is accepted. */
  private void awaitHistory(long startGeneration, int checks) {
    if (startGeneration != roleGeneration) {
      return;
    }
    LostLog lost = storage.lostLog();
    if (lost == null) {
      log.warn("The loss of the transaction log was accepted, so this server votes again");
      lookForLeader();
      return;
    }
    if (checks % CHECKS_PER_REMINDER == CHECKS_BEFORE_REMINDER) {
      log.error(
          "{}",
          lost.gap() != null
              ? lost.gap().getMessage()
              : Fault.WAITING_FOR_HISTORY.text(
                  lost.acceptCommand(), Zxid.hex(pipeline.tree().lastZxid())));
    }
    storage.checkLossAccepted(
        () -> lane.schedule(LOSS_CHECK_MS, () -> awaitHistory(startGeneration, checks + 1)));
  }

  private void serveReadOnly(long startGeneration) {
    if (startGeneration == roleGeneration && !stopped) {
      log.warn("No leader has been elected, serving clients in read-only mode");
      pipeline.serveReadOnly();
    }
  }

  @Override
  public void onConfigAdopted() {
    lookForLeader();
  }

  @Override
  public void onElectionAbandoned() {
    leave("the servers that elected this leader now vote for another");
  }

  @Override
  public void onRestoreAnnounced(long server) {
    leave("server " + server + " is restoring a snapshot");
  }

  @Override
  public void onElected(ZabElectionResult result) {
    roleGeneration++;
    if (pipeline.isReadOnly()) {
      pipeline.stopServing();
      pipeline.dropClients();
    }
    long leader = result.vote().leader();
    StartupProgress.lacksQuorum(false);
    log.info(
        "Leader election finished state={} leader={} zxid={} epoch={} round={}",
        result.state(),
        leader,
        Zxid.hex(result.vote().zxid()),
        result.vote().peerEpoch(),
        result.round());
    metrics.onElected(nowMs() - lookingSinceMs);
    long startGeneration = roleGeneration;
    if (result.state() == PeerState.LEADING) {
      restore.onElected();
    }
    boolean abstains = !electionDriver.maySupport(result.vote());
    Consumer<QuorumPeerLogPosition> start =
        diskState -> {
          if (startGeneration == roleGeneration && !electionDriver.isLooking()) {
            startRole(result, diskState);
          }
        };
    pipeline.afterPendingActions(() -> storage.readDiskState(config.serverId(), abstains, start));
  }

  private void startRole(ZabElectionResult result, QuorumPeerLogPosition diskState) {
    long leader = result.vote().leader();
    if (result.state() == PeerState.LEADING) {
      becomeLeader(diskState);
    } else {
      connections.setAcceptMode(ZabConnectionManager.AcceptMode.REFUSING);
      List<InetSocketAddress> addresses =
          quorumConfig.learnerMasterAddresses(
              leader, roleConfig.observerMasterPort(), connectAttempts++);
      if (addresses.isEmpty()) {
        leave("the elected leader " + leader + " is not in the ensemble config");
        return;
      }
      connections.connect(
          addresses,
          () -> becomeLearner(diskState, leader),
          () -> leave("cannot connect to the leader's quorum port"));
    }
    tick(
        roleGeneration,
        new LaneWatch(
            pipeline.logLane(), config.timeouts().syncMs() / config.timeouts().heartbeatMs()));
  }

  private void becomeLeader(QuorumPeerLogPosition diskState) {
    ZabLeaderRole leaderRole = roleFactory.newLeader(diskState);
    leaderRole.setElectionView(electionDriver::currentEpochOf, electionDriver::wasLookingSince);
    leaderRole.setPristineCheck(() -> pipeline.tree().image().isPristine());
    storage.onLeading();
    pipeline.setRole(leaderRole);
    pipeline.execute(leaderRole.begin(nowMs(), lane.clock().wallClockMs()));
    connections.setAcceptMode(ZabConnectionManager.AcceptMode.ACCEPTING);
  }

  private void becomeLearner(QuorumPeerLogPosition diskState, long leader) {
    syncStartMs = nowMs();
    if (quorumConfig.isObserver()) {
      ZabObserverRole observerRole = roleFactory.newObserver(diskState, leader);
      pipeline.setRole(observerRole);
      pipeline.execute(observerRole.begin());
    } else {
      ZabFollowerRole followerRole = roleFactory.newFollower(diskState, leader);
      pipeline.setRole(followerRole);
      pipeline.execute(followerRole.begin());
    }
  }

  private void tick(long startGeneration, LaneWatch txnLog) {
    lane.schedule(
        config.timeouts().heartbeatMs(),
        () -> {
          if (startGeneration == roleGeneration) {
            connections.reportProgress(
                connection -> pipeline.role().onTransferProgress(connection, nowMs()));
            pipeline.execute(pipeline.role().onTick(nowMs()));
            if (txnLog.check()
                && pipeline.role().phase() == ZabPhase.BROADCAST
                && !isIndispensableLeader()) {
              // The others commit without this server, whose unwritten transactions would pile up.
              // Its next election waits for the fsync, so it stays out until the disk responds.
              leave("the transaction log's disk has not responded within syncLimit");
            }
            tick(startGeneration, txnLog);
          }
        });
  }

  /** Nobody could take over from such a leader, and it can serve reads while its writes wait. */
  private boolean isIndispensableLeader() {
    return pipeline.role() instanceof ZabLeaderRole leader
        && !config
            .quorumConfig()
            .quorumVerifier()
            .isQuorum(leader.learners().syncedIds(Long.MIN_VALUE));
  }

  /** Starts serving clients once the leader is established and this server is synced. */
  void serve(long epoch) {
    if (leaving || stopped) {
      return;
    }
    ZabRole role = pipeline.role();
    electionDriver.onEpochEstablished(epoch);
    pipeline.serve(roleConfig.leaderServes() || !(role instanceof ZabLeaderRole));
    connections.setAcceptsObservers(role instanceof ZabFollowerRole);
    foreignEpochDetector.reset();
    metrics.onServing(nowMs() - lookingSinceMs, role instanceof ZabLeaderRole);
    if (!(role instanceof ZabLeaderRole)) {
      metrics.onSynced(nowMs() - syncStartMs, role instanceof ZabObserverRole);
    }
    log.info(
        "Joined the quorum and started serving mode={} leader={} epoch={} zxid={}",
        role.mode(),
        electionDriver.leader(),
        epoch,
        Zxid.hex(pipeline.tree().lastZxid()));
    restore.onServing();
  }

  /** Switches to the leader that a reconfig designated, without an election. */
  void switchLeader(long leader) {
    leave(
        "a reconfig designated server " + leader + " as the leader",
        () -> electionDriver.designateLeader(leader));
    if (leader == config.serverId()) {
      // Learners may connect before this server is ready to lead, so keep their connections
      // waiting.
      connections.setAcceptMode(ZabConnectionManager.AcceptMode.HOLDING);
    }
  }

  /**
   * Disconnects from a leader whose epoch is lower than this server's currentEpoch.
   *
   * @throws StorageException if the leader's epoch has stayed lower for a long time, which shows
   *     that this server's data comes from another ensemble. The server must then stop, or it would
   *     win the next election with that data.
   */
  void leaveOnStaleLeaderEpoch(long epoch) {
    if (foreignEpochDetector.onStaleLeaderEpoch(nowMs())) {
      throw storage.foreignDataError(epoch);
    }
    leave(
        "the leader's epoch " + epoch + " is lower than this server's currentEpoch",
        () -> lane.schedule(STALE_LEADER_BACKOFF_MS, this::lookForLeader));
  }

  /**
   * Handles a digest mismatch, which means that this server's history diverged from the leader's at
   * or before {@code zxid}. Only the first mismatch requests a full sync. A repeated mismatch
   * suggests that the two servers compute digests differently (ZOOKEEPER-3915), so it is only
   * counted.
   */
  void onDigestMismatch(long zxid, ImmutableDataTree before) {
    if (digestMismatchSeen) {
      return;
    }
    digestMismatchSeen = true;
    storage.onDiverged(zxid, before);
    log.error("Digest mismatch with the leader, requesting a full sync zxid={}", Zxid.hex(zxid));
    pipeline.execute(
        List.of(
            new ZabAction.RequireFullSync(),
            new ZabAction.LeaveRole("digest mismatch with the leader")));
  }

  /**
   * Stops acting as leader, follower or observer, closes the client connections and starts a leader
   * election.
   */
  void leave(String reason) {
    if (!leaving && pipeline.role() instanceof ZabLeaderRole) {
      electionDriver.deferVotes();
    }
    leave(reason, this::lookForLeader);
  }

  private void leave(String reason, Runnable next) {
    if (stopped || leaving || electionDriver.isLooking()) {
      return;
    }
    leaving = true;
    roleGeneration++;
    ZabRole role = pipeline.role();
    log.warn(
        "This ZooKeeper server is leaving the quorum and closing its client connections"
            + " mode={} epoch={} zxid={} reason={}",
        role.mode(),
        storage.currentEpoch(),
        Zxid.hex(pipeline.tree().lastZxid()),
        reason);
    pipeline.stopServing();
    connections.closeAll();
    pipeline.dropClients();
    storage.afterFsync(() -> afterLeaving(role, next));
  }

  private void afterLeaving(ZabRole role, Runnable next) {
    List<ZabAction> finalActions = role.onRoleEnded();
    pipeline.setRole(new ZabLookingRole());
    pipeline.execute(finalActions);
    // Fsync the transaction log only after the remaining actions of the previous Zab role have run,
    // so that the fsync includes the transactions that those actions log.
    pipeline.execute(List.of(new ZabAction.Fsync()));
    pipeline.afterPendingActions(() -> {
      recordEpochEnd(role);
      if (role instanceof ZabObserverRole
          && !roleConfig.observerLogs()
          && !quorumConfig.isObserver()) {
        // An observer with syncEnabled=false is becoming a voter, so its in-memory state must
        // be made durable.
        pipeline.execute(List.of(new ZabAction.InstallSnapshot(pipeline.snapshotImage())));
      }
      pipeline.afterPendingActions(() -> startNextRole(next));
    });
  }

  private void recordEpochEnd(ZabRole ended) {
    if (ended instanceof ZabLeaderRole leader && leader.epochEnd() > 0) {
      storage.onEpochEnded(leader.epochEnd());
    }
  }

  private void startNextRole(Runnable next) {
    leaving = false;
    if (quorumConfig.isObserver()) {
      lane.schedule(observerDelayMs(), next);
    } else {
      next.run();
    }
  }

  /**
   * Returns an observer's reconnect delay. It gives the voters time to settle, with jitter so that
   * observers do not all connect at once.
   */
  private long observerDelayMs() {
    long spreadMs = roleConfig.observerSpreadMs();
    return roleConfig.observerDelayMs()
        + (spreadMs > 0 ? ThreadLocalRandom.current().nextLong(spreadMs) : 0);
  }

  private long nowMs() {
    return lane.clock().monotonicMs();
  }

  /** Stops taking part in the ensemble. */
  void stop() {
    stopped = true;
    roleGeneration++;
    pipeline.stopServing();
    connections.closeAll();
    electionDriver.stop();
    recordEpochEnd(pipeline.role());
  }
}
