package io.castellan.server.kafka.kraft;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConnectionTimeouts;
import io.castellan.server.config.FailoverSettings;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.HiddenValues;
import io.castellan.server.config.kraft.KraftDataDirectoryContents;
import io.castellan.server.health.HealthSource;
import io.castellan.server.health.QuorumView;
import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.broker.AdminApis;
import io.castellan.server.kafka.format.BootstrapRecords;
import io.castellan.server.kafka.kraft.broker.KraftBrokerLifecycle;
import io.castellan.server.kafka.kraft.broker.MetadataSource;
import io.castellan.server.kafka.kraft.broker.PreviousRun;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.kraft.client.ControllerFinder;
import io.castellan.server.kafka.kraft.controller.QuorumController;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.QuorumVoters;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.metrics.ControllerMetrics;
import io.castellan.server.kafka.metrics.LinuxDiskIoMetrics;
import io.castellan.server.kafka.metrics.NodeMetrics;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.raft.CommittedOffsetFile;
import io.castellan.server.kafka.raft.KafkaRaftClient;
import io.castellan.server.kafka.raft.RaftClient;
import io.castellan.server.kafka.raft.RaftConfig;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.kafka.raft.core.QuorumConfig;
import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.kafka.security.runtime.ListenerSecurityFactory;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logging.StartupProgress;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.PortProbe;
import io.castellan.server.storage.DirectoryLock;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's part in a KRaft cluster: its replica of the metadata log, and the controller if it has
 * that role. It has a lane and an event loop of its own, so that clients' load cannot delay the
 * quorum.
 */
public final class KraftNode implements MetadataSource, HealthSource, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(KraftNode.class);

  private static final int LANE_CAPACITY = 1 << 17;
  private static final int WAIT_WARNING_MS = 10_000;
  private static final int SHUTDOWN_TIMEOUT_MS = 5_000;
  private static final String NO_QUORUM = "the controller quorum has no leader";

  private final long startNanos = System.nanoTime();
  private final KraftSettings settings;
  private final Settings staticConfig;
  private final Closer resources;
  private final PartitionReplicationStats stats = new PartitionReplicationStats();
  private final NettyTransport transport;
  private final Lane lane;
  private final RaftClient raft;
  private final @Nullable QuorumController controller;
  private final @Nullable ControllerServer server;
  private final MetadataLoader loader;
  private final ControllerFinder controllers;
  private final ControllerChannel healthChannel;
  private final VoterSurvey survey;
  private final PreviousRun previousRun;
  private final ControllerListenerConfig listenerConfig;
  private volatile ChannelSecurityInitializer outgoing = ChannelSecurityInitializer.NONE;

  private KraftNode(BrokerConfig config, Closer resources, BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    this.settings = requireNonNull(config.kraft());
    this.staticConfig = config.settings();
    this.resources = resources;
    // A broker has locked its log directories already.
    if (!settings.isBroker()
        || config.logs().dirs().stream()
            .noneMatch(dir -> dir.toAbsolutePath().normalize().equals(settings.metadataDir()))) {
      resources.add(DirectoryLock.acquire(settings.metadataDir(), ".lock"));
    }
    MetadataLoader.Local found = MetadataLoader.check(settings);
    MetadataImage local = found.image();
    previousRun =
        new PreviousRun(
            settings,
            local,
            CommittedOffsetFile.read(settings.metadataDir().resolve(SnapshotFile.DIRECTORY)));
    List<MetadataRecord> bootstrap = bootstrap(settings, local);

    Scope state = resources.add(StateBudget.PROCESS.scope());
    Codecs codecs = Codecs.interpreted();
    MetadataReserve reserve = resources.add(new MetadataReserve(settings.metadataDir()));
    transport = resources.add(NettyTransport.open("quorum", 1));
    lane = resources.add(new Lane("quorum", LANE_CAPACITY, Clock.SYSTEM, onFailure));
    lane.markBlocking();
    lane.markVital();
    lane.start();
    ConnectionTimeouts timeouts = ConnectionTimeouts.ofBroker(config.settings());
    BiFunction<HostPort, BrokerClientConfig, BrokerClient> clients =
        (address, client) ->
            new BrokerClient(
                transport.eventLoops().next(),
                transport.withSecurity(outgoing),
                codecs,
                address.host(),
                address.port(),
                client.onNode(timeouts));
    raft =
        KafkaRaftClient.open(
            raftConfig(settings, FailoverSettings.of(config.settings()).early()),
            found.files(),
            lane,
            clients);
    resources.add(this::leaveQuorum);
    QuorumController role =
        settings.isController()
            ? new QuorumController(
                config, raft, local.with(bootstrap, local.offset()), bootstrap, lane, state, stats)
            : null;
    controller = role;
    loader = new MetadataLoader(settings, raft, role, state, previousRun::mayDrop);
    ListenerSecurityFactory security =
        ListenerSecurityFactory.forControllers(user ->
            role == null
                ? Map.of()
                : role.image().cluster().userConfigs().getOrDefault(user, Map.of()));
    boolean isAlone = role != null && raft.voters().ids().equals(List.of(settings.nodeId()));
    listenerConfig =
        resources.add(
            new ControllerListenerConfig(
                config, local.cluster(), isAlone, security, codecs, transport.eventLoops()));
    loader.subscribe(() -> listenerConfig.onImage(loader.image().cluster()), () -> {});
    // Each client takes this when it is created, so it is set before Raft starts to connect.
    outgoing = listenerConfig.connecting();
    server =
        role == null
            ? null
            : resources.add(new ControllerServer(config, role, codecs, loader.caughtUp()::isDone));
    controllers =
        new ControllerFinder(
            settings.nodeId(),
            raft,
            clients,
            server == null ? null : server.registry(),
            transport.eventLoops().next());
    healthChannel =
        resources.add(
            new ControllerChannel(
                controllers,
                lane,
                "health-" + settings.nodeId(),
                settings.quorum().requestTimeoutMs()));
    survey = new VoterSurvey(settings, controllers, new PortProbe(transport));
    if (role != null && server != null) {
      startController(config, role, server);
    }
    // Resources close in reverse order. This entry leaves the quorum while the listeners are open,
    // so that a successor can be elected. The earlier one closes the log if the start fails.
    resources.add(this::leaveQuorum);
    if (settings.isBroker()) {
      raft.whenDiskFull(reserve::releaseStep);
      var _ = loader.caughtUp().thenRunAsync(() -> reserve.keepFilled(lane), lane);
    }
    raft.start(loader);
    lane.execute(() -> lane.schedule(WAIT_WARNING_MS, this::warnWhileWaiting));
  }

  /**
   * Checks the node's metadata log, and joins the quorum. It does not wait for a leader.
   *
   * @param onFailure called when the node cannot go on, and must be stopped
   */
  public static KraftNode start(BrokerConfig config, BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    Closer resources = new Closer();
    try {
      return new KraftNode(config, resources, onFailure);
    } catch (IOException | RuntimeException e) {
      resources.close();
      throw e;
    }
  }

  /** Reads the node's metadata files as a start does, and fails as it would. Writes nothing. */
  public static void check(KraftSettings settings) {
    var _ = bootstrap(settings, MetadataLoader.check(settings).image());
  }

  private static List<MetadataRecord> bootstrap(KraftSettings settings, MetadataImage local) {
    return settings.isController() && !local.isInitialized()
        ? BootstrapRecords.read(settings.metadataDir()).records()
        : List.of();
  }

  /** Returns the connector that starts the node of a broker, and stops it after the broker. */
  public static BrokerLifecycle.Connector connector(BiConsumer<Lane, Throwable> onFailure) {
    return (config, clientFactory, directory, resources) ->
        new KraftBrokerLifecycle(
            config,
            resources.add(start(config, onFailure)),
            clientFactory,
            resources.startVitalLane("controller"));
  }

  private static RaftConfig raftConfig(KraftSettings settings, boolean earlyFailover) {
    KraftSettings.Quorum quorum = settings.quorum();
    KraftSettings.MetadataLog files = settings.log();
    return new RaftConfig(
        new QuorumConfig(
            settings.clusterId(),
            new ReplicaKey(settings.nodeId(), settings.metadataDirectoryId()),
            settings.controllerListener(),
            settings.advertisedEndpoints(),
            settings.staticVoters(),
            settings.bootstrapServers(),
            quorum.autoJoin(),
            earlyFailover,
            quorum.electionTimeoutMs(),
            quorum.electionBackoffMaxMs(),
            quorum.fetchTimeoutMs(),
            quorum.requestTimeoutMs(),
            quorum.retryBackoffMs()),
        settings.metadataDir(),
        files.segmentBytes(),
        files.segmentMs(),
        files.retentionBytes(),
        files.retentionMs(),
        files.snapshotBytes(),
        files.snapshotIntervalMs(),
        settings.directoryIds().keySet().stream().anyMatch(KraftDataDirectoryContents::wasUsed));
  }

  private void startController(BrokerConfig config, QuorumController role, ControllerServer server)
      throws IOException {
    role.configs().setNodeCheck(listenerConfig);
    BrokerProbes probes = new BrokerProbes(config, transport, role, lane);
    server.serve(raft, this::features, probes, lane);
    new AdminApis(server.registry(), config, role.cache())
        .serveReports(Map.of(ReportCalls.NODE_KEY, survey::ownReport));
    ControllerChannel channel =
        resources.add(
            new ControllerChannel(
                controllers,
                lane,
                "controller-" + settings.nodeId(),
                settings.quorum().requestTimeoutMs()));
    Map<String, HostPort> endpoints = server.bind(transport, listenerConfig);
    ControllerRegistrar registrar =
        new ControllerRegistrar(settings, endpoints, loader::image, channel, lane);
    loader.subscribe(
        () -> {
          registrar.check();
          probes.onImage(loader.image().cluster());
        },
        () -> {
          channel.onLeaderChange();
          probes.suspectAll();
        });
    if (!settings.isBroker()) {
      logHiddenValues(config.settings());
    }
    server.accept();
  }

  /**
   * Warns about the values in the file that a default of the cluster overrides, as a broker does.
   */
  private void logHiddenValues(Settings file) {
    HiddenValues hidden = new HiddenValues(Integer.toString(settings.nodeId()));
    AtomicReference<Map<String, String>> checked = new AtomicReference<>(Map.of());
    loader.subscribe(
        () -> {
          Map<String, String> defaults = image().cluster().config(ConfigEntity.ALL_BROKERS);
          if (!defaults.equals(checked.getAndSet(defaults))) {
            // The other defaults have no effect on a controller, and its file may be the brokers'.
            Map<String, String> used = new HashMap<>(defaults);
            used.keySet()
                .retainAll(Set.of("min.insync.replicas", "unclean.leader.election.enable"));
            hidden
                .newWarnings(
                    BrokerConfigLayers.withoutInvalid(file, used, Map.of(), problem -> {}),
                    image().hasElr(),
                    "BROKER:PORT", // No broker may have registered yet.
                    false)
                .forEach(log::warn);
          }
        },
        () -> {});
  }

  private void warnWhileWaiting() {
    if (!loader.caughtUp().isDone()) {
      StartupProgress.lacksQuorum(true);
      log.warn(
          "Waiting for the controller quorum. Check that most of its voters are running, and the security settings of their listener{} controllers={} leader={}",
          listenerConfig.remedy(),
          raft.bootstrapAddresses(),
          raft.leader().leaderId());
      lane.schedule(WAIT_WARNING_MS, this::warnWhileWaiting);
    }
  }

  Settings staticConfig() {
    return staticConfig;
  }

  NettyTransport transport() {
    return transport;
  }

  @Override
  public @Nullable String reasonNotReady() {
    if (raft.isDiskFull()) {
      return survey.diskFull();
    }
    return raft.hasQuorum() ? null : NO_QUORUM;
  }

  @Override
  public CompletableFuture<StopVerdict> canStop() {
    List<Integer> voters = raft.voters().ids();
    if (!raft.hasQuorum()) {
      return completedFuture(
          StopVerdict.unknown(
              "this node has no contact with a leader of the controller quorum. Either there is none, or its own links are broken"));
    } else if (voters.size() == 1 || !voters.contains(settings.nodeId())) {
      return completedFuture(StopRule.majority(settings.nodeId(), voters, voters));
    }
    CompletableFuture<DescribeQuorum.Response> quorum = new CompletableFuture<>();
    Runnable describe =
        () ->
            healthChannel.send(
                MetadataCalls.quorum(),
                DescribeQuorum.Response::errorCode,
                settings.quorum().requestTimeoutMs(),
                quorum::complete,
                quorum::completeExceptionally);
    // After this delay, only the voters that have fetched since the question count as caught up.
    lane.execute(() -> lane.schedule(QuorumView.MAX_VOTER_LAG_MS, describe));
    StopVerdict brokers =
        settings.isBroker() || !isActiveController()
            ? StopVerdict.SAFE
            : StopVerdict.unchecked(
                "whether the brokers reach the other controllers, because a controller cannot ask them. castellan health --can-stop does");
    return quorum.thenCombine(
        survey.reports(),
        (response, reports) ->
            QuorumView.canStop(settings.nodeId(), response, reports).and(brokers));
  }

  @Override
  public QuorumVoters voters() {
    return survey;
  }

  @Override
  public MetadataImage image() {
    return loader.image();
  }

  @Override
  public long timestampMs() {
    return loader.timestampMs();
  }

  @Override
  public boolean wasDeleted(Uuid topicId) {
    return loader.wasDeleted(topicId);
  }

  @Override
  public CompletableFuture<Void> caughtUp() {
    return loader.caughtUp();
  }

  @Override
  public void subscribe(Runnable onImage, Runnable onLeaderChange) {
    loader.subscribe(onImage, onLeaderChange);
  }

  @Override
  public Lane lane() {
    return lane;
  }

  @Override
  public PreviousRun previousRun() {
    return previousRun;
  }

  @Override
  public ControllerFinder controllers() {
    return controllers;
  }

  @Override
  public ConfigStore.NodeCheck configCheck() {
    return listenerConfig;
  }

  @Override
  public FinalizedFeatures features() {
    FinalizedFeatures features = image().cluster().features();
    Map<String, Integer> levels = new HashMap<>(features.levels());
    if (raft.kraftVersion() > 0) {
      levels.put(Feature.KRAFT_VERSION.featureName(), raft.kraftVersion());
    }
    // As in Apache Kafka the epoch is the offset, so that clients can compare those of all brokers.
    return new FinalizedFeatures(image().offset(), levels);
  }

  @Override
  public boolean isActiveController() {
    return controller != null && controller.activeEpoch() >= 0;
  }

  @Override
  public PartitionReplicationStats replicationStats() {
    return stats;
  }

  @Override
  public void declareMetrics(MetricRegistry registry) {
    raft.declareMetrics(registry);
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "MetadataLoader");
    registry.gauge(
        type.metric("CurrentMetadataVersion", "The finalized level of metadata.version"),
        () -> image().level(MetadataVersion.FEATURE_NAME));
    registry.gauge(
        type.metric("CurrentControllerId", "The leader of the controller quorum, or -1"),
        () -> raft.leader().leaderId());
    if (controller != null) {
      controller.declareMetrics(registry, raft.stats(), loader::timestampMs);
      ControllerMetrics.declareEventQueue(registry, lane);
    }
  }

  /** Declares the metrics that the broker reports for the node, if it has one. */
  void declareOwnMetrics(MetricRegistry registry, long startedMs) {
    NodeMetrics.declareIdentity(
        registry, NodeMetrics.CONTROLLER, settings.nodeId(), settings::clusterId, startedMs);
    LinuxDiskIoMetrics.declare(registry, NodeMetrics.CONTROLLER);
    requireNonNull(server).context().declareMetrics(registry, "Controller", transport, startNanos);
  }

  private void leaveQuorum() throws InterruptedException, ExecutionException, TimeoutException {
    if (!lane.hasFailed()) {
      raft.shutdown().get(SHUTDOWN_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
  }

  @Override
  public void close() {
    resources.close();
  }
}
