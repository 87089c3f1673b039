package io.castellan.server.zk.quorum;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.health.PeerReports;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.MultiplexedZooKeeperPort;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zk.metrics.QuorumMetrics;
import io.castellan.server.zk.pipeline.LearnerConnectionStats;
import io.castellan.server.zk.pipeline.QuorumActionExecutor;
import io.castellan.server.zk.pipeline.QuorumPeerMonitoringView;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.store.DiffSyncTxnLogReader;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.zab.ConnectedLearnerRegistry;
import io.castellan.server.zk.zab.ZabAction;
import io.castellan.server.zk.zab.ZabMessage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This server as a member of an ensemble: passes messages from peers to the current Zab role and
 * executes the actions that the role returns. Owned by the ensemble lane.
 */
public final class QuorumPeer
    implements QuorumActionExecutor, QuorumPeerMonitoringView, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(QuorumPeer.class);
  private static final int CLOSE_TIMEOUT_SECONDS = 5;

  private final Lane lane;
  private final Lane historyLane;
  private final ZkWritePipeline pipeline;
  private final QuorumPeerConfig config;
  private final ZabDiskActionExecutor storage;
  private final DiffSyncTxnLogReader syncSource;
  private final QuorumConfigManager quorumConfig;
  private final ZabConnectionManager connections;
  private final QuorumPeerLifecycle lifecycle;
  private final QuorumMetrics metrics;
  private final ZabMetricsRecorder metricsRecorder;
  private final PeerListeners listeners;
  private final int observerMasterPort;

  /**
   * Creates a quorum peer.
   *
   * @param historyLane the lane that reads the transaction log when a learner syncs
   */
  public QuorumPeer(
      ZkWritePipeline pipeline,
      QuorumPeerConfig config,
      ZabDiskActionExecutor storage,
      Lane historyLane,
      QuorumPeerRoleFactory roleFactory,
      QuorumMetrics metrics,
      NettyTransport quorumTransport,
      NettyTransport electionTransport) {
    this.lane = pipeline.lane();
    this.historyLane = historyLane;
    this.pipeline = pipeline;
    this.config = config;
    this.storage = storage;
    this.syncSource = storage.syncSource(config.roles().snapshotSizeFactor());
    this.metrics = metrics;
    this.observerMasterPort = config.roles().observerMasterPort();
    this.quorumConfig = new QuorumConfigManager(pipeline, config);
    this.connections =
        new ZabConnectionManager(pipeline, quorumTransport, config, quorumConfig, this);
    this.metricsRecorder =
        new ZabMetricsRecorder(metrics, connections::nameOf, this::syncsInProgress);
    this.lifecycle =
        new QuorumPeerLifecycle(
            pipeline,
            config,
            storage,
            quorumConfig,
            roleFactory,
            connections,
            metrics,
            electionTransport);
    this.listeners =
        new PeerListeners(
            lifecycle.electionDriver().port(),
            connections.port(),
            observerMasterPort,
            config.onAllInterfaces());
    pipeline.joinEnsemble(this, this);
  }

  /**
   * Binds the election and quorum ports. Called by the startup thread.
   *
   * @param localServer this server's {@code server.N} line
   * @param retries the number of retries for the election port; 0 retries forever
   * @throws IOException if a port cannot be bound
   */
  public void open(ServerLine localServer, int retries) throws IOException {
    listeners.open(localServer, retries);
  }

  /**
   * Accepts election and quorum connections through a port that is shared with other protocols.
   * Call this instead of {@link #open}, which binds dedicated ports.
   */
  public void acceptFrom(MultiplexedZooKeeperPort port) {
    listeners.acceptFrom(port);
  }

  /**
   * Rebinds this server's ports after a reconfig has changed its {@code server.N} line.
   *
   * @param lane the calling lane, which may block on DNS lookups and binds
   */
  public void movePorts(ServerLine localServer, Lane lane) {
    listeners.moveTo(localServer, lane);
  }

  /** Starts the first leader election. Called once, on the ensemble lane. */
  public void start() {
    lifecycle.lookForLeader();
  }

  /** Finds out whether the ensemble keeps its quorum without this server. Thread-safe. */
  public CompletableFuture<StopVerdict> canStop() {
    return CompletableFuture.supplyAsync(
            () ->
                pipeline.isServing()
                    ? lifecycle.electionDriver().canStop()
                    : completedFuture(StopVerdict.unknown("this node is not in a quorum")),
            lane)
        .thenCompose(verdict -> verdict);
  }

  @Override
  public CompletableFuture<PeerReports> testLinks() {
    return lifecycle.electionDriver().report();
  }

  @Override
  public long serverId() {
    return config.serverId();
  }

  @Override
  public long leader() {
    return lifecycle.electionDriver().isLooking() ? -1 : lifecycle.electionDriver().leader();
  }

  @Override
  public Membership membership() {
    return config.quorumConfig().active();
  }

  @Override
  public String addressOf(long connection) {
    return connections.addressOf(connection);
  }

  @Override
  public @Nullable LearnerConnectionStats learnerStats(long connection) {
    return connections.learnerStats(connection);
  }

  @Override
  public void resetLearnerStats(long connection) {
    connections.resetLearnerStats(connection);
  }

  @Override
  public void disconnect(long connection) {
    connections.close(connection);
    onClosed(connection);
  }

  @Override
  public String leaderAddress() {
    return connections.leaderAddress();
  }

  @Override
  public long learnerMasterId() {
    InetSocketAddress connectedAddress = connections.connectedAddress();
    if (connectedAddress != null && connectedAddress.getPort() == observerMasterPort) {
      for (ServerLine server : membership().servers()) {
        if (!server.observer()
            && server.id() != leader()
            && server.addresses().get(0).host().equals(connectedAddress.getHostString())) {
          return server.id();
        }
      }
    }
    return leader();
  }

  @Override
  public QuorumMetrics metrics() {
    return metrics;
  }

  /**
   * Registers a listener that receives this server's {@code server.N} line from each new config, on
   * the ensemble lane.
   */
  public void onLocalServerLine(Consumer<ServerLine> listener) {
    quorumConfig.onLocalServerLine(listener);
  }

  private int syncsInProgress(boolean snap) {
    ConnectedLearnerRegistry learners = pipeline.role().learners();
    return learners == null ? 0 : learners.syncing(snap);
  }

  /** Passes a peer's message to the current role. Runs on the ensemble lane. */
  void onMessage(long connection, ZabMessage message) {
    metricsRecorder.onReceived(message);
    long wallClockMs = lane.clock().wallClockMs();
    // The proposals of a sync can be as old as the log.
    if (message instanceof ZabMessage.Proposal proposal && pipeline.isServing()) {
      metrics.onProposalLatency(wallClockMs - proposal.txn().header().timeMs());
    }
    pipeline.execute(
        pipeline.role().onMessage(connection, message, lane.clock().monotonicMs(), wallClockMs));
  }

  /** Reports a closed connection to the current role. Runs on the ensemble lane. */
  void onClosed(long connection) {
    pipeline.execute(pipeline.role().onClosed(connection));
  }

  @Override
  public boolean begin(ZabAction action, Runnable next) {
    switch (action) {
      case ZabAction.Send send -> {
        boolean held =
            send.message() instanceof ZabMessage.Proposal proposal
                && pipeline.isHeldForBatching(proposal.txn().zxid());
        metricsRecorder.onSent(
            send.to(), send.message(), connections.send(send.to(), send.message(), held));
      }
      case ZabAction.DropLearner drop -> {
        log.warn("Disconnecting a follower or observer: {}", drop.reason());
        connections.close(drop.connection());
      }
      case ZabAction.StartServing serve -> serve(serve);
      case ZabAction.LeaveRole leave -> lifecycle.leave(leave.reason());
      case ZabAction.LeaveOnStaleLeaderEpoch staleEpoch ->
          lifecycle.leaveOnStaleLeaderEpoch(staleEpoch.epoch());
      case ZabAction.SwitchLeader switchLeader -> lifecycle.switchLeader(switchLeader.leader());
      case ZabAction.WriteNextConfig _, ZabAction.ActivateConfig _ -> {
        quorumConfig.begin(action, next);
        lifecycle.electionDriver().onReconfigured();
        return false;
      }
      case ZabAction.SearchTxnLog search -> searchTxnLog(search.connection(), search.zxid());
      case ZabAction.SendFromTxnLog sendFromLog ->
          connections.sendLogged(sendFromLog, historyLane, syncSource);
      default -> {
        return storage.begin(action, next);
      }
    }
    return true;
  }

  @Override
  public void onDigestMismatch(long zxid, ImmutableDataTree before) {
    lifecycle.onDigestMismatch(zxid, before);
  }

  @Override
  public void restore(ZkSnapshotContents snapshot, Consumer<@Nullable String> onDone) {
    lifecycle.restore(snapshot, onDone);
  }

  @Override
  public void flush(boolean all) {
    connections.flush(all);
  }

  @Override
  public void schedule(long nanos, Runnable task) {
    connections.schedule(nanos, task);
  }

  private void searchTxnLog(long connection, long zxid) {
    historyLane.execute(() -> {
      boolean found = syncSource.canSyncFrom(zxid);
      lane.execute(() -> pipeline.execute(pipeline.role().onLogSearched(connection, found)));
    });
  }

  private void serve(ZabAction.StartServing serve) {
    if (serve.lastZxid() != ZabAction.StartServing.KEEP_ZXID) {
      pipeline.tree().beginEpoch(serve.lastZxid());
    } else {
      Membership active = config.quorumConfig().active();
      byte[] config = active.text().getBytes(StandardCharsets.UTF_8);
      pipeline.tree().updateConfigZnode(config, active.version(), lane.clock().wallClockMs());
    }
    lifecycle.serve(serve.epoch());
  }

  /** Leaves the ensemble. On return, this peer runs no further work on the ensemble lane. */
  @Override
  public void close() {
    if (!lane.isTerminated() && !lane.hasFailed()) {
      // This code is reached only if the lane is running, because isTerminated() also returns true
      // for a lane that was never started.
      CountDownLatch stopped = new CountDownLatch(1);
      lane.execute(() -> {
        lifecycle.stop();
        stopped.countDown();
      });
      try {
        var _ = stopped.await(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    lifecycle.electionDriver().close();
    connections.close();
  }
}
