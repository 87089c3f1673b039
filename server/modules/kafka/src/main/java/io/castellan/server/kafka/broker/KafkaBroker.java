package io.castellan.server.kafka.broker;

import static io.castellan.server.kafka.common.FutureAwaiter.await;

import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.StartupTopicSpec;
import io.castellan.server.config.TieredStorageSettings;
import io.castellan.server.config.TransactionSettings;
import io.castellan.server.health.HealthSource;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.handler.metadata.MetadataQuorumDescriber;
import io.castellan.server.kafka.handler.produce.TxnVerifyingBatchAppender;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.StrayLog;
import io.castellan.server.kafka.logcluster.BrokerLogCluster;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.ClusterAndBrokerId;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.membership.RetentionDigest;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metrics.BrokerState;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.network.KafkaResourceLimits;
import io.castellan.server.kafka.network.ListenerAuthConfig;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.LogManager;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.RemoteLogService;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.partition.StrayLogs;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.store.AclStore;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.kafka.tier.RemoteLogManager;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.PortProbe;
import io.castellan.server.net.SharedPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Kafka broker. {@link #startComponents} lists the phases of its startup, and {@link KafkaApis}
 * lists the requests that it serves.
 *
 * <p>Not thread-safe: one thread starts it, and the same or another thread closes it afterwards.
 */
public final class KafkaBroker implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(KafkaBroker.class);

  /**
   * How long the broker waits, after receiving its initial cluster metadata, before it clears its
   * possible-data-loss flag. That flag tells the controller that this broker's logs may have lost
   * records. A controller in ZooKeeper mode does not confirm that it has acted on it. In KRaft
   * mode, this is only a second attempt, for a directory that could not be written.
   */
  private static final int DATA_LOSS_FLAG_DELAY_MS = 10_000;

  private final BrokerConfig config;
  private final BrokerResourceManager runtime;
  private final @Nullable SharedPort sharedPort;

  /**
   * The resources, such as the listeners, that must stay open during controlled shutdown. They are
   * closed right after it, before all other resources.
   */
  private final Closer serving = new Closer();

  /** The locks on the log directories, which are released last. */
  private final Closer locks = new Closer();

  private @Nullable BrokerListenerManager listeners;
  private @Nullable BrokerLifecycle lifecycle;
  private @Nullable BrokerAuthManager auth;
  private @Nullable BrokerMetricsPublisher monitoring;
  private @Nullable BrokerChecks health;
  private @Nullable BrokerNetworkLayer networkLayer;
  private @Nullable DataLayers dataLayers;
  private @Nullable RemoteLogManager remoteLogs;
  private Consumer<ServerMetricsReader> onMetrics = metrics -> {};
  private String clusterId = "";
  private boolean stopsCleanly;

  /** What the broker reads from the metadata store before it opens its logs. */
  private record StoredState(
      UnsupportedTopics unsupported,
      BrokerListenerReconfigurer listenerReconfigurer,
      AclStore acls,
      DynamicBrokerConfig settings) {}

  /**
   * The layers behind the request handlers, which hold the broker's partitions and what is stored
   * in them.
   */
  private record DataLayers(
      ReplicationService replication,
      BrokerStorageLayer storage,
      Executor reads,
      BrokerCoordinators coordinators,
      ReplicaStateChangeApplier replicas,
      FollowerActivity followers) {}

  private KafkaBroker(
      BrokerConfig config, BrokerResourceManager runtime, @Nullable SharedPort sharedPort) {
    this.sharedPort = sharedPort;
    this.config = config;
    this.runtime = runtime;
  }

  /**
   * Starts a broker and returns once it serves clients.
   *
   * @param connector chooses the metadata store
   * @param onFailure called when a lane fails on a broken invariant; everything acknowledged is on
   *     disk, and the process must exit
   * @param onAllLogDirsFailed called when all log directories are offline; the broker should then
   *     be closed, from another thread than the caller's
   * @throws Exception if a component cannot start; everything started so far has been closed
   */
  public static KafkaBroker start(
      BrokerConfig config,
      BrokerLifecycle.Connector connector,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure,
      Runnable onAllLogDirsFailed)
      throws Exception {
    return start(config, connector, null, clock, onFailure, onAllLogDirsFailed);
  }

  /**
   * Starts a broker whose start can be watched.
   *
   * @param onMetrics receives the broker's metrics before it recovers its logs
   */
  public static KafkaBroker start(
      BrokerConfig config,
      BrokerLifecycle.Connector connector,
      Consumer<ServerMetricsReader> onMetrics,
      BiConsumer<Lane, Throwable> onFailure,
      Runnable onAllLogDirsFailed)
      throws Exception {
    KafkaBroker broker =
        new KafkaBroker(config, new BrokerResourceManager(Clock.SYSTEM, onFailure), null);
    broker.onMetrics = onMetrics;
    return broker.startOrClose(connector, null, onAllLogDirsFailed);
  }

  /**
   * Starts a broker, either in ZooKeeper mode or in a cluster that is configured with KRaft's
   * settings.
   *
   * @param quorum the source of DescribeQuorum responses, or null in ZooKeeper mode
   */
  public static KafkaBroker start(
      BrokerConfig config,
      BrokerLifecycle.Connector connector,
      @Nullable MetadataQuorumDescriber quorum,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure,
      Runnable onAllLogDirsFailed)
      throws Exception {
    return new KafkaBroker(config, new BrokerResourceManager(clock, onFailure), null)
        .startOrClose(connector, quorum, onAllLogDirsFailed);
  }

  /**
   * Starts a broker that binds no port. Its one listener, and that of each other broker, is a part
   * of a shared port.
   */
  public static KafkaBroker startOnSharedPort(
      BrokerConfig config,
      BrokerLifecycle.Connector connector,
      SharedPort port,
      BiConsumer<Lane, Throwable> onFailure,
      Runnable onAllLogDirsFailed)
      throws Exception {
    return new KafkaBroker(config, new BrokerResourceManager(Clock.SYSTEM, onFailure), port)
        .startOrClose(connector, null, onAllLogDirsFailed);
  }

  private KafkaBroker startOrClose(
      BrokerLifecycle.Connector connector,
      @Nullable MetadataQuorumDescriber quorum,
      Runnable onAllLogDirsFailed)
      throws Exception {
    try {
      startComponents(connector, quorum, onAllLogDirsFailed);
      return this;
    } catch (Exception e) {
      close();
      throw e;
    }
  }

  private void startComponents(
      BrokerLifecycle.Connector connector,
      @Nullable MetadataQuorumDescriber quorum,
      Runnable onAllLogDirsFailed)
      throws Exception {
    long startedMs = runtime.clock().monotonicMs();
    // Parse the request limits first, so that an invalid limit fails startup immediately and not
    // later, while a component is starting or a request is being handled.
    var _ = KafkaResourceLimits.get();
    monitoring = new BrokerMetricsPublisher(config, runtime);
    LogDirectories directories =
        locks.addUnlessInUse(LogDirectories.open(config.logs().dirs()), runtime::isWritingLogs);

    BrokerNetworkLayer network = bindListeners();
    TieringService tiering = TieringService.open(config.settings(), directories, runtime);
    ClusterAndBrokerId identity = connect(connector, network, directories);
    StoredState stored = loadStoredState(network, directories);
    DataLayers data = recoverLogs(network, directories, stored, tiering, onAllLogDirsFailed);
    if (tiering != null) {
      remoteLogs = tiering.start(stored.settings, lifecycle(), logCluster(network, data), runtime);
      data.storage.partitions().topicStats().markTiered();
      monitoring().declare(remoteLogs::declareMetrics);
    }
    registerHandlers(network, stored, data, quorum);
    followMetadata(network, stored, data);
    join(network, data);
    serveClients(network, data);
    stored.settings.subscribe(
        serving.add(monitoring().reporters(stored.settings.effective(), network, brokerId())));
    clusterId = identity.clusterId();
    networkLayer = network;
    dataLayers = data;
    new Handover(
            lifecycle(),
            data.storage,
            this::faults,
            id -> logCluster().client(id),
            network::refuseClients)
        .start();
    log.info(
        "broker started id={} cluster={} ms={}",
        identity.brokerId(),
        identity.clusterId(),
        runtime.clock().monotonicMs() - startedMs);
  }

  /** Starts the network layer and binds the listener ports. */
  private BrokerNetworkLayer bindListeners() throws IOException {
    NettyTransport eventLoops =
        runtime.add(NettyTransport.open("kafka", config.sockets().eventLoops()));
    Codecs codecs = Codecs.compiling(runtime.maintenanceLane(), Codecs.HOT_AFTER);
    auth = new BrokerAuthManager(config, codecs, runtime.clock());
    runtime.add(auth.listenerSecurity());
    BrokerNetworkLayer network =
        serving.add(
            new BrokerNetworkLayer(config, eventLoops, codecs, auth, sharedPort, runtime.clock()));
    listeners = network.listeners();
    monitoring().start(eventLoops);
    onMetrics.accept(monitoring());
    return network;
  }

  /**
   * Connects to the metadata store, determines the broker and cluster ids, and checks or writes
   * each {@code meta.properties}.
   */
  private ClusterAndBrokerId connect(
      BrokerLifecycle.Connector connector, BrokerNetworkLayer network, LogDirectories directories)
      throws Exception {
    lifecycle =
        runtime.add(
            connector.connect(
                config, network.controlPlane(), directories.online().get(0).path(), runtime));
    runtime.killed().thenRun(lifecycle::abandonSessionOnClose);
    // Added before the logs, so that it runs after they are closed. A disk that has stalled
    // meanwhile would block it.
    runtime.add(() -> {
      if (stopsCleanly && !runtime.killed().isDone() && !runtime.isWritingLogs()) {
        lifecycle().recordStop();
      }
    });
    lifecycle.onDirectoriesOpened(directories);
    await(lifecycle.checkClusterSupported());
    int storedId = directories.brokerId();
    ClusterAndBrokerId identity =
        await(
            lifecycle.resolveIdentity(
                storedId < 0 ? OptionalInt.empty() : OptionalInt.of(storedId)));
    directories.verifyAndWriteMetaProperties(
        identity.brokerId(),
        identity.clusterId(),
        directories.hasNewDirectory()
            ? await(lifecycle.store().topics().assignedTo(identity.brokerId())).keySet()
            : Set.of(),
        runtime.clock().wallClockMs());
    lifecycle.checkDirectories();
    List<StrayLog> strays =
        directories.online().stream()
            .flatMap(directory -> StrayLog.in(directory).stream())
            .toList();
    if (!strays.isEmpty()) {
      StrayLogs.restore(
          strays, await(lifecycle.store().topics().assignedTo(identity.brokerId())), directories);
    }
    return identity;
  }

  /**
   * Reads the dynamic configs, credentials and ACLs. The dynamic listeners are bound here, before
   * log recovery, so that a port that is in use is reported early.
   */
  private StoredState loadStoredState(BrokerNetworkLayer network, LogDirectories directories)
      throws Exception {
    ConfigStore configs = lifecycle().store().configs();
    UnsupportedTopics unsupported =
        new UnsupportedTopics(TieredStorageSettings.reasonOff(config.settings()));
    await(
        unsupported.load(
            configs, new TieredStorageTraces(config.settings(), directories)::existFor));
    BrokerListenerReconfigurer listenerReconfigurer =
        network.applyDynamicConfig(lifecycle(), runtime.maintenanceLane());
    AclStore acls = auth().load(lifecycle(), runtime);
    DynamicBrokerConfig settings = new DynamicBrokerConfig(config.settings(), brokerId());
    await(settings.load(configs));
    settings.subscribe(network::onConfigChanged);
    settings.subscribe(monitoring()::onConfigChanged);
    return new StoredState(unsupported, listenerReconfigurer, acls, settings);
  }

  /**
   * Recovers the logs, and sets up replication and the group, transaction and share coordinators.
   */
  private DataLayers recoverLogs(
      BrokerNetworkLayer network,
      LogDirectories directories,
      StoredState stored,
      @Nullable RemoteLogService tiering,
      Runnable onAllLogDirsFailed)
      throws Exception {
    PartitionHeapCheck.run(directories, StateBudget.PROCESS, Runtime.getRuntime().maxMemory());
    monitoring().setState(BrokerState.RECOVERY);
    monitoring().declare(directories.recovery()::declareMetrics);
    ReplicationService replication =
        new ReplicationService(config, lifecycle(), network.interBroker(), tiering);
    BrokerStorageLayer storage =
        BrokerStorageLayer.start(
            config,
            stored.settings,
            directories,
            lifecycle(),
            stored.unsupported,
            replication,
            runtime);
    reportDiskFailures(directories, onAllLogDirsFailed);
    if (directories.hasLostLogs()) {
      storage
          .replicaManager()
          .onAssigned(await(lifecycle().store().topics().assignedTo(brokerId())));
    }
    lifecycle().onLogsLoaded(storage.replicaManager());
    Executor reads = runtime.startBlockingPool("reader", storage.sizing().readThreadsPerDir());
    storage.onStalledLanesChanged(network::onStalledLanesChanged);
    BrokerCoordinators coordinators =
        runtime.add(
            new BrokerCoordinators(
                config,
                stored.settings::effective,
                lifecycle(),
                storage,
                network.interBroker(),
                runtime));
    ReplicaStateChangeApplier replicas =
        storage.withStallProtection(
            coordinators.withCoordinatorLeadership(storage.replicaManager(), brokerId()));
    FollowerActivity followers =
        new FollowerActivity(
            config.replication(),
            lifecycle().metadataCache(),
            storage.partitions(),
            runtime.clock());
    return new DataLayers(replication, storage, reads, coordinators, replicas, followers);
  }

  private void reportDiskFailures(LogDirectories directories, Runnable onAllLogDirsFailed) {
    directories.onOffline(failed -> {
      lifecycle().reportLogDirEvent();
      if (directories.online().isEmpty()) {
        // If the broker is already shutting down, the maintenance lane has stopped and does not
        // run the onAllLogDirsFailed callback.
        runtime.maintenanceLane().execute(onAllLogDirsFailed);
      }
    });
    // Fail startup if all log directories went offline during log recovery, before the callback
    // above was registered.
    directories.checkOnline();
  }

  private void registerHandlers(
      BrokerNetworkLayer network,
      StoredState stored,
      DataLayers data,
      @Nullable MetadataQuorumDescriber quorum) {
    Clock clock = runtime.clock();
    BrokerCoordinators coordinators = data.coordinators;
    HostedPartitionRegistry partitions = data.storage.partitions();
    BooleanSupplier verifiesPartitions =
        () -> TransactionSettings.verifiesPartitions(stored.settings.effective());
    KafkaApis apis = new KafkaApis(network.apiTable(), config, lifecycle());
    apis.serveMetadata();
    apis.serveQuorum(quorum);
    apis.serveProduce(
        partitions,
        new TxnVerifyingBatchAppender(coordinators.txnPartitionVerifier(), verifiesPartitions));
    apis.serveLogs(data.storage, data.replication.throttle("leader"), data.reads, clock);
    network.apiTable().observe(Fetch.Request.class, data.followers::onFetch);
    apis.serveGroups(coordinators.groups().shards(), clock);
    apis.serveShareGroups(coordinators, partitions);
    new GroupProtocolGate(network.apiTable(), config, lifecycle().metadataCache()::image).install();
    apis.serveTransactions(coordinators, partitions, verifiesPartitions, clock);
    apis.serveAdmin(stored.listenerReconfigurer, stored.unsupported);
    BrokerReporter reporter =
        new BrokerReporter(
            lifecycle(),
            config,
            new PortProbe(network.transport()),
            data.storage,
            data.followers,
            () -> faults(data),
            runtime.maintenanceLane());
    new AdminApis(network.apiTable(), config, lifecycle().metadataCache())
        .serveReports(
            Map.of(
                ReportCalls.NODE_KEY, reporter::ownReport,
                ReportCalls.VOTERS_KEY, reporter::voterReports));
    apis.serveSecurity(stored.acls, auth().tokens());
    lifecycle().serveControlPlane(network.apiTable(), data.replicas, partitions);
    apis.serveTelemetry(monitoring().telemetry());
    if (sharedPort != null || config.kraft() != null) {
      return; // No consumer can connect, or the finalized features decide on the group protocols.
    }
    coordinators.enableGroupProtocols(
        network.apiTable(),
        config.controller().interBrokerVersion(),
        lifecycle().store().topics().assignsTopicIds());
  }

  /** Applies the cluster's metadata to the broker's components from now on. */
  private void followMetadata(BrokerNetworkLayer network, StoredState stored, DataLayers data) {
    MetadataCache metadataCache = lifecycle().metadataCache();
    ConnectionQuotaDnsResolver quotaHostResolver =
        new ConnectionQuotaDnsResolver(network.quotas(), runtime.maintenanceLane());
    metadataCache.addImageListener(data.coordinators::onImage);
    metadataCache.addImageListener((before, after) ->
        stored.settings.onImage(
            before,
            after,
            network.connectionQuotas(),
            data.storage.replicaManager(),
            lifecycle()::onApplyError));
    metadataCache.addImageListener((before, after) ->
        stored.settings.logHiddenValues(before, after, network.listeners()::advertised));
    CordonPublisher cordon =
        new CordonPublisher(lifecycle(), data.storage.logManager().directories());
    metadataCache.addImageListener(
        (before, after) -> cordon.onImage(after, stored.settings.effective()));
    metadataCache.addImageListener(stored.listenerReconfigurer::onImage);
    metadataCache.addImageListener((before, after) ->
        ClientQuotaLoader.onImage(network.quotas(), before, after, quotaHostResolver));
    metadataCache.addImageListener(monitoring()::onImage);
    metadataCache.addImageListener((before, after) ->
        stored.unsupported.onImage(before, after, data.replicas::updateTopicConfig));
  }

  /**
   * Registers the broker, and waits until it has received its leader and follower roles and the
   * cluster metadata.
   */
  private void join(BrokerNetworkLayer network, DataLayers data) throws Exception {
    LogManager logManager = data.storage.logManager();
    await(
        lifecycle()
            .join(
                data.replicas,
                network.listeners()::advertised,
                logManager.directories()::mayHaveLostRecords));
    // Accept connections only after registration, because the broker needs its new epoch to reject
    // controller requests that were meant for its previous incarnation.
    network.accept();
    lifecycle().recordStart();
    if (config.kraft() != null && logManager.directories().mayHaveLostRecords()) {
      clearDataLossFlagNow(logManager);
    }
    await(lifecycle().awaitMetadata());
    logManager.onRolesReceived();
    RetentionDigest.follow(lifecycle().metadataCache(), logManager);
    UsedProducerIds.skip(data.storage.replicaManager().highestProducerIds(), lifecycle());
    Lane lane = runtime.maintenanceLane();
    lane.execute(() -> lane.schedule(DATA_LOSS_FLAG_DELAY_MS, () -> clearDataLossFlag(logManager)));
  }

  /**
   * A KRaft controller has acted on the flag once it has registered the broker. A second report
   * would cost the replicas their eligibility, so the flag goes before they can rejoin an ISR.
   */
  private static void clearDataLossFlagNow(LogManager logManager) throws Exception {
    for (LogDirectory directory : logManager.directories().online()) {
      // The next start would mistake a high watermark beyond the log end for a new loss.
      CompletableFuture<Void> written = new CompletableFuture<>();
      Runnable done = () -> written.complete(null);
      logManager.refreshCheckpoints(directory, done, done);
      await(written);
    }
    logManager.directories().clearDataLossFlag(directory -> Runnable::run);
  }

  /**
   * Clears this broker's possible-data-loss flag and updates its registration. Called after the
   * controller has acted on the flag, which reports that the broker's logs may have lost records.
   */
  private void clearDataLossFlag(LogManager logManager) {
    if (logManager.directories().clearDataLossFlag(logManager::checkpointLane)) {
      lifecycle().updateRegistration();
    }
  }

  /**
   * Creates the initial topics and publishes the metrics, and only then begins to serve clients.
   */
  private void serveClients(BrokerNetworkLayer network, DataLayers data) throws Exception {
    String initialTopics = config.settings().originals().get(StartupTopicSpec.KEY);
    if (initialTopics != null) {
      new InitialTopicCreator(config, lifecycle()).createAll(initialTopics);
    }
    monitoring()
        .addComponents(network, lifecycle(), data.storage, data.replication, data.coordinators);
    serving.add(() -> {
      monitoring().setState(BrokerState.PENDING_CONTROLLED_SHUTDOWN);
      try {
        shutDownUnlessKilled(data.replication);
        stopsCleanly = !data.storage.logManager().hasStalledDirectory();
      } finally {
        monitoring().setState(BrokerState.SHUTTING_DOWN);
      }
    });
    monitoring().setState(BrokerState.RUNNING);
    network.open(runtime.maintenanceLane());
    IsrRejoinTracker rejoin =
        IsrRejoinTracker.start(lifecycle(), data.storage.partitions(), runtime.maintenanceLane());
    health =
        new BrokerChecks(
            config,
            lifecycle(),
            rejoin,
            data.followers,
            this::faults,
            logCluster(network, data),
            runtime.maintenanceLane());
  }

  /** Returns the bound address of a listener, by its index in the listener config. */
  public InetSocketAddress address(int listener) {
    return listeners().address(listener);
  }

  /** Returns the endpoints that the broker currently advertises. Callable from any thread. */
  public List<BrokerEndpoint> advertisedListeners() {
    return listeners().advertised();
  }

  /** Returns what another server in the process may use of this broker. It holds no state. */
  public LogCluster logCluster() {
    DataLayers data = Objects.requireNonNull(dataLayers, "The broker has not started");
    return logCluster(Objects.requireNonNull(networkLayer), data);
  }

  private BrokerLogCluster logCluster(BrokerNetworkLayer network, DataLayers data) {
    return new BrokerLogCluster(
        config, lifecycle(), data.storage.replicaManager(), network.forLogCluster(), data.reads);
  }

  /**
   * Returns why tiered storage is failing, or null if it works or is off. Callable from any thread.
   */
  public @Nullable String tieringProblem() {
    return remoteLogs == null ? null : remoteLogs.problem();
  }

  /** Returns a hosted partition's size in remote storage, or null. Callable from any thread. */
  public @Nullable Long remoteBytes(String topic, int partition) {
    PartitionHandle hosted =
        dataLayers == null ? null : dataLayers.storage.partitions().find(topic, partition);
    return remoteLogs == null || hosted == null ? null : remoteLogs.remoteBytes(hosted);
  }

  /**
   * Returns what keeps this broker from a part of its work now. It is cheap, does no I/O, and is
   * callable from any thread.
   */
  public List<LocalFault> faults() {
    return faults(Objects.requireNonNull(dataLayers, "The broker has not started"));
  }

  private List<LocalFault> faults(DataLayers data) {
    List<LocalFault> faults = new ArrayList<>(data.storage.logManager().faults());
    LocalFault metadata = lifecycle().metadataFault();
    if (metadata != null) {
      faults.add(metadata);
    }
    if (StateBudget.PROCESS.isFull()) {
      faults.add(new LocalFault(LocalFault.Kind.STATE_FULL, null));
    }
    return faults;
  }

  /** Returns the broker's metrics. */
  public ServerMetricsReader metrics() {
    return monitoring();
  }

  /** Exports the metrics of another server in the process along with the broker's. */
  public void declareMetrics(Consumer<MetricRegistry> declarations) {
    monitoring().declare(declarations);
  }

  public String clusterId() {
    return clusterId;
  }

  public Authorizer authorizer() {
    return auth().authorizer();
  }

  /** Returns how a listener authenticates new connections. */
  public ListenerAuthConfig authConfig(String listener) {
    return auth().listenerSecurity().authConfig(listener);
  }

  /** Returns the ACLs that the broker currently applies; none if it has no authorizer. */
  public KafkaAclSnapshot acls() {
    return auth().acls();
  }

  private BrokerMetricsPublisher monitoring() {
    return Objects.requireNonNull(monitoring, "The broker has not started");
  }

  private BrokerAuthManager auth() {
    return Objects.requireNonNull(auth, "The broker has not started");
  }

  private int brokerId() {
    return lifecycle().metadataCache().brokerId();
  }

  private BrokerListenerManager listeners() {
    return Objects.requireNonNull(listeners, "The broker has not started");
  }

  /** Returns the broker's access to the cluster's metadata and its store. */
  public BrokerLifecycle lifecycle() {
    return Objects.requireNonNull(lifecycle, "The broker has not started");
  }

  private void shutDownUnlessKilled(ReplicationService replication) throws Exception {
    if (!runtime.killed().isDone()) {
      await(CompletableFuture.anyOf(replication.controlledShutdown(), runtime.killed()));
    }
  }

  /**
   * Makes {@link #close} look like the death of the process: there is no controlled shutdown, the
   * broker's session is left to expire, and the next startup runs log recovery. May be called on
   * any thread.
   */
  public void markKilled() {
    runtime.killed().complete(null);
  }

  public HealthSource health() {
    return Objects.requireNonNull(health, "The broker has not started");
  }

  /** Hands over leadership, stops serving, leaves the cluster and closes the logs. */
  @Override
  public void close() {
    serving.close();
    runtime.close();
    locks.close();
  }
}
