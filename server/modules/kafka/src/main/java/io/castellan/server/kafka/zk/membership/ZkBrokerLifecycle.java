package io.castellan.server.kafka.zk.membership;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.kafka.protocol.message.AlterPartition;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.ControlledShutdown;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.LeaderAndIsr;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.config.AuthorizerZkConfig;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.config.kraft.StandaloneController;
import io.castellan.server.fault.Fault;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.handler.controller.AllocateProducerIdsHandler;
import io.castellan.server.kafka.handler.controller.AlterPartitionHandler;
import io.castellan.server.kafka.handler.controller.ControlledShutdownHandler;
import io.castellan.server.kafka.handler.controller.ControllerRequestContext;
import io.castellan.server.kafka.handler.controller.LeaderAndIsrHandler;
import io.castellan.server.kafka.handler.controller.StopReplicaHandler;
import io.castellan.server.kafka.handler.controller.UpdateMetadataHandler;
import io.castellan.server.kafka.interbroker.BrokerLivenessProbe;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.interbroker.PeerNetwork;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.BrokerResources;
import io.castellan.server.kafka.membership.ClusterAndBrokerId;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.membership.RunRecorder;
import io.castellan.server.kafka.membership.RunningBrokers;
import io.castellan.server.kafka.membership.StartGuard;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metrics.ControllerMetrics;
import io.castellan.server.kafka.network.InboundConnections;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.zk.controller.BrokerMembershipConfig;
import io.castellan.server.kafka.zk.controller.ControllerElector;
import io.castellan.server.kafka.zk.controller.ControllerLifecycle;
import io.castellan.server.kafka.zk.controller.ControllerStateMachineRunner;
import io.castellan.server.kafka.zk.controller.LocalBrokerChannel;
import io.castellan.server.kafka.zk.controller.ZkControllerMetrics;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.data.ProducerIdBlockZnode;
import io.castellan.server.kafka.zk.store.BrokerZnodeAclPolicy;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.kafka.zk.store.StoredImageReader;
import io.castellan.server.kafka.zk.store.ZkAclStore;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSaslLoginLoader;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.server.zkclient.ZkSessionCredentials;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.zk.protocol.EventType;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of a broker in ZooKeeper mode. It opens the ZooKeeper session, determines the
 * broker and cluster ids, registers the broker (again after a session expires), takes part in
 * controller elections, and performs the controlled shutdown. Owned by the controller lane; public
 * methods may be called from any thread.
 */
public final class ZkBrokerLifecycle implements BrokerLifecycle {
  private static final Logger log = LoggerFactory.getLogger(ZkBrokerLifecycle.class);
  private static final int REGISTRATION_RETRY_MS = 1000;
  private static final int REJOIN_RETRY_MS = 10_000;
  private static final int CURRENT_IMAGE_TIMEOUT_MS = 2_500;

  /**
   * The name of the file in which the broker saves its ZooKeeper session credentials. It can be
   * kept in a log directory, because Apache Kafka ignores regular files there.
   */
  private static final String SESSION_FILE = ".castellan_session";

  private final BrokerMembershipConfig membershipConfig;
  private final InterBrokerClientFactory clientFactory;
  private final PeerNetwork peers;
  private final Lane lane;
  private final ZkSessionFile sessionFile;
  private final ZkClient zk;
  private final RetryingZkClient znodes;
  private final Scope state = StateBudget.PROCESS.scope();
  private final MetadataCache metadataCache;
  private final ZkMetadataStore store;
  private final SeenChanges changes;
  private final StoredImageReader storedImage;
  private final Withdrawals withdrawals = new Withdrawals();
  private final ZkControllerClient controllerClient;
  private final PartitionReplicationStats replicationStats = new PartitionReplicationStats();
  private final BrokerZkSessionStats sessionStats = new BrokerZkSessionStats();
  private final CompletableFuture<Void> supported = new CompletableFuture<>();
  private final CompletableFuture<ClusterAndBrokerId> identified = new CompletableFuture<>();
  private final CompletableFuture<Void> joined = new CompletableFuture<>();
  private final CompletableFuture<Void> metadataReceived = new CompletableFuture<>();
  private @Nullable LogDirectories directories;
  private @Nullable RunRecorder recorder;
  private Set<TopicPartition> olderThanTopic = Set.of();
  private @Nullable Membership membership;
  private long sessionId;
  private int expirations;
  private boolean fenced;

  /** Whether the broker registers in this session as soon as it is no longer fenced. */
  private boolean registrationDue;

  private boolean closed;
  private volatile boolean abandonsSession;

  /** The components that are created when the broker joins the cluster. */
  private record Membership(
      BrokerZkRegistration registration, ControllerElector elector, DynamicConfigWatcher configs) {}

  private ZkBrokerLifecycle(
      BrokerMembershipConfig membershipConfig,
      ZkClientConnectionConfig servers,
      InterBrokerClientFactory clientFactory,
      Lane lane,
      @Nullable Path sessionFile) {
    this.membershipConfig = membershipConfig;
    this.clientFactory = clientFactory;
    BrokerConfig config = membershipConfig.config();
    this.peers =
        new PeerNetwork(config, clientFactory.transport(config.listeners().interBroker()), lane);
    this.lane = lane;
    this.sessionFile =
        new ZkSessionFile(sessionFile, membershipConfig.config().settings().originals());
    this.metadataCache = new MetadataCache(lane, state, this::onImagePublished);
    ZooKeeperConnect connect = membershipConfig.config().zooKeeper();
    // With a KRaft-style config, the ZooKeeper client needs no SASL login, because the controller
    // listener has already authenticated the connection.
    boolean kraftStyle = ServerPropertiesParser.isKraftStyle(membershipConfig.config().settings());
    ZkClientSettings zkSettings =
        new ZkClientSettings(connect.chroot(), connect.sessionTimeoutMs())
            .withMaxInFlight(connect.maxInFlight())
            .withLogin(kraftStyle ? null : ZkClientSaslLoginLoader.find())
            .withAbandoned(this.sessionFile.read());
    this.zk =
        ZkClient.start(servers, zkSettings, lane, sessionStats.wrap(new SessionEventHandler()));
    this.znodes = new RetryingZkClient(zk, new BrokerZnodeAclPolicy(connect.setsAcls()));
    this.changes = new SeenChanges(znodes);
    this.storedImage =
        new StoredImageReader(znodes, metadataCache::currentImage, metadataCache::brokerId);
    this.store =
        new ZkMetadataStore(
            znodes, membershipConfig.format(), lane, state, metadataCache, this::activeController);
    this.controllerClient =
        new ZkControllerClient(
            membershipConfig,
            clientFactory,
            peers,
            lane,
            metadataCache,
            store,
            this::onControllerDown);
  }

  /**
   * Returns the connector that keeps a broker's metadata in ZooKeeper.
   *
   * @param zooKeeper returns the ZooKeeper servers, reached through the given event loop
   */
  public static Connector connector(Function<NettyTransport, ZkClientConnectionConfig> zooKeeper) {
    return (config, clientFactory, directory, resources) -> {
      // The ZooKeeper client gets its own event loop, so that load from Kafka clients cannot make
      // the broker's session expire.
      ZkClientConnectionConfig servers =
          zooKeeper.apply(resources.add(NettyTransport.open("zk-client", 1)));
      return connect(
          BrokerMembershipConfig.of(config),
          servers,
          clientFactory,
          resources.startVitalLane("controller"),
          directory.resolve(SESSION_FILE));
    };
  }

  /**
   * Starts the ZooKeeper session.
   *
   * @param clientFactory creates clients for other brokers
   * @param lane the controller lane
   * @param sessionFile stores the session's ID and password, so that after a kill the next process
   *     can close the session and register immediately; null to disable. Deleting the file is safe
   *     and only delays that registration.
   */
  public static ZkBrokerLifecycle connect(
      BrokerMembershipConfig membershipConfig,
      ZkClientConnectionConfig servers,
      InterBrokerClientFactory clientFactory,
      Lane lane,
      @Nullable Path sessionFile) {
    ZkBrokerLifecycle lifecycle =
        new ZkBrokerLifecycle(membershipConfig, servers, clientFactory, lane, sessionFile);
    lane.execute(lifecycle::startOnLane);
    return lifecycle;
  }

  /** Also fails if there is no session within {@code zookeeper.connection.timeout.ms}. */
  @Override
  public CompletableFuture<Void> checkClusterSupported() {
    lane.execute(
        () -> new ClusterSupportCheck(znodes, this::failStart).run(() -> supported.complete(null)));
    return supported;
  }

  @Override
  public void onDirectoriesOpened(LogDirectories opened) {
    directories = opened;
  }

  /** Also creates missing top-level znodes. */
  @Override
  public CompletableFuture<ClusterAndBrokerId> resolveIdentity(OptionalInt storedBrokerId) {
    String storedClusterId = directories == null ? null : directories.clusterId();
    lane.execute(() ->
        new KafkaClusterZnodeInitializer(
                znodes, UuidGenerator::next, membershipConfig.config().identity(), this::failStart)
            .run(
                storedClusterId,
                storedBrokerId,
                (clusterId, id) -> {
                  metadataCache.onIdentified(clusterId, id);
                  KafkaZnodeFormatSelector.detect(
                      znodes,
                      membershipConfig,
                      format -> {
                        store.setFormat(format);
                        identified.complete(new ClusterAndBrokerId(clusterId, id));
                      });
                }));
    return identified;
  }

  @Override
  public void checkDirectories() throws Exception {
    recorder = new RunRecorder(requireNonNull(directories), runs(), metadataCache.brokerId());
    var peers = new RunningBrokers(membershipConfig.config(), clientFactory);
    var guard = new StartGuard(directories, runs(), store, peers, metadataCache.brokerId());
    recorder.setReplicas(guard.check(membershipConfig.config().settings()));
    olderThanTopic = LogsWithoutId.olderThanTopic(directories, znodes, lane);
  }

  @Override
  public void recordStart() throws Exception {
    requireNonNull(recorder).recordStart();
    metadataCache.addImageListener((before, after) -> changes.refresh());
  }

  @Override
  public void recordStop() throws Exception {
    if (isConnected()) {
      requireNonNull(recorder).recordStop(metadataCache.image());
    }
  }

  /**
   * The times come from different clocks, so they only decide on a replica that can be copied
   * again.
   */
  @Override
  public void onLogsLoaded(ReplicaManager logs) {
    logs.epochGuard().enable();
    logs.strays()
        .adoptOnly(role ->
            role.isr().contains(metadataCache.brokerId())
                || !olderThanTopic.contains(role.topicPartition()));
  }

  @Override
  public CompletableFuture<ZkAclStore> loadAcls(BrokerResources resources) {
    BrokerConfig config = membershipConfig.config();
    ZooKeeperConnect separate = AuthorizerZkConfig.of(config.settings(), config.zooKeeper());
    return separate == null
        ? store.acls().loadAndWatch().thenApply(loaded -> store.acls())
        : AuthorizerZkSession.start(separate, resources).open();
  }

  @Override
  public CompletableFuture<Void> loadUserConfigs() {
    CompletableFuture<Void> loaded = new CompletableFuture<>();
    lane.execute(() ->
        new KafkaClusterZnodeReader(znodes)
            .users(users -> metadataCache.publishNow(users, () -> loaded.complete(null))));
    return loaded;
  }

  /** Serves both directions, because any broker may be elected controller. */
  @Override
  public void serveControlPlane(
      KafkaApiHandlerRegistry registry,
      ReplicaStateChangeApplier replicas,
      HostedPartitionRegistry partitions) {
    registry.register(
        AlterPartition.Request.class, new AlterPartitionHandler(metadataCache, controllerClient));
    registry.register(
        ControlledShutdown.Request.class, new ControlledShutdownHandler(controllerClient));
    registry.register(
        AllocateProducerIds.Request.class, new AllocateProducerIdsHandler(controllerClient));

    ControllerRequestContext context =
        new ControllerRequestContext(
            metadataCache,
            store.topics(),
            controllerClient::brokerEpoch,
            controllerClient::onControllerEpoch,
            withdrawals.wrap(replicas, metadataCache.brokerId()),
            partitions);
    context.initialMetadataReceived().thenAccept(metadataReceived::complete);
    registry.register(LeaderAndIsr.Request.class, new LeaderAndIsrHandler(context));
    registry.register(UpdateMetadata.Request.class, new UpdateMetadataHandler(context));
    registry.register(StopReplica.Request.class, new StopReplicaHandler(context));

    InboundConnections inbound = peers.inbound();
    registry.observe(
        ApiVersions.Request.class,
        (caller, request) -> inbound.onRequest(caller, BrokerLivenessProbe.senderOf(caller)));
    // Apache Kafka's brokers send no probes.
    registry.observe(
        Fetch.Request.class,
        (caller, request) -> inbound.onRequest(caller, InboundConnections.senderOf(request)));
    registry.observe(
        UpdateMetadata.Request.class,
        (caller, request) -> inbound.onRequest(caller, request.controllerId()));
  }

  /** Also takes part in the controller election. */
  @Override
  public CompletableFuture<Void> join(
      ReplicaStateChangeApplier replicas,
      Supplier<List<BrokerEndpoint>> endpoints,
      BooleanSupplier possibleDataLoss) {
    lane.execute(() -> joinOnLane(replicas, endpoints, possibleDataLoss));
    return joined;
  }

  /**
   * Waits until a remote controller has sent the cluster metadata, or until this broker has itself
   * become the controller.
   */
  @Override
  public CompletableFuture<?> awaitMetadata() {
    CompletableFuture<Void> elected = new CompletableFuture<>();
    metadataCache.awaitImage(
        image -> image.controllerId() == metadataCache.brokerId(),
        MetadataCache.NO_TIMEOUT_MS,
        image -> elected.complete(null),
        () -> {});
    return CompletableFuture.anyOf(metadataReceived, elected);
  }

  @Override
  public void reportLogDirEvent() {
    lane.execute(() -> BrokerZkRegistration.reportLogDirEvent(znodes, metadataCache.brokerId()));
  }

  @Override
  public void withdraw(Set<TopicPartition> replicas) {
    withdrawals.set(replicas);
    reportLogDirEvent();
  }

  /** Gives up the registration and the controller role, as the end of the session would. */
  @Override
  public void setFenced(boolean wanted) {
    lane.execute(() -> {
      fenced = wanted;
      applyFencing(requireNonNull(membership));
    });
  }

  private void applyFencing(Membership membership) {
    if (closed) {
      return;
    }
    membership.elector.setStandingAside(fenced);
    if (fenced) {
      registrationDue |= membership.registration.unregister();
    } else if (registrationDue) {
      register(membership);
    }
  }

  @Override
  public CompletableFuture<Long> nextProducerId() {
    CompletableFuture<Long> next = new CompletableFuture<>();
    lane.execute(() ->
        znodes.read(
            ProducerIdBlockZnode.PATH,
            false,
            result ->
                next.complete(
                    Objects.requireNonNullElse(
                        KafkaClusterZnodeReader.parseOrNull(
                            result, node -> ProducerIdBlockZnode.nextId(node.data())),
                        -1L))));
    return next;
  }

  @Override
  public void updateRegistration() {
    lane.execute(() -> {
      if (membership != null && !closed) {
        membership.registration.update();
      }
    });
  }

  @Override
  public MetadataCache metadataCache() {
    return metadataCache;
  }

  @Override
  public ZkMetadataStore store() {
    return store;
  }

  @Override
  public ZkControllerClient controllerClient() {
    return controllerClient;
  }

  @Override
  public PartitionReplicationStats replicationStats() {
    return replicationStats;
  }

  @Override
  public boolean isConnected() {
    return sessionStats.isConnected();
  }

  @Override
  public CompletableFuture<Optional<ClusterImage>> currentImage() {
    if (!isConnected()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    CompletableFuture<Optional<ClusterImage>> image = new CompletableFuture<>();
    lane.execute(() -> storedImage.read(image::complete));
    return image.completeOnTimeout(
        Optional.empty(), CURRENT_IMAGE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void declareMetrics(MetricRegistry registry) {
    sessionStats.declareMetrics(registry);
    registry.histogram(
        new MBeanNamePrefix("kafka.server", "ZooKeeperClientMetrics")
            .metric(
                "ZooKeeperRequestLatencyMs",
                "Time from submitting a ZooKeeper request until its response, in milliseconds"),
        zk.latencyMicros());
    ControllerMetrics.declareEventQueue(registry, lane);
    ZkControllerMetrics.declare(registry, lane, this::activeController);
  }

  @Override
  public CompletableFuture<Void> controlledShutdown() {
    return joined.isDone() && !joined.isCompletedExceptionally()
        ? ControlledShutdownRequester.request(
                membershipConfig, metadataCache, controllerClient, lane)
            .thenRun(() -> lane.execute(this::resignAsController))
        : CompletableFuture.completedFuture(null);
  }

  private void resignAsController() {
    if (membership != null && metadataCache.currentImage().brokers().size() > 1) {
      membership.elector.resignForShutdown();
    }
  }

  @Override
  public void abandonSessionOnClose() {
    abandonsSession = true;
  }

  /** Closes the ZooKeeper session, which removes the registration. Waits at most one second. */
  @Override
  public void close() {
    lane.execute(() -> {
      closed = true;
      znodes.close();
      controllerClient.close();
    });
    if (abandonsSession) {
      zk.abandon();
    } else if (zk.closeAndConfirm()) {
      // Delete the saved session ID and password only if ZooKeeper confirmed that the session is
      // closed. Otherwise keep them, so that the broker can close the old session when it restarts.
      sessionFile.clear();
    }
    state.close();
  }

  /**
   * Starts publishing metadata changes. Also sets a timer that fails the startup if no ZooKeeper
   * session is established within the connection timeout.
   */
  private void startOnLane() {
    lane.onDrained(metadataCache::publishPending);
    int timeoutMs = membershipConfig.config().zooKeeper().connectionTimeoutMs();
    ScheduledTaskHandle _ =
        lane.schedule(
            timeoutMs,
            () -> {
              if (sessionId == 0) {
                failStart(
                    "Cannot connect to ZooKeeper at "
                        + membershipConfig.config().zooKeeper().servers()
                        + ". Check zookeeper.connect and that ZooKeeper is running (no session"
                        + " within zookeeper.connection.timeout.ms="
                        + timeoutMs
                        + ")"
                        + StandaloneController.hint(membershipConfig.config().settings()));
              }
            });
  }

  private void joinOnLane(
      ReplicaStateChangeApplier replicas,
      Supplier<List<BrokerEndpoint>> endpoints,
      BooleanSupplier possibleDataLoss) {
    int brokerId = metadataCache.brokerId();
    KafkaZnodeSchemaVersions format = store.format();
    BrokerZkRegistration registration =
        new BrokerZkRegistration(
            znodes,
            brokerId,
            () ->
                membershipConfig
                    .registration(
                        endpoints.get(),
                        lane.clock().wallClockMs(),
                        possibleDataLoss.getAsBoolean())
                    .encode(format),
            lane,
            membershipConfig.config().zooKeeper().sessionTimeoutMs());
    ControllerLifecycle controller =
        new ControllerLifecycle(
            membershipConfig,
            format,
            znodes,
            new LocalBrokerChannel(
                brokerId,
                withdrawals.wrap(replicas, brokerId),
                metadataCache::currentImage,
                metadataCache::publish,
                lane),
            replicationStats,
            clientFactory,
            peers,
            lane,
            () -> requireNonNull(membership).elector.onFenced(),
            () -> requireNonNull(membership).elector.handOver());
    controllerClient.onJoined(controller);
    membership =
        new Membership(
            registration,
            new ControllerElector(
                znodes,
                brokerId,
                lane,
                () -> controllerClient.onControllerEpoch(0),
                controller,
                this::onUnknownFeature),
            new DynamicConfigWatcher(
                znodes,
                lane.clock()::wallClockMs,
                metadataCache::currentImage,
                metadataCache::publish,
                (topic, config) -> onTopicConfig(replicas, topic, config),
                controller::onClusterConfigChanged,
                this::onUnknownFeature));
    startSession(membership);
    metadataCache.awaitOnLane(
        image -> image.controllerId() >= 0,
        MetadataCache.NO_TIMEOUT_MS,
        image -> joined.complete(null),
        () -> {});
  }

  private void onTopicConfig(
      ReplicaStateChangeApplier replicas, String topic, Map<String, String> config) {
    replicas.updateTopicConfig(topic, config);
    ControllerStateMachineRunner driver = activeController();
    if (driver != null) {
      driver.onTopicConfigChanged(topic);
    }
  }

  /**
   * Runs at the start of each ZooKeeper session: watches configs, registers the broker and checks
   * for a controller.
   */
  private void startSession(Membership membership) {
    membership.configs.start(() -> register(membership));
  }

  /**
   * Older metadata would apply older retention, and delete the offsets of the topics that it lacks.
   */
  private void rejoin(Membership membership, int expiration) {
    if (recorder == null) {
      startSession(membership);
      return;
    }
    znodes.holdWrites();
    runs()
        .isCurrent(
            metadataCache.currentImage().clusterId(),
            recorder.started(),
            hasThisRun ->
                changes.areStored(hasChanges -> {
                  if (closed || expiration != expirations) {
                    return;
                  }
                  boolean isCurrent = hasThisRun && hasChanges;
                  zk.acceptOlderServer(!isCurrent);
                  znodes.releaseWrites(isCurrent);
                  if (isCurrent) {
                    startSession(membership);
                  } else {
                    log.error(Fault.METADATA_WENT_BACK.text());
                    lane.schedule(REJOIN_RETRY_MS, () -> rejoin(membership, expiration));
                  }
                }));
  }

  private ZkRunStore runs() {
    return new ZkRunStore(znodes, lane, metadataCache.brokerId());
  }

  private void register(Membership membership) {
    registrationDue = fenced;
    if (fenced) {
      return;
    }
    membership.registration.register(
        epoch -> {
          controllerClient.onRegistered(epoch);
          applyFencing(membership);
          membership.elector.checkController();
        },
        reason -> onRegistrationFailed(membership, reason));
  }

  private void onRegistrationFailed(Membership membership, String reason) {
    if (!joined.isDone()) {
      failStart(reason);
    } else if (!closed) {
      log.error("Broker registration failed, retrying: {}", reason);
      ScheduledTaskHandle _ = lane.schedule(REGISTRATION_RETRY_MS, () -> register(membership));
    }
  }

  /**
   * Stops the broker because the cluster has finalized a feature level that this release does not
   * support, or has begun to migrate to KRaft.
   */
  private void onUnknownFeature(String reason) {
    if (joined.isDone()) {
      // This exception is deliberately left uncaught: it stops the controller lane, which stops the
      // broker process.
      throw new IllegalStateException(reason);
    }
    failStart(reason);
  }

  private void failStart(String reason) {
    BrokerClusterJoinException failure = new BrokerClusterJoinException(reason);
    supported.completeExceptionally(failure);
    identified.completeExceptionally(failure);
    joined.completeExceptionally(failure);
  }

  private void onImagePublished(ClusterImage image) {
    if (membership != null && !closed) {
      controllerClient.connection().onImageChanged(metadataCache.brokerId());
    }
  }

  private @Nullable ControllerStateMachineRunner activeController() {
    return controllerClient.driver();
  }

  private void onControllerDown(int controllerId) {
    if (membership != null && !closed) {
      membership.elector.evictDeadController(controllerId);
    }
  }

  /** Handles ZooKeeper session and watch events on the lane. */
  private final class SessionEventHandler implements ZkSessionEventListener {
    private @Nullable ScheduledTaskHandle outageWarning;

    @Override
    public void onConnected(ZkSessionCredentials session) {
      if (outageWarning != null) {
        outageWarning.cancel();
        outageWarning = null;
      }
      if (session.sessionId() != sessionId) {
        sessionFile.write(session);
      }
      sessionId = session.sessionId();
    }

    @Override
    public void onDisconnected() {
      log.debug("Disconnected from ZooKeeper session=0x{}", Long.toHexString(sessionId));
      if (outageWarning == null) {
        outageWarning =
            lane.schedule(
                membershipConfig.config().zooKeeper().sessionTimeoutMs(), this::warnOfOutage);
      }
    }

    private void warnOfOutage() {
      if (!closed) {
        log.warn(
            Fault.ZOOKEEPER_UNREACHABLE.text() + " servers={}",
            membershipConfig.config().zooKeeper().servers());
      }
    }

    @Override
    public void onExpired() {
      if (closed) {
        return;
      }
      store.onExpired();
      if (membership != null) {
        registrationDue = false;
        membership.registration.onExpired(sessionId);
        membership.elector.onExpired();
        rejoin(membership, ++expirations);
      }
    }

    @Override
    public void onAuthFailed() {
      failStart(
          "ZooKeeper authentication failed. Check the broker's ZooKeeper client credentials in its"
              + " JAAS config");
    }

    @Override
    public void onEvent(EventType type, String path) {
      // Pass watch events to the ACL and delegation token stores even before the broker has joined
      // the cluster. ZooKeeper watches fire only once, so a store that missed an event would never
      // set its watch again.
      if (closed || store.onEvent(path) || membership == null) {
        return;
      }
      if (ControllerElector.isElectionPath(path)) {
        membership.elector.checkController();
      } else if (!membership.configs.onEvent(path)) {
        ControllerStateMachineRunner driver = activeController();
        if (driver != null) {
          driver.onEvent(type, path);
        }
      }
    }
  }
}
