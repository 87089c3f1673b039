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
import io.castellan.server.net.NetworkTransport;
import io.castellan.server.net.PacedEventLoopExecutor;
import io.castellan.server.zk.admin.AdminContext;
import io.castellan.server.zk.admin.EnsembleConfigSummary;
import io.castellan.server.zk.admin.FourLetterCommands;
import io.castellan.server.zk.admin.ZkAdminServices;
import io.castellan.server.zk.admin.ZkConfigSummary;
import io.castellan.server.zk.audit.AuditLog;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.metrics.QuorumMetrics;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.metrics.jmx.QuorumPeerJmxConfig;
import io.castellan.server.zk.metrics.jmx.ZkMBeanRegistrar;
import io.castellan.server.zk.pipeline.ContainerManager;
import io.castellan.server.zk.pipeline.ContainerManagerConfig;
import io.castellan.server.zk.pipeline.EnsembleDriver;
import io.castellan.server.zk.pipeline.GroupCommitPolicy;
import io.castellan.server.zk.pipeline.LeaderSessionTrackerAdapter;
import io.castellan.server.zk.pipeline.QuorumChannelSecurity;
import io.castellan.server.zk.pipeline.SessionCloseListener;
import io.castellan.server.zk.pipeline.SnapshotScheduler;
import io.castellan.server.zk.pipeline.SnapshotTrigger;
import io.castellan.server.zk.quorum.QuorumPeer;
import io.castellan.server.zk.request.IdleConnectionReaper;
import io.castellan.server.zk.request.ZkClientPolicy;
import io.castellan.server.zk.request.ZkClientRegistry;
import io.castellan.server.zk.request.handler.ZkHandlerRegistry;
import io.castellan.server.zk.session.SessionIdGenerator;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.store.DeletedFileMonitor;
import io.castellan.server.zk.store.ZkDataDirectories;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.TxnPlanner;
import io.castellan.server.zk.txn.TxnPlannerConfig;
import io.castellan.server.zk.zab.CommittedLog;
import io.castellan.server.zk.zab.StandaloneRole;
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
  private static final long STANDALONE_SERVER_ID = 1;

  private static final int LANE_CAPACITY = 1 << 20;
  private static final int KIB = 1024;

  /** The client listener and JMX. Closed first, so that no request reaches a closed component. */
  private final CloseStack endpoints = new CloseStack();

  private final CloseStack resources = new CloseStack();

  /** The lanes that use the data directories. */
  private final List<Lane> lanes = new ArrayList<>();

  private @Nullable ZkListener listener;
  private @Nullable ZkAdminServices adminServices;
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
      ZooCfg config, NetworkTransport transport, Clock clock, BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    ZooKeeperServer server = new ZooKeeperServer();
    try {
      server.open(config, transport, clock, onFailure);
      server.auditServerStart(true);
      return server;
    } catch (IOException | RuntimeException e) {
      server.auditServerStart(false);
      server.closeComponents();
      throw e;
    }
  }

  private void open(
      ZooCfg config, NetworkTransport transport, Clock clock, BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    openAudit(config.audit(), clock, onFailure);
    ZooKeeperMetrics metrics = new ZooKeeperMetrics();
    ZkSaslAuthenticator sasl = ZkSaslAuthenticator.open(config.auth());
    ZooRequestLimits requestLimits =
        ZooRequestLimits.of(config.limits().maxRequestBytes(), System::getProperty);
    bind(config, transport);
    var disk = config.disk();
    ZooNodeKinds kinds = config.nodeKinds();
    DataTreeOptions rules =
        new DataTreeOptions(disk.digest(), kinds.timeToLive(), kinds.timeToLiveOf353());
    ZnodeTree tree = new ZnodeTree(rules);
    ZkDataDirectories directories =
        resources.addUnlessInUse(
            ZkDataDirectories.open(disk, clock, metrics), this::hasRunningLane);
    ZooEnsemble ensembleConfig = config.ensemble();
    ZooRoles roles = config.roles();
    CommittedLog committedLog =
        new CommittedLog(ensembleConfig == null ? 0 : ensembleConfig.commitLogCount());
    if (ensembleConfig == null) {
      directories.recover(tree);
      tree.deleteOrphanedEphemerals();
    } else {
      directories.recover(tree, committedLog::add);
    }

    // Runs at shutdown, after the lanes have stopped.
    resources.addUnlessInUse(
        () -> directories.snapshotIfFilesAreMissing(tree), this::hasRunningLane);
    Lane snapshotLane = newLane("zk-snapshot", clock, onFailure);
    Lane logLane = newLane("zk-txnlog", clock, onFailure);
    Lane lane = newLane("zk-ensemble", clock, onFailure);
    Lane adminLane = newLane("zk-admin", clock, onFailure);

    SessionTracker sessions = new SessionTracker(config.sessions().tickTimeMs());
    ZkAclChecker acls =
        new ZkAclChecker(config.auth().skipAcl(), AuthSchemeFactory.of(config.auth()));
    TxnPlannerConfig plannerSettings =
        new TxnPlannerConfig(
            disk.closeSessionTxn(),
            config.writes().reconfigEnabled(),
            config.writes().enforceQuota(),
            requestLimits);
    TxnPlanner planner =
        new TxnPlanner(acls, session -> EnsembleDriver.check(sessions, session), plannerSettings);
    SnapshotScheduler snapshots =
        new SnapshotScheduler(
            snapshotLane,
            image -> directories.writeSnapshot(image, snapshotLane::hasPendingWork),
            metrics.store());
    SessionCloseNotifier sessionCloseNotifier = new SessionCloseNotifier();
    EnsembleDriver ensemble =
        new EnsembleDriver(
            lane,
            logLane,
            tree,
            sessions,
            new StandaloneRole(planner, tree, new LeaderSessionTrackerAdapter(sessions, clock)),
            directories.log(),
            new SnapshotTrigger(
                disk.snapCount(),
                disk.snapSizeLimitKib() * KIB,
                limit -> ThreadLocalRandom.current().nextLong(limit)),
            new GroupCommitPolicy(config.flush()),
            snapshots,
            sessionCloseNotifier,
            metrics);
    ZkClientRegistry clients =
        new ZkClientRegistry(
            ensemble,
            clientSettings(
                config,
                acls,
                ensembleConfig == null ? LocalSessions.OFF : roles.localSessions(),
                requestLimits),
            new SessionIdGenerator(
                ensembleConfig == null ? STANDALONE_SERVER_ID : ensembleConfig.own().id(),
                clock.wallClockMs()));
    sessionCloseNotifier.clients = clients;
    sessionCloseNotifier.audit = audit;
    if (audit != null) {
      clients.audit(audit);
    }

    QuorumPeer peer = null;
    if (ensembleConfig == null) {
      snapshots.take(ensemble.snapshotImage());
    } else {
      peer =
          resources.add(
              new QuorumPeer(
                  ensemble,
                  snapshotLane,
                  historyLane(clock, onFailure),
                  QuorumPeerSettingsFactory.of(config, ensembleConfig),
                  roles,
                  directories.quorumPeerStore(roles.snapshotSizeFactor()),
                  committedLog,
                  check -> new TxnPlanner(acls, check, plannerSettings),
                  clients::abortAll,
                  new QuorumMetrics(metrics.registry()),
                  resources
                      .add(NetworkTransport.open("zk-quorum", 1))
                      .withSecurity(
                          QuorumChannelSecurity.of(
                              config.tls().quorum(),
                              config.auth().betweenServers(),
                              ensembleConfig.membership()))));
    }
    lane.execute(ensemble::start);
    ContainerManagerConfig containerSettings =
        new ContainerManagerConfig(
            kinds.checkIntervalMs(), kinds.maxPerMinute(), kinds.maxNeverUsedMs());
    lane.execute(new ContainerManager(ensemble, containerSettings)::start);
    if (peer != null) {
      lane.execute(new IdleConnectionReaper(clients, config.sessions().tickTimeMs())::start);
    }
    directories.schedulePurge(snapshotLane, config.purge());
    directories.enableLogPreallocation(snapshotLane);
    logLane.execute(
        new DeletedFileMonitor(
                directories, logLane, () -> lane.execute(ensemble::takeSnapshotIfIdle))
            ::start);
    AdminContext admin =
        AdminContext.of(
            adminLane,
            clients,
            ensemble,
            snapshots,
            metrics,
            configSummary(
                config, ensembleConfig == null ? 0 : ensembleConfig.own().id(), directories));
    ZkAdminServices adminServices = resources.add(new ZkAdminServices(admin, transport));
    adminServices.startPauseMonitor(config.monitoring(), clock, onFailure);
    adminLane.start();
    snapshotLane.start();
    logLane.start();
    lane.start();
    serve(config, admin, sasl);
    adminServices.startAdminServer(config, acls, directories, () -> new ZnodeTree(rules));
    adminServices.startPrometheus(config.monitoring());
    endpoints
        .add(
            new ZkMBeanRegistrar(
                adminLane,
                admin,
                config,
                ensembleConfig == null
                    ? null
                    : QuorumPeerJmxConfig.of(config, ensembleConfig.own().id())))
        .start();
    this.adminServices = adminServices;
    if (peer != null && ensembleConfig != null) {
      joinEnsemble(peer, ensembleConfig, lane, adminLane);
    }
  }

  /**
   * Binds the quorum ports and starts the peer. This is the last startup step because it may wait
   * for the server's own host name to resolve, and an orchestrator may publish a new container's
   * name only after a health check on the client port has succeeded.
   */
  private void joinEnsemble(QuorumPeer peer, ZooEnsemble ensembleConfig, Lane lane, Lane adminLane)
      throws IOException {
    peer.open(ensembleConfig.own(), ensembleConfig.bindRetries());
    ZkListener ports = boundListener();
    lane.execute(
        () -> {
          peer.onLocalServerLine(
              ownServer ->
                  adminLane.execute(
                      () -> {
                        ports.rebind(ownServer.client());
                        peer.movePorts(ownServer, adminLane);
                      }));
          peer.start();
        });
  }

  /**
   * Starts the lane that reads the transaction log for learner sync, so that those reads block no
   * other lane.
   */
  private Lane historyLane(Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    Lane lane = newLane("zk-history", clock, onFailure);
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

  private void auditServerStart(boolean started) {
    if (audit != null) {
      audit.onStart(started);
    }
  }

  /**
   * Binds the client ports. This must happen before the transaction log is opened, because a server
   * that still holds the port may still be writing to the log.
   */
  private void bind(ZooCfg config, NetworkTransport transport) throws IOException {
    Listener.SocketOptions socket =
        new Listener.SocketOptions(
            config.listener().backlog(), -1, -1, config.listener().tcpKeepAlive());
    listener =
        endpoints.add(
            ZkListener.bind(
                transport, ClientPortConfig.of(config), socket, config.limits().maxRequestBytes()));
  }

  private void serve(ZooCfg config, AdminContext admin, ZkSaslAuthenticator sasl) {
    ZkClientRegistry clients = admin.clients();
    EnsembleDriver ensemble = admin.ensemble();
    ZooLimits limits = config.limits();
    OutstandingRequestLimiter requestLimiter =
        new OutstandingRequestLimiter(clients.outstanding(), limits.maxOutstanding());
    ConcurrentMap<EventLoop, PacedEventLoopExecutor> watchEventExecutors =
        new ConcurrentHashMap<>();
    ensemble
        .lane()
        .execute(
            () -> {
              ensemble.lane().onDrained(requestLimiter::onDrained);
              ensemble
                  .lane()
                  .onDrained(
                      () -> watchEventExecutors.values().forEach(PacedEventLoopExecutor::flush));
            });
    FourLetterWordResponder fourLetterWordResponder = new FourLetterWordResponder();
    ZkConnectionContext serverContext =
        new ZkConnectionContext(
            ensemble.lane(),
            clients,
            watchEventExecutors,
            new ZkHandlerRegistry(),
            fourLetterWordResponder,
            new ZkConnectionLimits(limits.maxConnectionsPerIp(), limits.maxConnections()),
            requestLimiter,
            admin.metrics().connections(),
            sasl,
            JuteLimits.maxLengthBytes(limits.maxRequestBytes(), limits.maxRecordExtraBytes()),
            limits.sessionlessTimeoutMs(),
            config.tls().isServed(),
            config.tls().maxHandshakes());
    fourLetterWordResponder.setCommands(new FourLetterCommands(admin, config.fourLetterWords()));
    ZkListener listener = boundListener();

    listener.serve(serverContext);
    log.info(
        "zookeeper serving address={} tls={} zxid=0x{} nodes={} sessions={}",
        listener.address(),
        listener.secureAddress(),
        Long.toHexString(ensemble.tree().lastZxid()),
        ensemble.tree().image().count(),
        ensemble.tree().sessions().size());
  }

  private static ZkConfigSummary configSummary(
      ZooCfg config, long serverId, ZkDataDirectories directories) {
    ZooEnsemble ensemble = config.ensemble();
    return new ZkConfigSummary(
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
            : new EnsembleConfigSummary(
                config.listener().host(),
                ensemble.initLimit(),
                ensemble.syncLimit(),
                ensemble.own()),
        config.text());
  }

  private static ZkClientPolicy clientSettings(
      ZooCfg config,
      ZkAclChecker acls,
      LocalSessions localSessions,
      ZooRequestLimits requestLimits) {
    ZooAuth.Required required = config.auth().required();
    return new ZkClientPolicy(
        config.sessions().minTimeoutMs(),
        config.sessions().maxTimeoutMs(),
        config.limits().sessionlessTimeoutMs(),
        acls,
        required.enabled() ? required.schemes() : List.of(),
        config.limits().throttle(),
        localSessions,
        requestLimits);
  }

  private Lane newLane(String name, Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    Lane lane = resources.add(new Lane(name, LANE_CAPACITY, clock, onFailure));
    lanes.add(lane);
    return lane;
  }

  /** Returns the TCP client address, including the actual port if port 0 was configured. */
  public InetSocketAddress address() {
    return boundListener().address();
  }

  /** Returns the address of {@code secureClientPort}, or null if it is not configured. */
  public @Nullable InetSocketAddress secureAddress() {
    return boundListener().secureAddress();
  }

  /** Returns the address at which clients in this process connect over Netty's local transport. */
  public LocalAddress localAddress() {
    return boundListener().localAddress();
  }

  /**
   * Returns the event loops for clients of {@link #localAddress}. They shut down when the server
   * closes.
   */
  public EventLoopGroup localEventLoops() {
    return boundListener().localEventLoops();
  }

  /** Returns the AdminServer's address, or null if it is disabled. */
  public @Nullable InetSocketAddress adminAddress() {
    return adminServices == null ? null : adminServices.adminServerAddress();
  }

  /** Returns the address of the Prometheus endpoint, or null if it is disabled. */
  public @Nullable InetSocketAddress prometheusAddress() {
    return adminServices == null ? null : adminServices.prometheusAddress();
  }

  private ZkListener boundListener() {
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
    closeComponents();
  }

  private void closeComponents() {
    endpoints.close();
    resources.close();
  }

  private boolean hasRunningLane() {
    return !lanes.stream().allMatch(Lane::isTerminated);
  }

  /**
   * Forwards session closes to the audit log and the client registry. The fields are set later
   * because the registry is created after the request pipeline that calls this listener.
   */
  private static final class SessionCloseNotifier implements SessionCloseListener {
    private @Nullable ZkClientRegistry clients;
    private @Nullable AuditLog audit;

    @Override
    public void onSessionClosed(long sessionId, List<ZnodeChange> changes) {
      if (audit != null) {
        audit.onSessionClosed(sessionId, changes);
      }
      if (clients != null) {
        clients.onSessionClosed(sessionId);
      }
    }
  }
}
