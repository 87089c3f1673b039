package io.castellan.server.kafka.broker;

import static io.castellan.server.kafka.broker.FutureAwaiter.await;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.SocketLimits;
import io.castellan.server.config.StartupTopicSpec;
import io.castellan.server.config.TransactionSettings;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.controller.BrokerMembershipConfig;
import io.castellan.server.kafka.handler.controller.ControllerRequestHandlerSharedState;
import io.castellan.server.kafka.handler.metadata.MetadataQuorumDescriber;
import io.castellan.server.kafka.handler.produce.TxnVerifyingBatchAppender;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.ClusterAndBrokerId;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metrics.BrokerState;
import io.castellan.server.kafka.network.KafkaRequestResourceLimits;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.LogManager;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.zk.data.BrokerEndpoint;
import io.castellan.server.kafka.zk.store.KafkaAclStore;
import io.castellan.server.kafka.zk.store.UnsupportedTopics;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.ReverseOrderResourceCloser;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Kafka broker. {@link #startComponents} lists its layers in the order in which they start, and
 * {@link KafkaApis} lists the requests that it serves.
 *
 * <p>Not thread-safe: one thread starts it, and the same or another thread closes it afterwards.
 */
public final class KafkaBroker implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(KafkaBroker.class);

  /**
   * The name of the file in which the broker saves its ZooKeeper session credentials. It can be
   * kept in a log directory, because Apache Kafka ignores regular files there.
   */
  private static final String SESSION_FILE = ".castellan_session";

  /**
   * How long the broker waits, after receiving its initial cluster metadata, before it clears its
   * possible-data-loss flag. That flag tells the controller that this broker's logs may have lost
   * records.
   */
  private static final int DATA_LOSS_FLAG_DELAY_MS = 10_000;

  private final BrokerConfig config;
  private final BrokerResourceManager runtime;

  /**
   * The resources, such as the listeners, that must stay open during controlled shutdown. They are
   * closed right after it, before all other resources.
   */
  private final ReverseOrderResourceCloser serving = new ReverseOrderResourceCloser();

  /** The locks on the log directories, which are released last. */
  private final ReverseOrderResourceCloser locks = new ReverseOrderResourceCloser();

  private @Nullable BrokerListenerManager listeners;
  private @Nullable BrokerLifecycle lifecycle;
  private @Nullable BrokerAuthManager auth;
  private @Nullable BrokerMetricsPublisher monitoring;
  private @Nullable IsrRejoinTracker rejoin;

  private KafkaBroker(BrokerConfig config, BrokerResourceManager runtime) {
    this.config = config;
    this.runtime = runtime;
  }

  /**
   * Starts a broker and returns once it serves clients.
   *
   * @param zooKeeper returns the ZooKeeper servers, reached through the given event loop
   * @param onFailure called when a lane fails on a broken invariant; everything acknowledged is on
   *     disk, and the process must exit
   * @param onAllLogDirsFailed called when all log directories are offline; the broker should then
   *     be closed, from another thread than the caller's
   * @throws Exception if a component cannot start; everything started so far has been closed
   */
  public static KafkaBroker start(
      BrokerConfig config,
      Function<NettyTransport, ZkClientConnectionConfig> zooKeeper,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure,
      Runnable onAllLogDirsFailed)
      throws Exception {
    return start(config, zooKeeper, null, clock, onFailure, onAllLogDirsFailed);
  }

  /**
   * Starts a broker, either in ZooKeeper mode or in a cluster that is configured with KRaft's
   * settings.
   *
   * @param quorum the source of DescribeQuorum responses, or null in ZooKeeper mode
   */
  public static KafkaBroker start(
      BrokerConfig config,
      Function<NettyTransport, ZkClientConnectionConfig> zooKeeper,
      @Nullable MetadataQuorumDescriber quorum,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure,
      Runnable onAllLogDirsFailed)
      throws Exception {
    KafkaBroker broker = new KafkaBroker(config, new BrokerResourceManager(clock, onFailure));
    try {
      broker.startComponents(zooKeeper, quorum, onAllLogDirsFailed);
      return broker;
    } catch (Exception e) {
      broker.close();
      throw e;
    }
  }

  private void startComponents(
      Function<NettyTransport, ZkClientConnectionConfig> zooKeeper,
      @Nullable MetadataQuorumDescriber quorum,
      Runnable onAllLogDirsFailed)
      throws Exception {
    Clock clock = runtime.clock();
    Lane maintenanceLane = runtime.maintenanceLane();
    long startedMs = clock.monotonicMs();
    // Parse the request limits first, so that an invalid limit fails startup immediately and not
    // later, while a component is starting or a request is being handled.
    KafkaRequestResourceLimits unused = KafkaRequestResourceLimits.get();
    BrokerMetricsPublisher monitoring = new BrokerMetricsPublisher(config, runtime);
    this.monitoring = monitoring;
    LogDirectories directories =
        locks.addUnlessInUse(LogDirectories.open(config.logs().dirs()), runtime::isWritingLogs);

    // Start the network layer and bind the listener ports.
    NettyTransport eventLoops =
        runtime.add(NettyTransport.open("kafka", config.sockets().eventLoops()));
    Codecs codecs = Codecs.compiling(maintenanceLane, Codecs.HOT_AFTER);
    BrokerAuthManager security = new BrokerAuthManager(config, codecs, clock);
    this.auth = security;
    runtime.add(security.listenerSecurity());
    BrokerNetworkLayer network =
        serving.add(new BrokerNetworkLayer(config, eventLoops, codecs, security, clock));
    listeners = network.listeners();
    monitoring.start(eventLoops);

    // Open the ZooKeeper session, and read the broker ID, cluster ID and dynamic config. The
    // dynamic listeners are bound before log recovery, so that a port that is in use is reported
    // early.
    BrokerLifecycle lifecycle = connect(zooKeeper, network, directories);
    this.lifecycle = lifecycle;
    runtime.killed().thenRun(lifecycle::abandonSessionOnClose);
    await(lifecycle.checkClusterSupported());
    ClusterAndBrokerId identity = resolveIdentity(lifecycle, directories);
    UnsupportedTopics unsupported = lifecycle.zkStores().unsupportedTopics();
    await(unsupported.load(new TieredStorageTraces(config.settings(), directories)::existFor));
    BrokerListenerReconfigurer listenerReconfigurer =
        network.applyDynamicConfig(lifecycle, maintenanceLane);
    KafkaAclStore acls = security.load(lifecycle, runtime);
    DynamicBrokerConfig settings = new DynamicBrokerConfig(config.settings(), identity.brokerId());
    await(settings.load(lifecycle.zkStores().entityAdmin()));
    settings.subscribe(effective -> eventLoops.limitEventLoops(SocketLimits.eventLoops(effective)));

    // Recover the logs and set up replication.
    PartitionHeapCheck.run(directories, StateBudget.PROCESS, Runtime.getRuntime().maxMemory());
    monitoring.setState(BrokerState.RECOVERY);
    ReplicaFetcherAndThrottleFactory replication =
        new ReplicaFetcherAndThrottleFactory(config, lifecycle, network.interBroker());
    BrokerStorageLayer storage =
        BrokerStorageLayer.start(config, settings, directories, lifecycle, replication, runtime);

    reportDiskFailures(directories, lifecycle, onAllLogDirsFailed);
    Executor reads = runtime.startBlockingPool("reader", storage.sizing().readThreadsPerDir());
    storage.onStalledLanesChanged(network::onStalledLanesChanged);

    // Create the group, transaction and share coordinators.
    BrokerCoordinators coordinators =
        runtime.add(
            new BrokerCoordinators(
                config, settings::effective, lifecycle, storage, network.interBroker(), runtime));
    ReplicaStateChangeApplier replicas =
        storage.withStallProtection(
            coordinators.withCoordinatorLeadership(storage.replicaManager(), identity.brokerId()));
    ControllerRequestHandlerSharedState controllerRequests =
        new ControllerRequestHandlerSharedState(
            lifecycle.metadataCache(),
            lifecycle.zkStores(),
            lifecycle.controllerClient(),
            replicas,
            storage.partitions());

    // Register the request handlers.
    HostedPartitionRegistry partitions = storage.partitions();
    BooleanSupplier verifiesPartitions =
        () -> TransactionSettings.verifiesPartitions(settings.effective());
    KafkaApis apis = new KafkaApis(network.apiTable(), config, lifecycle);
    apis.serveMetadata();
    apis.serveQuorum(quorum);
    apis.serveProduce(
        partitions,
        new TxnVerifyingBatchAppender(coordinators.txnPartitionVerifier(), verifiesPartitions));
    apis.serveLogs(storage, replication.throttle("leader"), reads, clock);
    apis.serveGroups(coordinators.groups().shards(), clock);
    apis.serveShareGroups(coordinators, partitions);
    apis.serveTransactions(coordinators, partitions, verifiesPartitions, clock);
    apis.serveAdmin(listenerReconfigurer);
    apis.serveSecurity(acls, security.tokens());
    apis.serveRequestsToController();
    apis.serveRequestsFromController(controllerRequests);
    apis.serveTelemetry(monitoring.telemetry());
    coordinators.enableGroupProtocols(
        network.apiTable(),
        config.controller().interBrokerVersion(),
        lifecycle.zkStores().assignsTopicIds());

    // Join the cluster, and apply its metadata from now on.
    MetadataCache metadataCache = lifecycle.metadataCache();
    ConnectionQuotaDnsResolver quotaHostResolver =
        new ConnectionQuotaDnsResolver(network.quotas(), maintenanceLane);
    metadataCache.addImageListener(coordinators::onImage);
    metadataCache.addImageListener(
        (before, after) ->
            settings.onImage(before, after, network.connectionQuotas(), storage.replicaManager()));
    metadataCache.addImageListener(listenerReconfigurer::onImage);
    metadataCache.addImageListener(
        (before, after) ->
            ClientQuotaLoader.onImage(network.quotas(), before, after, quotaHostResolver));
    metadataCache.addImageListener(monitoring::onImage);
    metadataCache.addImageListener(
        (before, after) -> unsupported.onImage(before, after, replicas::updateTopicConfig));
    join(lifecycle, replicas, controllerRequests, network, storage.logManager());

    String initialTopics = config.settings().originals().get(StartupTopicSpec.KEY);
    if (initialTopics != null) {
      new InitialTopicCreator(config, lifecycle).createAll(initialTopics);
    }

    // Publish the metrics, and only then begin to serve clients.
    monitoring.addComponents(network, lifecycle, storage, replication, coordinators);
    serving.add(
        () -> {
          monitoring.setState(BrokerState.PENDING_CONTROLLED_SHUTDOWN);
          try {
            shutDownUnlessKilled(replication);
          } finally {
            monitoring.setState(BrokerState.SHUTTING_DOWN);
          }
        });
    monitoring.setState(BrokerState.RUNNING);
    network.open(maintenanceLane);
    rejoin = IsrRejoinTracker.start(lifecycle, partitions, maintenanceLane);
    log.info(
        "broker started id={} cluster={} ms={}",
        identity.brokerId(),
        identity.clusterId(),
        clock.monotonicMs() - startedMs);
  }

  private BrokerLifecycle connect(
      Function<NettyTransport, ZkClientConnectionConfig> zooKeeper,
      BrokerNetworkLayer network,
      LogDirectories directories) {
    // The ZooKeeper client gets its own event loop, so that load from Kafka clients cannot make the
    // broker's session expire.
    ZkClientConnectionConfig servers =
        zooKeeper.apply(runtime.add(NettyTransport.open("zk-client", 1)));
    return runtime.add(
        BrokerLifecycle.connect(
            BrokerMembershipConfig.of(config),
            servers,
            network.controlPlane(),
            runtime.startLane("controller"),
            directories.online().get(0).path().resolve(SESSION_FILE)));
  }

  /** Determines the broker and cluster ids, and checks or writes each {@code meta.properties}. */
  private ClusterAndBrokerId resolveIdentity(BrokerLifecycle lifecycle, LogDirectories directories)
      throws Exception {
    int storedId = directories.brokerId();
    ClusterAndBrokerId identity =
        await(
            lifecycle.resolveIdentity(
                storedId < 0 ? OptionalInt.empty() : OptionalInt.of(storedId)));
    directories.verifyAndWriteMetaProperties(
        identity.brokerId(),
        identity.clusterId(),
        directories.hasNewDirectory()
            ? await(lifecycle.zkStores().topicAdmin().assignedTo(identity.brokerId()))
            : Set.of(),
        runtime.clock().wallClockMs());
    return identity;
  }

  private void reportDiskFailures(
      LogDirectories directories, BrokerLifecycle lifecycle, Runnable onAllLogDirsFailed) {
    directories.onOffline(
        failed -> {
          lifecycle.zkStores().reportLogDirEvent();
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

  /**
   * Registers the broker, and waits until it has received its leader and follower roles and the
   * cluster metadata.
   */
  private void join(
      BrokerLifecycle lifecycle,
      ReplicaStateChangeApplier replicas,
      ControllerRequestHandlerSharedState controllerRequests,
      BrokerNetworkLayer network,
      LogManager logManager)
      throws Exception {
    LogDirectories directories = logManager.directories();
    await(
        lifecycle.join(replicas, network.listeners()::advertised, directories::mayHaveLostRecords));
    // Accept connections only after registration, because the broker needs its new epoch to reject
    // controller requests that were meant for its previous incarnation.
    network.accept();

    // Wait until a remote controller has sent the cluster metadata, or until this broker has itself
    // become the controller.
    MetadataCache metadataCache = lifecycle.metadataCache();
    CompletableFuture<Void> elected = new CompletableFuture<>();
    metadataCache.awaitImage(
        image -> image.controllerId() == metadataCache.brokerId(),
        MetadataCache.NO_TIMEOUT_MS,
        image -> elected.complete(null),
        () -> {});
    await(CompletableFuture.anyOf(controllerRequests.initialMetadataReceived(), elected));

    Lane lane = runtime.maintenanceLane();
    lane.execute(
        () ->
            lane.schedule(DATA_LOSS_FLAG_DELAY_MS, () -> clearDataLossFlag(lifecycle, logManager)));
  }

  /**
   * Clears this broker's possible-data-loss flag and updates its registration in ZooKeeper. Called
   * after the controller has acted on the flag, which reports that the broker's logs may have lost
   * records.
   */
  private static void clearDataLossFlag(BrokerLifecycle lifecycle, LogManager logManager) {
    if (logManager.directories().clearDataLossFlag(logManager::checkpointLane)) {
      lifecycle.updateRegistration();
    }
  }

  /** Returns the bound address of a listener, by its index in the listener config. */
  public InetSocketAddress address(int listener) {
    return listeners().address(listener);
  }

  /** Returns the endpoints that the broker currently advertises. Callable from any thread. */
  public List<BrokerEndpoint> advertisedListeners() {
    return listeners().advertised();
  }

  /** Returns the broker's metrics. */
  public ServerMetricsReader metrics() {
    return Objects.requireNonNull(monitoring, "The broker has not started");
  }

  /** Returns the ACLs that the broker currently applies; none if it has no authorizer. */
  public KafkaAclSnapshot acls() {
    return Objects.requireNonNull(auth, "The broker has not started").acls();
  }

  private BrokerListenerManager listeners() {
    return Objects.requireNonNull(listeners, "The broker has not started");
  }

  /** Returns the broker's access to the cluster's metadata and to ZooKeeper. */
  public BrokerLifecycle lifecycle() {
    return Objects.requireNonNull(lifecycle, "The broker has not started");
  }

  private void shutDownUnlessKilled(ReplicaFetcherAndThrottleFactory replication) throws Exception {
    if (!runtime.killed().isDone()) {
      await(CompletableFuture.anyOf(replication.controlledShutdown(), runtime.killed()));
    }
  }

  /**
   * Makes {@link #close} look like the death of the process: there is no controlled shutdown, the
   * ZooKeeper session is left to expire, and the next startup runs log recovery. May be called on
   * any thread.
   */
  public void markKilled() {
    runtime.killed().complete(null);
  }

  /** Returns whether the broker's ZooKeeper session is connected. Callable from any thread. */
  public boolean isConnectedToZooKeeper() {
    return lifecycle != null && lifecycle.isConnectedToZooKeeper();
  }

  /** Returns why the broker is not back in its ISRs, or null if it is. Callable from any thread. */
  public @Nullable String reasonNotInSync() {
    return Objects.requireNonNull(rejoin, "The broker has not started").reasonNotInSync();
  }

  /** Hands over leadership, stops serving, leaves the cluster and closes the logs. */
  @Override
  public void close() {
    serving.close();
    runtime.close();
    locks.close();
  }
}
