package io.castellan.server.zk;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.config.ZooAudit;
import io.castellan.server.config.ZooAuth;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooEnsemble;
import io.castellan.server.config.ZooLimits;
import io.castellan.server.config.ZooNodeKinds;
import io.castellan.server.config.ZooRequestLimits;
import io.castellan.server.config.ZooRoles;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.CloseStack;
import io.castellan.server.net.Listener;
import io.castellan.server.net.PacedExecutor;
import io.castellan.server.net.Transport;
import io.castellan.server.zk.admin.AdminRooms;
import io.castellan.server.zk.admin.Administration;
import io.castellan.server.zk.admin.ConfigSummary;
import io.castellan.server.zk.admin.EnsembleSummary;
import io.castellan.server.zk.admin.FourLetterWords;
import io.castellan.server.zk.audit.AuditLog;
import io.castellan.server.zk.auth.AclRules;
import io.castellan.server.zk.ensemble.CommittedLog;
import io.castellan.server.zk.ensemble.Standalone;
import io.castellan.server.zk.jmx.JmxBeans;
import io.castellan.server.zk.jmx.MemberView;
import io.castellan.server.zk.metrics.QuorumMetrics;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.peer.Company;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.peer.PeerSecurity;
import io.castellan.server.zk.peer.ReapSettings;
import io.castellan.server.zk.peer.Reaper;
import io.castellan.server.zk.peer.SessionEnd;
import io.castellan.server.zk.peer.SnapshotTrigger;
import io.castellan.server.zk.peer.Snapshots;
import io.castellan.server.zk.peer.TrackedSessions;
import io.castellan.server.zk.peer.quorum.Member;
import io.castellan.server.zk.request.ClientSettings;
import io.castellan.server.zk.request.Clients;
import io.castellan.server.zk.request.RequestTable;
import io.castellan.server.zk.request.SilentClients;
import io.castellan.server.zk.session.SessionIds;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.store.DataDirectories;
import io.castellan.server.zk.store.DeletedFileMonitor;
import io.castellan.server.zk.tree.Change;
import io.castellan.server.zk.tree.TreeRules;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.PlannerSettings;
import io.castellan.server.zk.txn.TxnPlanner;
import io.castellan.zk.protocol.jute.JuteLimits;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.local.LocalAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ZooKeeper server, either standalone or a member of an ensemble. It opens the data directories,
 * replays the transaction log, and serves clients until it is closed.
 *
 * <p>It may be started and closed by different threads, but not concurrently.
 */
public final class ZooKeeperServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ZooKeeperServer.class);

  /**
   * A standalone server has no myid. Its session ids use this server id, as in Apache ZooKeeper.
   */
  private static final long SERVER_ID = 1;

  private static final int LANE_CAPACITY = 1 << 20;
  private static final int KIB = 1024;

  /** The client listener and JMX. Closed first, so that no request reaches a closed component. */
  private final CloseStack endpoints = new CloseStack();

  private final CloseStack resources = new CloseStack();

  /** The lanes that use the data directories. */
  private final List<Lane> lanes = new ArrayList<>();

  private @Nullable ZkListener listener;
  private @Nullable Administration administration;
  private @Nullable AuditLog audit;

  private ZooKeeperServer() {}

  /**
   * Starts a server, which accepts client connections by the time this method returns.
   *
   * @param transport the transport for client connections; it stays open when the server closes
   * @param onFailure called after a disk failure or a broken invariant; the server no longer
   *     responds to requests, and the process should exit
   * @throws IOException if a port cannot be bound
   * @throws io.castellan.server.storage.StorageException if the data directories cannot be read or
   *     written
   */
  public static ZooKeeperServer start(
      ZooCfg config, Transport transport, Clock clock, BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    ZooKeeperServer server = new ZooKeeperServer();
    try {
      server.open(config, transport, clock, onFailure);
      server.tellAudit(true);
      return server;
    } catch (IOException | RuntimeException e) {
      server.tellAudit(false);
      server.closeParts();
      throw e;
    }
  }

  private void open(
      ZooCfg config, Transport transport, Clock clock, BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    openAudit(config.audit(), clock, onFailure);
    ZooKeeperMetrics metrics = new ZooKeeperMetrics();
    ClientSasl sasl = ClientSasl.open(config.auth());
    ZooRequestLimits requestLimits =
        ZooRequestLimits.of(config.limits().maxRequestBytes(), System::getProperty);
    bind(config, transport);
    var disk = config.disk();
    ZooNodeKinds kinds = config.nodeKinds();
    TreeRules rules = new TreeRules(disk.digest(), kinds.timeToLive(), kinds.timeToLiveOf353());
    ZnodeTree tree = new ZnodeTree(rules);
    DataDirectories directories =
        resources.addUnlessInUse(DataDirectories.open(disk, clock, metrics), this::hasRunningLane);
    ZooEnsemble others = config.ensemble();
    ZooRoles roles = config.roles();
    CommittedLog committedLog = new CommittedLog(others == null ? 0 : others.commitLogCount());
    if (others == null) {
      directories.recover(tree);
      tree.deleteOrphans();
    } else {
      directories.recover(tree, committedLog::add);
    }

    // Runs at shutdown, after the lanes have stopped.
    resources.addUnlessInUse(
        () -> directories.snapshotIfFilesAreMissing(tree), this::hasRunningLane);
    Lane snapshotLane = lane("zk-snapshot", clock, onFailure);
    Lane logLane = lane("zk-txnlog", clock, onFailure);
    Lane lane = lane("zk-ensemble", clock, onFailure);
    Lane adminLane = lane("zk-admin", clock, onFailure);

    SessionTracker sessions = new SessionTracker(config.sessions().tickTimeMs());
    AclRules acls = new AclRules(config.auth().skipAcl(), Schemes.of(config.auth()));
    PlannerSettings planning =
        new PlannerSettings(
            disk.closeSessionTxn(),
            config.writes().reconfigEnabled(),
            config.writes().enforceQuota(),
            requestLimits);
    TxnPlanner planner =
        new TxnPlanner(acls, session -> Ensemble.check(sessions, session), planning);
    Snapshots snapshots =
        new Snapshots(
            snapshotLane,
            image -> directories.writeSnapshot(image, snapshotLane::isAwaited),
            metrics.store());
    Closed closed = new Closed();
    Ensemble ensemble =
        new Ensemble(
            lane,
            logLane,
            tree,
            sessions,
            new Standalone(planner, tree, new TrackedSessions(sessions, clock)),
            directories.log(),
            new SnapshotTrigger(
                disk.snapCount(),
                disk.snapSizeLimitKib() * KIB,
                limit -> ThreadLocalRandom.current().nextLong(limit)),
            new Company(config.flush()),
            snapshots,
            closed,
            metrics);
    Clients clients =
        new Clients(
            ensemble,
            clientSettings(
                config,
                acls,
                others == null ? LocalSessions.OFF : roles.localSessions(),
                requestLimits),
            new SessionIds(others == null ? SERVER_ID : others.own().id(), clock.wallClockMs()));
    closed.clients = clients;
    closed.audit = audit;
    if (audit != null) {
      clients.audit(audit);
    }

    Member member = null;
    if (others == null) {
      snapshots.take(ensemble.snapshotImage());
    } else {
      member =
          resources.add(
              new Member(
                  ensemble,
                  snapshotLane,
                  historyLane(clock, onFailure),
                  MemberConfig.of(config, others),
                  roles,
                  directories.memberStore(roles.snapshotSizeFactor()),
                  committedLog,
                  check -> new TxnPlanner(acls, check, planning),
                  clients::dropAll,
                  new QuorumMetrics(metrics.registry()),
                  resources
                      .add(Transport.open("zk-quorum", 1))
                      .securedBy(
                          PeerSecurity.of(
                              config.tls().quorum(),
                              config.auth().betweenServers(),
                              others.membership()))));
    }
    lane.execute(ensemble::start);
    ReapSettings reaping =
        new ReapSettings(kinds.checkIntervalMs(), kinds.maxPerMinute(), kinds.maxNeverUsedMs());
    lane.execute(new Reaper(ensemble, reaping)::start);
    if (member != null) {
      lane.execute(new SilentClients(clients, config.sessions().tickTimeMs())::start);
    }
    directories.schedulePurge(snapshotLane, config.purge());
    directories.makeLogsInAdvance(snapshotLane);
    logLane.execute(
        new DeletedFileMonitor(
                directories, logLane, () -> lane.execute(ensemble::takeSnapshotIfIdle))
            ::start);
    AdminRooms admin =
        AdminRooms.of(
            adminLane,
            clients,
            ensemble,
            snapshots,
            metrics,
            summary(config, others == null ? 0 : others.own().id(), directories));
    Administration administration = resources.add(new Administration(admin, transport));
    administration.watchPauses(config.monitoring(), clock, onFailure);
    adminLane.start();
    snapshotLane.start();
    logLane.start();
    lane.start();
    serve(config, admin, sasl);
    administration.openHttp(config, acls, directories, () -> new ZnodeTree(rules));
    administration.openPrometheus(config.monitoring());
    endpoints
        .add(
            new JmxBeans(
                adminLane,
                admin,
                config,
                others == null ? null : MemberView.of(config, others.own().id())))
        .start();
    this.administration = administration;
    if (member != null && others != null) {
      join(member, others, lane, adminLane);
    }
  }

  /**
   * Binds the quorum ports and starts the peer. This is the last startup step because it may wait
   * for the server's own host name to resolve, and an orchestrator may publish a new container's
   * name only after a health check on the client port has succeeded.
   */
  private void join(Member member, ZooEnsemble others, Lane lane, Lane adminLane)
      throws IOException {
    member.open(others.own(), others.bindRetries());
    ZkListener ports = bound();
    lane.execute(
        () -> {
          member.onOwnLine(
              own ->
                  adminLane.execute(
                      () -> {
                        ports.moveTo(own.client());
                        member.movePorts(own, adminLane);
                      }));
          member.start();
        });
  }

  /**
   * Starts the lane that reads the transaction log for learner sync, so that those reads block no
   * other lane.
   */
  private Lane historyLane(Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    Lane lane = lane("zk-history", clock, onFailure);
    lane.start();
    return lane;
  }

  /**
   * Opens the audit log. It is opened first so that it closes last, after every component that
   * writes to it.
   */
  private void openAudit(ZooAudit config, Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    if (config.enabled()) {
      Lane writer = resources.add(new Lane("zk-audit", LANE_CAPACITY, clock, onFailure));
      audit = new AuditLog(writer, System.getProperty("user.name", ""));
      writer.start();
    }
  }

  private void tellAudit(boolean started) {
    if (audit != null) {
      audit.onStart(started);
    }
  }

  /**
   * Binds the client ports. This must happen before the transaction log is opened, because a server
   * that still holds the port may still be writing to the log.
   */
  private void bind(ZooCfg config, Transport transport) throws IOException {
    Listener.Settings socket =
        new Listener.Settings(
            config.listener().backlog(), -1, -1, config.listener().tcpKeepAlive());
    listener =
        endpoints.add(
            ZkListener.bind(
                transport, ClientPorts.of(config), socket, config.limits().maxRequestBytes()));
  }

  private void serve(ZooCfg config, AdminRooms admin, ClientSasl sasl) {
    Clients clients = admin.clients();
    Ensemble ensemble = admin.ensemble();
    ZooLimits limits = config.limits();
    FlowControl flow = new FlowControl(clients.outstanding(), limits.maxOutstanding());
    ConcurrentMap<EventLoop, PacedExecutor> pushes = new ConcurrentHashMap<>();
    ensemble
        .lane()
        .execute(
            () -> {
              ensemble.lane().onDrained(flow::onDrained);
              ensemble.lane().onDrained(() -> pushes.values().forEach(PacedExecutor::release));
            });
    WordsOverTcp words = new WordsOverTcp();
    ServerRooms rooms =
        new ServerRooms(
            ensemble.lane(),
            clients,
            pushes,
            new RequestTable(),
            words,
            new ConnectionLimits(limits.maxConnectionsPerIp(), limits.maxConnections()),
            flow,
            admin.metrics().connections(),
            sasl,
            JuteLimits.maxLengthBytes(limits.maxRequestBytes(), limits.maxRecordExtraBytes()),
            limits.sessionlessTimeoutMs(),
            config.tls().isServed(),
            config.tls().maxHandshakes());
    words.serve(new FourLetterWords(admin, config.fourLetterWords()));
    ZkListener listener = bound();

    listener.serve(rooms);
    log.info(
        "zookeeper serving address={} tls={} zxid=0x{} nodes={} sessions={}",
        listener.address(),
        listener.secureAddress(),
        Long.toHexString(ensemble.tree().lastZxid()),
        ensemble.tree().image().count(),
        ensemble.tree().sessions().size());
  }

  private static ConfigSummary summary(ZooCfg config, long serverId, DataDirectories directories) {
    ZooEnsemble ensemble = config.ensemble();
    return new ConfigSummary(
        config.listener().port(),
        config.tls().port(),
        directories.snapshotDirectory(),
        directories.logDirectory(),
        config.sessions().tickTimeMs(),
        config.limits().maxConnectionsPerIp(),
        config.sessions().minTimeoutMs(),
        config.sessions().maxTimeoutMs(),
        config.listener().backlog(),
        serverId,
        ensemble == null
            ? null
            : new EnsembleSummary(
                config.listener().host(),
                ensemble.initLimit(),
                ensemble.syncLimit(),
                ensemble.own()),
        config.text());
  }

  private static ClientSettings clientSettings(
      ZooCfg config, AclRules acls, LocalSessions localSessions, ZooRequestLimits requestLimits) {
    ZooAuth.Required required = config.auth().required();
    return new ClientSettings(
        config.sessions().minTimeoutMs(),
        config.sessions().maxTimeoutMs(),
        config.limits().sessionlessTimeoutMs(),
        acls,
        required.enabled() ? required.schemes() : List.of(),
        config.limits().throttle(),
        localSessions,
        requestLimits);
  }

  private Lane lane(String name, Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    Lane lane = resources.add(new Lane(name, LANE_CAPACITY, clock, onFailure));
    lanes.add(lane);
    return lane;
  }

  /** Returns the TCP client address, including the actual port if port 0 was configured. */
  public InetSocketAddress address() {
    return bound().address();
  }

  /** Returns the address of {@code secureClientPort}, or null if it is not configured. */
  public @Nullable InetSocketAddress secureAddress() {
    return bound().secureAddress();
  }

  /** Returns the address at which clients in this process connect over Netty's local transport. */
  public LocalAddress localAddress() {
    return bound().localAddress();
  }

  /**
   * Returns the event loops for clients of {@link #localAddress}. They shut down when the server
   * closes.
   */
  public EventLoopGroup localEventLoops() {
    return bound().localEventLoops();
  }

  /** Returns the AdminServer's address, or null if it is disabled. */
  public @Nullable InetSocketAddress adminAddress() {
    return administration == null ? null : administration.httpAddress();
  }

  /** Returns the address of the Prometheus endpoint, or null if it is disabled. */
  public @Nullable InetSocketAddress prometheusAddress() {
    return administration == null ? null : administration.prometheusAddress();
  }

  private ZkListener bound() {
    if (listener == null) {
      throw new IllegalStateException("The ZooKeeper server has not been started");
    }
    return listener;
  }

  /**
   * Stops the server. It stops accepting requests, shuts down the lanes in pipeline order so that
   * every prepared transaction is logged and fsynced, and then closes the files.
   */
  @Override
  public void close() {
    if (audit != null) {
      audit.onStop();
    }
    closeParts();
  }

  private void closeParts() {
    endpoints.close();
    resources.close();
  }

  private boolean hasRunningLane() {
    return !lanes.stream().allMatch(Lane::hasEnded);
  }

  /**
   * Forwards session closes to the audit log and the client registry. The fields are set later
   * because the registry is created after the request pipeline that calls this listener.
   */
  private static final class Closed implements SessionEnd {
    private @Nullable Clients clients;
    private @Nullable AuditLog audit;

    @Override
    public void onSessionClosed(long sessionId, List<Change> changes) {
      if (audit != null) {
        audit.onSessionEnded(sessionId, changes);
      }
      if (clients != null) {
        clients.onSessionClosed(sessionId);
      }
    }
  }
}
