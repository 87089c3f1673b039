package io.castellan.server.zk;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.config.ServerLine;
import io.castellan.server.config.ZkDynamicConfigFile;
import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.config.ZooAuth;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooEnsemble;
import io.castellan.server.config.ZooLimits;
import io.castellan.server.config.ZooNodeKinds;
import io.castellan.server.health.HealthSource;
import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.net.EventLoopTaskBurstThrottle;
import io.castellan.server.net.MultiplexedZooKeeperPort;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.ServerSocketListener;
import io.castellan.server.zk.admin.AdminContext;
import io.castellan.server.zk.admin.AdminServices;
import io.castellan.server.zk.admin.EnsembleConfigSummary;
import io.castellan.server.zk.admin.FourLetterCommands;
import io.castellan.server.zk.admin.ZkConfigSummary;
import io.castellan.server.zk.audit.ZkAuditLogger;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.auth.ZkAuthSchemeRegistry;
import io.castellan.server.zk.heap.StateMeter;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.metrics.jmx.QuorumPeerJmxConfig;
import io.castellan.server.zk.metrics.jmx.ZkMBeanRegistrar;
import io.castellan.server.zk.pipeline.ContainerManager;
import io.castellan.server.zk.pipeline.DefaultLeaderSessionTracker;
import io.castellan.server.zk.pipeline.QuorumSecurityInitializer;
import io.castellan.server.zk.pipeline.TxnLogAppender;
import io.castellan.server.zk.pipeline.TxnLogFsyncDelayPolicy;
import io.castellan.server.zk.pipeline.ZkSnapshotScheduler;
import io.castellan.server.zk.pipeline.ZkSnapshotThresholdPolicy;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.quorum.QuorumPeer;
import io.castellan.server.zk.quorum.QuorumPeerConfig;
import io.castellan.server.zk.quorum.QuorumPeerRoleFactory;
import io.castellan.server.zk.quorum.ZabDiskActionExecutor;
import io.castellan.server.zk.request.IdleConnectionReaper;
import io.castellan.server.zk.request.ZkConnectionRegistry;
import io.castellan.server.zk.request.ZkSessionConfig;
import io.castellan.server.zk.request.handler.ZkRequestHandlerRegistry;
import io.castellan.server.zk.session.SessionIdGenerator;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.store.DeletedZkDataFileMonitor;
import io.castellan.server.zk.store.QuorumPeerStorage;
import io.castellan.server.zk.store.ZkDataDirectories;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.WatchManager;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.ZkSessionValidator;
import io.castellan.server.zk.txn.ZkTxnPreparer;
import io.castellan.server.zk.txn.ZkTxnPreparerConfig;
import io.castellan.server.zk.zab.CommittedProposalCache;
import io.castellan.server.zk.zab.ZkStandaloneRole;
import io.castellan.zk.protocol.jute.JuteLimits;
import io.castellan.zk.protocol.net.FourLetterWord;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.local.LocalAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ZooKeeper server, either standalone or a member of an ensemble. It opens the data directories,
 * replays the transaction log, and serves clients until it is closed. {@link #startComponents}
 * lists the startup phases.
 *
 * <p>It may be started and closed by different threads, but not concurrently.
 */
public final class ZooKeeperServer implements HealthSource, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ZooKeeperServer.class);

  /**
   * A standalone server has no myid. Its session ids use this server id, as in Apache ZooKeeper.
   */
  private static final long STANDALONE_SERVER_ID = 1;

  private static final int LANE_CAPACITY = 1 << 20;
  private static final int KIB = 1024;

  /** The cache of recent transactions may take the state budget divided by this. */
  private static final int COMMITTED_LOG_DIVISOR = 8;

  private final ZooCfg config;
  private final NettyTransport transport;
  private final @Nullable MultiplexedZooKeeperPort sharedPort;
  private final StateBudget budget;
  private final Clock clock;
  private final BiConsumer<Lane, Throwable> onFailure;
  private final ZooKeeperMetrics metrics = new ZooKeeperMetrics();

  /**
   * Holds the client port listener and the JMX registration. They are closed before all other
   * components, so that no request reaches a closed component.
   */
  private final Closer endpoints = new Closer();

  private final Closer resources = new Closer();

  /** The lanes that read or write files in ZooKeeper's data directories. */
  private final List<Lane> storageLanes = new ArrayList<>();

  private @Nullable ZkClientPortListener listener;
  private @Nullable AdminServices adminServices;
  private @Nullable ZkAuditLogger audit;
  private @Nullable ZkWritePipeline writePipeline;
  private @Nullable QuorumPeer quorumPeer;
  private @Nullable StateMeter meter;
  private @Nullable FourLetterCommands commands;

  /**
   * The state recovered from the data directories at startup.
   *
   * @param committedLog the last transactions replayed; empty on a standalone server
   */
  private record Storage(
      ZkDataDirectories directories, ZnodeTree tree, CommittedProposalCache committedLog) {}

  /** The lanes that both a standalone server and an ensemble member run. */
  private record Lanes(Lane snapshot, Lane txnLog, Lane ensemble, Lane admin) {
    void start() {
      admin.start();
      snapshot.start();
      txnLog.start();
      ensemble.start();
    }
  }

  /**
   * The components through which a client's request passes on its way to the transaction log and
   * the data tree.
   *
   * @param preparerFactory creates a {@link ZkTxnPreparer} from the session validator of the
   *     server's current role, such as leader or standalone
   */
  private record Pipeline(
      ZkWritePipeline ensemble,
      ZkConnectionRegistry clients,
      ZkSnapshotScheduler snapshots,
      ZkAclChecker acls,
      Function<ZkSessionValidator, ZkTxnPreparer> preparerFactory) {}

  private ZooKeeperServer(
      ZooCfg config,
      NettyTransport transport,
      @Nullable MultiplexedZooKeeperPort sharedPort,
      StateBudget budget,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure) {
    this.sharedPort = sharedPort;
    this.budget = budget;
    this.config = config;
    this.transport = transport;
    this.clock = clock;
    this.onFailure = onFailure;
  }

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
      ZooCfg config, NettyTransport transport, Clock clock, BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    return start(config, transport, null, clock, onFailure);
  }

  /**
   * Starts a ZooKeeper server, optionally on a single port that carries client, quorum and election
   * connections.
   *
   * @param sharedPort that port, or null; if it is given, the server binds no port of its own and
   *     has no {@link #address}
   */
  public static ZooKeeperServer start(
      ZooCfg config,
      NettyTransport transport,
      @Nullable MultiplexedZooKeeperPort sharedPort,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    return start(config, transport, sharedPort, StateBudget.PROCESS, clock, onFailure);
  }

  static ZooKeeperServer start(
      ZooCfg config,
      NettyTransport transport,
      @Nullable MultiplexedZooKeeperPort sharedPort,
      StateBudget budget,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    ZooKeeperServer server =
        new ZooKeeperServer(config, transport, sharedPort, budget, clock, onFailure);
    try {
      server.startComponents();
      server.auditServerStart(true);
      return server;
    } catch (IOException | RuntimeException e) {
      server.auditServerStart(false);
      server.closeComponents();
      throw e;
    }
  }

  /**
   * Opens the server's components in startup order. At shutdown, each {@link Closer} closes the
   * components registered with it in reverse order.
   */
  private void startComponents() throws IOException {
    openAudit();
    ZkSaslAuthenticator sasl = ZkSaslAuthenticator.open(config.auth());
    ZkRequestLimits requestLimits =
        ZkRequestLimits.of(config.limits().maxRequestBytes(), System::getProperty);
    bindClientPorts();

    // Recover the data from disk and create the request pipeline.
    Storage storage = recoverStorage();
    Lanes lanes = createLanes();
    Pipeline pipeline = createPipeline(storage, lanes, requestLimits);
    writePipeline = pipeline.ensemble();

    // In an ensemble, create the quorum peer before the lanes start. It joins the ensemble only in
    // the last startup step.
    ZooEnsemble ensembleConfig = config.ensemble();
    QuorumPeer peer = null;
    if (ensembleConfig == null) {
      pipeline.ensemble().takeSnapshotIfIdle();
    } else {
      peer = createQuorumPeer(ensembleConfig, storage, lanes, pipeline);
      quorumPeer = peer;
    }

    // Start the background work: session expiry, maintenance and the JVM pause monitor.
    scheduleMaintenance(storage.directories(), lanes, pipeline);
    AdminContext admin = createAdminContext(storage.directories(), lanes, pipeline);
    AdminServices services = resources.add(new AdminServices(admin, transport));
    services.startPauseMonitor(config.monitoring(), clock, onFailure);
    DataTreeOptions treeOptions = storage.tree().image().options();
    lanes.start();

    // Start serving client connections.
    serveClients(admin, sasl);

    // Start the admin interfaces: the AdminServer, the Prometheus endpoint and JMX.
    services.startAdminServer(
        config, pipeline.acls(), storage.directories(), () -> new ZnodeTree(treeOptions));
    services.startPrometheus(config.monitoring());
    registerMBeans(admin, lanes.admin());
    adminServices = services;

    if (peer != null && ensembleConfig != null) {
      joinEnsemble(peer, ensembleConfig, lanes);
    }
  }

  /** Locks the data directories, loads the newest snapshot and replays the transaction log. */
  private Storage recoverStorage() {
    ZooNodeKinds kinds = config.nodeKinds();
    ZnodeTree tree =
        new ZnodeTree(
            new DataTreeOptions(
                config.disk().digest(), kinds.timeToLive(), kinds.timeToLiveOf353()));
    ZkDataDirectories directories =
        resources.addUnlessInUse(
            ZkDataDirectories.open(config.disk(), clock, metrics), this::hasRunningLane);
    ZooEnsemble ensembleConfig = config.ensemble();
    CommittedProposalCache committedLog =
        new CommittedProposalCache(
            ensembleConfig == null ? 0 : ensembleConfig.commitLogCount(),
            budget.limit() / COMMITTED_LOG_DIVISOR);
    if (ensembleConfig == null) {
      directories.recover(tree);
      tree.deleteOrphanedEphemerals();
    } else {
      directories.recover(tree, committedLog::add);
    }

    // At shutdown, once the lanes have stopped, write a snapshot if data files have gone missing.
    // Skip the snapshot if a lane has failed, because the data tree may then be inconsistent.
    resources.addUnlessInUse(
        () -> {
          if (storageLanes.stream().noneMatch(Lane::hasFailed)) {
            directories.snapshotIfFilesAreMissing(tree);
          }
        },
        this::hasRunningLane);
    return new Storage(directories, tree, committedLog);
  }

  /**
   * Creates the lanes without starting them. At shutdown they are closed in reverse order: admin,
   * ensemble, transaction log, snapshot. This order lets each lane hand its remaining writes to a
   * lane that is still running.
   */
  private Lanes createLanes() {
    Lane snapshot = newLane("zk-snapshot");
    Lane txnLog = newLane("zk-txnlog");
    Lane ensemble = newLane("zk-ensemble");
    Lane admin = newLane("zk-admin");
    txnLog.markVital();
    ensemble.markVital();
    return new Lanes(snapshot, txnLog, ensemble, admin);
  }

  /**
   * Creates the write pipeline with the standalone role. In an ensemble, the quorum peer later
   * replaces that role.
   */
  private Pipeline createPipeline(Storage storage, Lanes lanes, ZkRequestLimits requestLimits) {
    SessionTracker sessions = new SessionTracker(config.sessions().tickTimeMs());
    ZkAclChecker acls =
        new ZkAclChecker(config.auth().skipAcl(), ZkAuthSchemeRegistry.of(config.auth()));
    ZkTxnPreparerConfig preparerConfig =
        new ZkTxnPreparerConfig(
            config.disk().closeSessionTxn(),
            config.writes().reconfigEnabled(),
            config.writes().enforceQuota(),
            requestLimits);
    WatchManager watches = new WatchManager();
    StateMeter stateMeter = new StateMeter(budget, storage.tree(), sessions, watches);
    meter = stateMeter;
    Function<ZkSessionValidator, ZkTxnPreparer> preparerFactory =
        check -> new ZkTxnPreparer(acls, check, preparerConfig).limitedBy(stateMeter);
    ZkStandaloneRole role =
        new ZkStandaloneRole(
            preparerFactory.apply(session -> ZkWritePipeline.check(sessions, session)),
            storage.tree(),
            new DefaultLeaderSessionTracker(sessions, clock));
    ZkSnapshotScheduler snapshots =
        new ZkSnapshotScheduler(
            lanes.snapshot(),
            image -> storage.directories().writeSnapshot(image, lanes.snapshot()::hasPendingWork),
            metrics.snapshots());
    TxnLogAppender appender = createAppender(storage.directories(), lanes.txnLog());
    ZkWritePipeline ensemble =
        new ZkWritePipeline(
            lanes.ensemble(),
            storage.tree(),
            sessions,
            watches,
            stateMeter,
            role,
            appender,
            snapshots,
            metrics);
    ZkConnectionRegistry clients = createClientRegistry(ensemble, acls, requestLimits);
    ensemble.setClients(clients);
    return new Pipeline(ensemble, clients, snapshots, acls, preparerFactory);
  }

  private TxnLogAppender createAppender(ZkDataDirectories directories, Lane txnLogLane) {
    ZkSnapshotThresholdPolicy snapshotPolicy =
        new ZkSnapshotThresholdPolicy(
            config.disk().snapCount(),
            config.disk().snapSizeLimitKib() * KIB,
            limit -> ThreadLocalRandom.current().nextLong(limit));
    return new TxnLogAppender(
        txnLogLane,
        directories.log(),
        snapshotPolicy,
        new TxnLogFsyncDelayPolicy(config.flush()),
        metrics.txnLog());
  }

  private ZkConnectionRegistry createClientRegistry(
      ZkWritePipeline ensemble, ZkAclChecker acls, ZkRequestLimits requestLimits) {
    ZooEnsemble ensembleConfig = config.ensemble();
    ZooAuth.Required required = config.auth().required();
    ZkSessionConfig sessionConfig =
        new ZkSessionConfig(
            config.sessions().minTimeoutMs(),
            config.sessions().maxTimeoutMs(),
            config.limits().sessionlessTimeoutMs(),
            acls,
            required.enabled() ? required.schemes() : List.of(),
            config.limits().throttle(),
            ensembleConfig == null ? LocalSessions.OFF : config.roles().localSessions(),
            requestLimits);
    long serverId = ensembleConfig == null ? STANDALONE_SERVER_ID : ensembleConfig.own().id();
    ZkConnectionRegistry clients =
        new ZkConnectionRegistry(
            ensemble, sessionConfig, new SessionIdGenerator(serverId, clock.wallClockMs()));
    if (audit != null) {
      clients.audit(audit);
    }
    return clients;
  }

  /**
   * Creates the quorum peer. It does not bind the quorum and election ports until {@link
   * #joinEnsemble} is called.
   */
  private QuorumPeer createQuorumPeer(
      ZooEnsemble ensembleConfig, Storage storage, Lanes lanes, Pipeline pipeline)
      throws IOException {
    // This lane reads the transaction log when a learner syncs, so that those disk reads block no
    // other lane.
    Lane historyLane = newLane("zk-history");
    historyLane.start();
    QuorumPeerConfig peerConfig = QuorumPeerConfig.of(config, ensembleConfig);
    QuorumPeerStorage store = storage.directories().quorumPeerStore();
    if (peerConfig.quorumConfig().quorumVerifier().isCurrentQuorum(Set.of(peerConfig.serverId()))) {
      store.witness().refuseGap();
    }
    NettyTransport quorumTransport;
    NettyTransport electionTransport;
    if (sharedPort == null) {
      quorumTransport =
          resources
              .add(NettyTransport.open("zk-quorum", 1))
              .withSecurity(
                  QuorumSecurityInitializer.of(
                      config.tls().quorum(),
                      config.auth().betweenServers(),
                      ensembleConfig.membership()));
      electionTransport = quorumTransport;
    } else {
      quorumTransport =
          transport.withSecurity(sharedPort.connecting(MultiplexedZooKeeperPort.Protocol.QUORUM));
      electionTransport =
          transport.withSecurity(sharedPort.connecting(MultiplexedZooKeeperPort.Protocol.ELECTION));
    }
    ZkWritePipeline ensemble = pipeline.ensemble();
    return resources.add(
        new QuorumPeer(
            ensemble,
            peerConfig,
            new ZabDiskActionExecutor(
                ensemble,
                lanes.snapshot(),
                store,
                storage.directories().isLogVerified(storage.tree())),
            historyLane,
            new QuorumPeerRoleFactory(
                ensemble, peerConfig, storage.committedLog(), pipeline.preparerFactory()),
            metrics.quorum(),
            quorumTransport,
            electionTransport));
  }

  /**
   * Schedules the periodic maintenance tasks, such as session expiry. They begin to run when the
   * lanes start.
   */
  private void scheduleMaintenance(ZkDataDirectories directories, Lanes lanes, Pipeline pipeline) {
    ZkWritePipeline ensemble = pipeline.ensemble();
    Lane lane = lanes.ensemble();
    lane.execute(ensemble::start);
    lane.execute(new ContainerManager(ensemble, config.nodeKinds())::start);
    if (!ensemble.isStandalone()) {
      lane.execute(
          new IdleConnectionReaper(pipeline.clients(), config.sessions().tickTimeMs())::start);
    }
    metrics.registry().advanceWindowsOn(lanes.admin());
    directories.schedulePurge(lanes.snapshot(), config.purge());
    directories.enableLogPreallocation(lanes.snapshot());
    DeletedZkDataFileMonitor deletedFiles =
        new DeletedZkDataFileMonitor(
            directories, lanes.txnLog(), () -> lane.execute(ensemble::takeSnapshotIfIdle));
    lanes.txnLog().execute(deletedFiles::start);
  }

  private AdminContext createAdminContext(
      ZkDataDirectories directories, Lanes lanes, Pipeline pipeline) {
    return AdminContext.of(
        lanes.admin(),
        pipeline.clients(),
        pipeline.ensemble(),
        pipeline.snapshots(),
        metrics,
        configSummary(directories));
  }

  private void registerMBeans(AdminContext admin, Lane adminLane) {
    ZooEnsemble ensembleConfig = config.ensemble();
    QuorumPeerJmxConfig peerConfig =
        ensembleConfig == null ? null : QuorumPeerJmxConfig.of(config, ensembleConfig.own().id());
    endpoints.add(new ZkMBeanRegistrar(adminLane, admin, config, peerConfig)).start();
  }

  /**
   * Binds the quorum ports and starts the peer. This is the last startup step because it may wait
   * for the server's own host name to resolve, and an orchestrator may publish a new container's
   * name only after a health check on the client port has succeeded.
   */
  private void joinEnsemble(QuorumPeer peer, ZooEnsemble ensembleConfig, Lanes lanes)
      throws IOException {
    if (sharedPort != null) {
      peer.acceptFrom(sharedPort);
      lanes.ensemble().execute(peer::start);
      return;
    }
    ServerLine own = ensembleConfig.own();
    try {
      peer.open(own, ensembleConfig.bindRetries());
    } catch (IOException e) {
      Path file = config.file();
      if (file == null
          || !ZkDynamicConfigFile.wasMoved(file, own, ensembleConfig.membership().version())) {
        throw e;
      }
      // Keep retrying, as after the reconfig itself. A further reconfig can correct the address.
      log.error("{}. A reconfig set this address, so the server starts without it", e.getMessage());
      lanes.admin().execute(() -> peer.movePorts(own, lanes.admin()));
    }
    ZkClientPortListener clientPortListener = boundListener();
    Lane lane = lanes.ensemble();
    Lane adminLane = lanes.admin();
    lane.execute(() -> {
      peer.onLocalServerLine(ownServer ->
          adminLane.execute(() -> {
            clientPortListener.rebind(ownServer.client());
            peer.movePorts(ownServer, adminLane);
          }));
      peer.start();
    });
  }

  /**
   * Opens the audit log. It is opened first so that it closes last, after every component that
   * writes to it.
   */
  private void openAudit() {
    if (config.audit().enabled()) {
      Lane writer = resources.add(new Lane("zk-audit", LANE_CAPACITY, clock, onFailure));
      audit = new ZkAuditLogger(writer, System.getProperty("user.name", ""));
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
  private void bindClientPorts() throws IOException {
    if (sharedPort != null) {
      listener =
          endpoints.add(
              ZkClientPortListener.acceptFrom(sharedPort, config.limits().maxRequestBytes()));
      return;
    }
    ServerSocketListener.SocketOptions socketOptions =
        new ServerSocketListener.SocketOptions(
            config.listener().backlog(), -1, -1, config.listener().tcpKeepAlive());
    ZkClientPortConfig ports = ZkClientPortConfig.of(config);
    int maxBytes = config.limits().maxRequestBytes();
    try {
      listener =
          endpoints.add(ZkClientPortListener.bind(transport, ports, socketOptions, maxBytes));
    } catch (IOException e) {
      ZkClientPortConfig previous = ports.beforeReconfig(config);
      if (previous == null) {
        throw e;
      }
      log.error(
          "{}. Using the client address from before the reconfig instead address={}",
          e.getMessage(),
          previous.plain());
      listener =
          endpoints.add(ZkClientPortListener.bind(transport, previous, socketOptions, maxBytes));
    }
  }

  private void serveClients(AdminContext admin, ZkSaslAuthenticator sasl) {
    ZkConnectionRegistry clients = admin.clients();
    ZkWritePipeline ensemble = admin.ensemble();
    ZooLimits limits = config.limits();
    ZkOutstandingRequestLimiter requestLimiter =
        new ZkOutstandingRequestLimiter(clients.outstanding(), limits.maxOutstanding(), budget);
    ConcurrentMap<EventLoop, EventLoopTaskBurstThrottle> watchEventExecutors =
        new ConcurrentHashMap<>();
    ensemble
        .lane()
        .execute(() -> {
          ensemble.lane().onDrained(requestLimiter::onDrained);
          ensemble
              .lane()
              .onDrained(
                  () -> watchEventExecutors.values().forEach(EventLoopTaskBurstThrottle::flush));
        });
    commands = new FourLetterCommands(admin, config.fourLetterWords());
    ZkConnectionSharedState serverContext =
        new ZkConnectionSharedState(
            ensemble.lane(),
            clients,
            watchEventExecutors,
            new ZkRequestHandlerRegistry(),
            new FourLetterWordHandler(commands),
            new ZkConnectionLimits(limits.maxConnectionsPerIp(), limits.maxConnections()),
            requestLimiter,
            admin.metrics().connections(),
            sasl,
            JuteLimits.maxLengthBytes(limits.maxRequestBytes(), limits.maxRecordExtraBytes()),
            limits.sessionlessTimeoutMs(),
            config.tls().isServed(),
            config.tls().maxHandshakes());
    ZkClientPortListener listener = boundListener();

    listener.serve(serverContext);
    log.info(
        "zookeeper serving address={} tls={} zxid=0x{} nodes={} sessions={}",
        sharedPort == null ? listener.address() : listener.localAddress(),
        listener.secureAddress(),
        Long.toHexString(ensemble.tree().lastZxid()),
        ensemble.tree().image().count(),
        ensemble.tree().sessions().size());
  }

  private ZkConfigSummary configSummary(ZkDataDirectories directories) {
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
        ensemble == null ? 0 : ensemble.own().id(),
        ensemble == null
            ? null
            : new EnsembleConfigSummary(
                config.listener().host(),
                ensemble.initLimit(),
                ensemble.syncLimit(),
                ensemble.own()),
        config.text());
  }

  private Lane newLane(String name) {
    Lane lane = resources.add(new Lane(name, LANE_CAPACITY, clock, onFailure));
    storageLanes.add(lane);
    return lane;
  }

  List<Lane> lanes() {
    return List.copyOf(storageLanes);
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

  /** Returns this server's current data tree, which may lag behind the leader's. Thread-safe. */
  public ImmutableDataTree dataTree() {
    return startedPipeline().tree().image();
  }

  private ZkWritePipeline startedPipeline() {
    return Objects.requireNonNull(writePipeline, "The ZooKeeper server has not been started");
  }

  /** Returns the state of replication, or nothing if this server is not an active leader. */
  public CompletableFuture<Optional<ZkLeaderReplicationStatus>> leaderStatus() {
    ZkWritePipeline ensemble = startedPipeline();
    return CompletableFuture.supplyAsync(
        () -> ZkLeaderReplicationStatus.of(ensemble), ensemble.lane());
  }

  /** Returns the output of a four-letter word, whitelisted or not. Callable from any thread. */
  public CompletableFuture<String> inspect(FourLetterWord word) {
    CompletableFuture<String> output = new CompletableFuture<>();
    Objects.requireNonNull(commands).executeInProcess(word, output::complete);
    return output;
  }

  /** Returns the AdminServer's address, or null if it is disabled. */
  public @Nullable InetSocketAddress adminAddress() {
    return adminServices == null ? null : adminServices.adminServerAddress();
  }

  /** Returns the address of the Prometheus endpoint, or null if it is disabled. */
  public @Nullable InetSocketAddress prometheusAddress() {
    return adminServices == null ? null : adminServices.prometheusAddress();
  }

  /** Returns the server's metrics. */
  public ServerMetricsReader metrics() {
    return Objects.requireNonNull(adminServices, "The ZooKeeper server has not been started")
        .metrics();
  }

  private ZkClientPortListener boundListener() {
    if (listener == null) {
      throw new IllegalStateException("The ZooKeeper server has not been started");
    }
    return listener;
  }

  /** Returns whether this server is standalone or has a leader. Callable from any thread. */
  public boolean hasQuorum() {
    return startedPipeline().isServing();
  }

  /** Like {@link #hasQuorum}, but waits for one for at most this long. */
  public boolean awaitQuorum(long timeoutMs) throws InterruptedException {
    return startedPipeline().awaitServing(timeoutMs);
  }

  @Override
  public @Nullable String reasonNotReady() {
    return hasQuorum() ? null : "ZooKeeper has no quorum";
  }

  @Override
  public CompletableFuture<StopVerdict> canStop() {
    return quorumPeer != null
        ? quorumPeer.canStop()
        : completedFuture(
            StopRule.majority(STANDALONE_SERVER_ID, Set.of(STANDALONE_SERVER_ID), Set.of()));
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
    if (meter != null) {
      meter.close();
    }
  }

  private boolean hasRunningLane() {
    return !storageLanes.stream().allMatch(Lane::isTerminated);
  }
}
