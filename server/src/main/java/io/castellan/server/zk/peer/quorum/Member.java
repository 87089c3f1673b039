package io.castellan.server.zk.peer.quorum;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.config.ZooRoles;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Transport;
import io.castellan.server.zk.ensemble.CommittedLog;
import io.castellan.server.zk.ensemble.LearnerTable;
import io.castellan.server.zk.ensemble.PeerMessage;
import io.castellan.server.zk.ensemble.Step;
import io.castellan.server.zk.metrics.QuorumMetrics;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.peer.LearnerTraffic;
import io.castellan.server.zk.peer.MemberSteps;
import io.castellan.server.zk.peer.Peers;
import io.castellan.server.zk.store.LoggedHistory;
import io.castellan.server.zk.store.MemberStore;
import io.castellan.server.zk.txn.SessionCheck;
import io.castellan.server.zk.txn.TxnPlanner;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This server as a member of an ensemble: passes messages from peers to the current role and
 * executes the role's steps. Owned by the ensemble lane.
 */
public final class Member implements MemberSteps, Peers, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Member.class);
  private static final int CLOSE_LIMIT_SECONDS = 5;

  private final Lane lane;
  private final Lane historyLane;
  private final Ensemble ensemble;
  private final MemberSettings settings;
  private final MemberHistory history;
  private final LoggedHistory logs;
  private final MemberRoster roster;
  private final PeerLinks links;
  private final Career career;
  private final QuorumMetrics metrics;
  private final Traffic traffic;
  private final OwnPorts ports;
  private final int observerMasterPort;

  /**
   * Creates the peer.
   *
   * @param snapshotLane writes snapshots
   * @param historyLane reads the transaction log for learners
   * @param store the data directories, not yet in use by any other thread
   * @param committedLog the last transactions replayed during recovery
   * @param planners creates the leader role's planner
   * @param dropClients closes all client connections
   */
  public Member(
      Ensemble ensemble,
      Lane snapshotLane,
      Lane historyLane,
      MemberSettings settings,
      ZooRoles roles,
      MemberStore store,
      CommittedLog committedLog,
      Function<SessionCheck, TxnPlanner> planners,
      Runnable dropClients,
      QuorumMetrics metrics,
      Transport transport) {
    this.lane = ensemble.lane();
    this.historyLane = historyLane;
    this.ensemble = ensemble;
    this.settings = settings;
    this.history = new MemberHistory(ensemble, snapshotLane, store);
    this.logs = store.loggedHistory();
    this.metrics = metrics;
    this.observerMasterPort = roles.observerMasterPort();
    this.roster =
        new MemberRoster(
            ensemble,
            settings.roster(),
            settings.serverId(),
            settings.files(),
            settings.election());
    this.links =
        new PeerLinks(
            lane, transport, settings, roles, roster, ensemble.tree().image().rules(), this);
    this.traffic = new Traffic(metrics, links::nameOf, this::syncing);
    this.career =
        new Career(
            ensemble,
            settings,
            roles,
            history,
            roster,
            new Offices(ensemble, settings, roles, committedLog, planners),
            links,
            dropClients,
            metrics,
            transport);
    this.ports =
        new OwnPorts(
            career.voting().port(),
            links.port(),
            roles.observerMasterPort(),
            settings.onAllInterfaces());
    ensemble.joinEnsemble(this, this);
  }

  /**
   * Binds the election and quorum ports. Called by the startup thread.
   *
   * @param own this server's {@code server.N} line
   * @param retries the number of retries for the election port; 0 retries forever
   * @throws IOException if a port cannot be bound
   */
  public void open(ServerLine own, int retries) throws IOException {
    ports.open(own, retries);
  }

  /**
   * Rebinds the ports after a reconfig has changed this server's line.
   *
   * @param lane the calling lane, which may block on DNS lookups and binds
   */
  public void movePorts(ServerLine own, Lane lane) {
    ports.moveTo(own, lane);
  }

  /** Starts the first leader election. Called once, on the ensemble lane. */
  public void start() {
    career.look();
  }

  @Override
  public long serverId() {
    return settings.serverId();
  }

  @Override
  public long leader() {
    return career.voting().isLooking() ? -1 : career.voting().leader();
  }

  @Override
  public Membership membership() {
    return settings.roster().active();
  }

  @Override
  public String addressOf(long connection) {
    return links.addressOf(connection);
  }

  @Override
  public @Nullable LearnerTraffic trafficWith(long connection) {
    return links.trafficWith(connection);
  }

  @Override
  public void disconnect(long connection) {
    links.close(connection);
    onClosed(connection);
  }

  @Override
  public String leaderAddress() {
    return links.leaderAddress();
  }

  @Override
  public long learnerMasterId() {
    InetSocketAddress dialed = links.dialedAddress();
    if (dialed != null && dialed.getPort() == observerMasterPort) {
      for (ServerLine server : membership().servers()) {
        if (!server.observer()
            && server.id() != leader()
            && server.addresses().get(0).host().equals(dialed.getHostString())) {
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
   * Registers a listener that receives this server's line in each new config, on the ensemble lane.
   */
  public void onOwnLine(Consumer<ServerLine> then) {
    roster.onOwnLine(then);
  }

  private int syncing(boolean wholeState) {
    LearnerTable learners = ensemble.role().learners();
    return learners == null ? 0 : learners.syncing(wholeState);
  }

  /** Passes a peer's message to the current role. Runs on the ensemble lane. */
  void onMessage(long connection, PeerMessage message) {
    traffic.onReceived(message);
    ensemble.carryOut(
        ensemble
            .role()
            .onMessage(
                connection, message, lane.clock().monotonicMs(), lane.clock().wallClockMs()));
  }

  /** Reports a closed connection to the current role. Runs on the ensemble lane. */
  void onClosed(long connection) {
    ensemble.carryOut(ensemble.role().onClosed(connection));
  }

  @Override
  public boolean begin(Step step, Runnable next) {
    if (step instanceof Step.Send send) {
      boolean waits =
          send.message() instanceof PeerMessage.Proposal proposal
              && ensemble.isWaiting(proposal.txn().zxid());
      traffic.onSent(send.to(), send.message(), links.send(send.to(), send.message(), waits));
    } else if (step instanceof Step.Drop drop) {
      log.warn("Disconnecting a learner: {}", drop.why());
      links.close(drop.connection());
    } else if (step instanceof Step.Serve serve) {
      serve(serve);
    } else if (step instanceof Step.Leave leave) {
      career.leave(leave.why());
    } else if (step instanceof Step.LeaveAsStranger stranger) {
      career.leaveAsStranger(stranger.epoch());
    } else if (step instanceof Step.GoOnWith goOn) {
      career.goOnWith(goOn.leader());
    } else if (step instanceof Step.KeepProposal || step instanceof Step.Activate) {
      roster.begin(step, next);
      career.voting().onReconfigured();
      return false;
    } else if (step instanceof Step.SearchLog search) {
      search(search.connection(), search.zxid());
    } else if (step instanceof Step.SendLogged logged) {
      links.sendLogged(logged, historyLane, logs);
    } else {
      return history.begin(step, next);
    }
    return true;
  }

  @Override
  public void onDiffering(long zxid) {
    career.onDiffering(zxid);
  }

  @Override
  public void flush(boolean all) {
    links.flush(all);
  }

  @Override
  public void later(long nanos, Runnable task) {
    links.later(nanos, task);
  }

  private void search(long connection, long zxid) {
    historyLane.execute(
        () -> {
          boolean found = logs.reaches(zxid);
          lane.execute(() -> ensemble.carryOut(ensemble.role().onLogSearched(connection, found)));
        });
  }

  private void serve(Step.Serve serve) {
    if (serve.lastZxid() != Step.Serve.AS_IT_IS) {
      ensemble.tree().beginEpoch(serve.lastZxid());
    } else {
      Membership active = settings.roster().active();
      byte[] config = active.text().getBytes(StandardCharsets.UTF_8);
      ensemble.tree().showConfig(config, active.version(), lane.clock().wallClockMs());
    }
    career.serve(serve.epoch());
  }

  /** Leaves the ensemble. On return, this peer runs no further work on the ensemble lane. */
  @Override
  public void close() {
    if (!lane.hasEnded()) { // a lane that never started also counts as ended
      CompletableFuture<Boolean> quiet = new CompletableFuture<>();
      lane.execute(
          () -> {
            career.end();
            quiet.complete(true);
          });
      quiet.completeOnTimeout(false, CLOSE_LIMIT_SECONDS, TimeUnit.SECONDS).join();
    }
    career.voting().close();
    links.close();
  }
}
