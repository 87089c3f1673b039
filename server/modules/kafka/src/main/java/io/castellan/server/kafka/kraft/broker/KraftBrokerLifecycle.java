package io.castellan.server.kafka.kraft.broker;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.LogDirLimits;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.handler.metadata.ApiVersionsHandler;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.kraft.image.KraftFeatures;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.BrokerResources;
import io.castellan.server.kafka.membership.ClusterAndBrokerId;
import io.castellan.server.kafka.membership.ControllerClient;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.membership.QuorumVoters;
import io.castellan.server.kafka.membership.RunRecorder;
import io.castellan.server.kafka.membership.RunStore;
import io.castellan.server.kafka.membership.RunningBrokers;
import io.castellan.server.kafka.membership.StartGuard;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirStallDetector;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.raft.MetadataStats;
import io.castellan.server.kafka.store.AclStore;
import io.castellan.server.kafka.store.MetadataStore;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneWatch;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of a broker in KRaft mode. It registers fenced, applies the log up to its own
 * registration, and only then asks to be unfenced. Owned by the broker's controller lane; public
 * methods may be called from any thread.
 */
public final class KraftBrokerLifecycle implements BrokerLifecycle {
  private static final Logger log = LoggerFactory.getLogger(KraftBrokerLifecycle.class);

  private static final int AMEND_RETRY_MS = 10_000;

  private final BrokerConfig config;
  private final KraftSettings settings;
  private final MetadataSource node;
  private final Lane lane;
  private final Scope state = StateBudget.PROCESS.scope();
  private final MetadataCache cache;
  private final BrokerChannels channels;
  private final AppliedOffset applied;
  private final BrokerStore store;
  private final RunningBrokers peers;
  private final LaneWatch quorumLane;
  private final AtomicBoolean publishQueued = new AtomicBoolean();
  private final CompletableFuture<Void> joined = new CompletableFuture<>();
  private final CompletableFuture<Void> unfenced = new CompletableFuture<>();
  private @Nullable LogDirectories directories;
  private @Nullable RunRecorder recorder;
  private volatile @Nullable BrokerSession session;
  private @Nullable ReplicaManager logs;
  private @Nullable ReplicaPublisher publisher;
  private @Nullable DirectoryReporter reporter;
  private Supplier<List<BrokerEndpoint>> endpoints = List::of;
  private @Nullable MetadataImage published;
  private CompletableFuture<?> rolesApplied = completedFuture(null);
  private volatile long appliedTimestampMs;
  private volatile boolean closed;

  /** Whether this broker is unfenced in the image that was applied last. */
  private boolean isActive;

  public KraftBrokerLifecycle(
      BrokerConfig config, MetadataSource node, InterBrokerClientFactory clients, Lane lane) {
    this.peers = new RunningBrokers(config, clients);
    this.config = config;
    this.settings = requireNonNull(config.kraft());
    this.node = node;
    this.lane = lane;
    this.cache = new MetadataCache(lane, state, image -> {});
    this.channels =
        BrokerChannels.open(
            node.controllers(),
            lane,
            settings.session().timeoutMs(),
            config.controller().socketTimeoutMs());
    this.applied = new AppliedOffset(node.controllers(), channels.admin(), lane);
    this.store = new BrokerStore(node::image, channels, applied, lane, state);
    store.configs().setNodeCheck(node.configCheck());
    cache.markForwarding();
    this.quorumLane = new LaneWatch(node.lane(), LogDirStallDetector.CHECKS_PER_TIMEOUT);
    long stallTimeoutMs = LogDirLimits.of(config.settings()).stallTimeoutMs();
    lane.execute(() ->
        watchQuorumLane(Math.max(1, stallTimeoutMs / LogDirStallDetector.CHECKS_PER_TIMEOUT)));
    node.subscribe(this::queuePublish, () -> lane.execute(this::onLeaderChange));
  }

  @Override
  public void onDirectoriesOpened(LogDirectories opened) {
    opened.keepOnly(settings.directoryIds().keySet());
    node.previousRun().adoptEpochs(opened);
    directories = opened;
    session = new BrokerSession(config, opened, channels.heartbeats(), applied, lane);
  }

  @Override
  public CompletableFuture<Void> checkClusterSupported() {
    return session().awaitQuorum(node.caughtUp());
  }

  @Override
  public CompletableFuture<ClusterAndBrokerId> resolveIdentity(OptionalInt storedBrokerId) {
    cache.onIdentified(settings.clusterId(), settings.nodeId());
    return completedFuture(new ClusterAndBrokerId(settings.clusterId(), settings.nodeId()));
  }

  @Override
  public void checkDirectories() throws Exception {
    RunStore runs = new KraftRunStore(settings, node::image, session()::epoch, store);
    recorder = new RunRecorder(requireNonNull(directories), runs, settings.nodeId());
    var guard = new StartGuard(directories, runs, store, peers, settings.nodeId());
    recorder.setReplicas(guard.check(config.settings()));
    node.previousRun().check(directories, node.image(), runs.assignedDirectories().keySet());
  }

  @Override
  public void recordStart() throws Exception {
    requireNonNull(recorder).recordStart();
    node.previousRun().setAhead(false);
  }

  @Override
  public void recordStop() throws Exception {
    closed = true; // What would apply a new image has stopped.
    requireNonNull(recorder).recordStop(node.image().cluster());
  }

  @Override
  public CompletableFuture<AclStore> loadAcls(BrokerResources resources) {
    return completedFuture(store.acls());
  }

  /** Does nothing, because no listener accepts before the whole image is published. */
  @Override
  public CompletableFuture<Void> loadUserConfigs() {
    return completedFuture(null);
  }

  @Override
  public void onLogsLoaded(ReplicaManager loaded) {
    logs = loaded;
    // The controller chooses the epoch, and its response may be lost.
    requireNonNull(recorder).expect(Long.MAX_VALUE);
    if (node.image().version().hasDirectories()) {
      loaded.epochGuard().enable();
    }
    loaded
        .strays()
        .adoptOnly(
            role -> node.previousRun().vouchesFor(role.topicPartition(), node.image().cluster()));
  }

  @Override
  public void serveControlPlane(
      KafkaApiHandlerRegistry registry,
      ReplicaStateChangeApplier replicas,
      HostedPartitionRegistry partitions) {
    new EnvelopeForwarder(channels, cache, applied).serve(registry, config, cache);
    KafkaApiHandlerRegistry controller = node.controllers().local();
    if (controller != null) {
      registry.includeInMetrics(controller);
    }
    registry.replace(
        ApiVersions.Request.class,
        new ApiVersionsHandler(
            registry,
            settings.nodeId(),
            settings.clusterId(),
            node::features,
            KraftFeatures.SUPPORTED));
  }

  @Override
  public void onCordonChanged() {
    lane.execute(session()::heartbeatNow);
  }

  /** The future completes when the replicas have their roles. The broker is still fenced then. */
  @Override
  public CompletableFuture<Void> join(
      ReplicaStateChangeApplier replicas,
      Supplier<List<BrokerEndpoint>> advertised,
      BooleanSupplier possibleDataLoss) {
    lane.execute(() -> {
      endpoints = advertised;
      reporter =
          new DirectoryReporter(
              settings,
              requireNonNull(directories),
              () -> requireNonNull(published),
              channels.replication(),
              session()::epoch,
              lane);
      reporter.resignWhere(requireNonNull(logs).epochGuard()::needsNewEpoch);
      publisher =
          new ReplicaPublisher(
              settings.nodeId(),
              replicas,
              requireNonNull(logs),
              node.previousRun(),
              reporter,
              lane);
      session()
          .register(
              advertised.get(),
              possibleDataLoss.getAsBoolean()
                  ? -1
                  : node.previousRun()
                      .intactEpoch(requireNonNull(directories), requireNonNull(logs), node.image()),
              refusal -> {
                if (refusal == null) {
                  publish();
                } else {
                  joined.completeExceptionally(new BrokerClusterJoinException(refusal));
                }
              });
    });
    return joined;
  }

  @Override
  public CompletableFuture<?> awaitMetadata() {
    lane.execute(session()::onReady);
    return unfenced;
  }

  private void queuePublish() {
    if (publishQueued.compareAndSet(false, true)) {
      lane.execute(() -> {
        // The flag is cleared before the image is read, so a newer image queues another task.
        publishQueued.set(false);
        publish();
      });
    }
  }

  /**
   * Applies the newest image, once it includes this process's registration. An earlier image may
   * still name this broker as a leader, in an epoch that belonged to its previous process.
   */
  private void publish() {
    long timestampMs = node.timestampMs(); // First, so that it is never newer than the image.
    MetadataImage image = node.image();
    MetadataImage before = published;
    if (closed
        || publisher == null
        || session().epoch() < 0
        || image.offset() < session().epoch()) {
      applied.advance(publisher == null ? image.offset() : -1);
      return;
    }
    RegisterBrokerRecord registration = image.brokers().get(settings.nodeId());
    if (registration != null && registration.brokerEpoch() < session().epoch()) {
      return; // Apache Kafka's epoch is the offset of the first change that a registration causes.
    }
    if (registration != null && !registration.incarnationId().equals(session().incarnation())) {
      // On purpose uncaught: two processes must never act as one broker.
      throw new IllegalStateException(
          "Another process has registered as broker "
              + settings.nodeId()
              + ". Give each node its own node.id");
    }
    published = image;
    if (before == null || before.cluster() != image.cluster()) {
      cache.replace(image.cluster(), forwardingBroker(image.cluster()));
      rolesApplied = CompletableFuture.allOf(rolesApplied, publisher.publish(image.cluster()));
      if (before != null
          && !before.version().hasDirectories()
          && image.version().hasDirectories()) {
        updateRegistration();
        reportLogDirEvent();
      }
    }
    rolesApplied.whenComplete(
        (done, failure) -> lane.execute(() -> onApplied(image, timestampMs, failure)));
  }

  /**
   * Returns the broker that clients send admin requests to. Any would do; all name the same one.
   */
  private int forwardingBroker(ClusterImage image) {
    return image.brokers().keySet().stream()
        .filter(id -> !image.inactiveBrokers().shuttingDown().contains(id))
        .findFirst()
        .orElse(settings.nodeId());
  }

  private void onApplied(MetadataImage image, long timestampMs, @Nullable Throwable failure) {
    if (failure != null) {
      onApplyError();
      throw new IllegalStateException(
          "Failed to apply the metadata at offset " + image.offset(), failure);
    }
    // Heartbeats report this offset, and the controller unfences this broker and lets others stop
    // on the strength of it. So it advances only after the roles of this and all earlier images are
    // applied.
    if (image.offset() >= applied.get()) {
      appliedTimestampMs = timestampMs;
    }
    applied.advance(image.offset());
    joined.complete(null);
    ClusterImage cluster = image.cluster();
    boolean wasActive = isActive;
    isActive = cluster.broker(settings.nodeId()) != null;
    if (isActive) {
      unfenced.complete(null);
    } else if (wasActive) {
      // The controller may have taken a short fault of the network for this broker's death.
      session().heartbeatNow();
    }
    if (cluster.inactiveBrokers().shuttingDown().stream()
        .anyMatch(id -> cluster.broker(id) != null)) {
      // That broker waits until every other has seen its partitions' new leaders.
      session().heartbeatNow();
    }
  }

  private void onLeaderChange() {
    channels.all().forEach(ControllerChannel::onLeaderChange);
    BrokerSession current = session;
    if (current != null && node.controllers().raft().leader().hasLeader()) {
      current.heartbeatNow();
    }
  }

  @Override
  public CompletableFuture<Long> nextProducerId() {
    return completedFuture(node.image().nextProducerId());
  }

  @Override
  public void updateRegistration() {
    lane.execute(() -> {
      long epoch = session == null ? -1 : session().epoch();
      if (!closed && epoch >= 0) {
        session()
            .register(
                endpoints.get(),
                -1,
                refusal -> {
                  if (refusal == null && session().epoch() != epoch) {
                    // Apache Kafka 3's controller gives an amended registration a new epoch.
                    requireNonNull(recorder).expect(session().epoch());
                  } else if (refusal != null) {
                    log.error("Failed to update the broker's registration; retrying. {}", refusal);
                    lane.schedule(AMEND_RETRY_MS, this::updateRegistration);
                  }
                });
      }
    });
  }

  @Override
  public void reportLogDirEvent() {
    lane.execute(() -> {
      if (closed || published == null || publisher == null) {
        return;
      }
      if (!published.version().hasDirectories()
          && requireNonNull(directories).hasFailedSinceStartup()) {
        // On purpose uncaught: stopping is the only way to have other leaders elected.
        throw new IllegalStateException(
            "A log directory has failed, which a broker can report only from metadata.version "
                + MetadataVersion.V3_7_IV2
                + " on");
      }
      session().heartbeatNow();
      rolesApplied = CompletableFuture.allOf(rolesApplied, publisher.applyAll());
    });
  }

  @Override
  public void withdraw(Set<TopicPartition> replicas) {
    lane.execute(() -> requireNonNull(reporter).withdraw(replicas));
  }

  @Override
  public void setFenced(boolean fenced) {
    lane.execute(() -> session().setWantsFence(fenced));
  }

  @Override
  public CompletableFuture<Void> controlledShutdown() {
    if (!unfenced.isDone() || !config.controller().shutdown().enabled()) {
      return completedFuture(null);
    }
    return CompletableFuture.supplyAsync(session()::shutDown, lane).thenCompose(mayStop -> mayStop);
  }

  private BrokerSession session() {
    return requireNonNull(session, "The log directories are not open");
  }

  @Override
  public MetadataCache metadataCache() {
    return cache;
  }

  @Override
  public MetadataStore store() {
    return store;
  }

  @Override
  public ControllerClient controllerClient() {
    return new KraftControllerClient(
        settings.nodeId(), session()::epoch, channels.replication(), lane);
  }

  @Override
  public boolean isConnected() {
    return session().isConnected();
  }

  private void watchQuorumLane(long intervalMs) {
    quorumLane.check();
    lane.scheduleTick(intervalMs, () -> watchQuorumLane(intervalMs));
  }

  @Override
  public @Nullable LocalFault metadataFault() {
    if (quorumLane.isBlocked()) {
      return new LocalFault(LocalFault.Kind.METADATA_STALLED, settings.metadataDir());
    }
    return node.controllers().raft().isDiskFull()
        ? new LocalFault(LocalFault.Kind.METADATA_FULL, settings.metadataDir())
        : null;
  }

  @Override
  public CompletableFuture<StopVerdict> canStop() {
    return node.canStop();
  }

  @Override
  public QuorumVoters voters() {
    return node.voters();
  }

  @Override
  public CompletableFuture<Boolean> confirmImage() {
    CompletableFuture<Boolean> isCurrent = new CompletableFuture<>();
    lane.execute(() -> applied.confirm(isCurrent::complete));
    return isCurrent;
  }

  @Override
  public boolean wasDeleted(Uuid topicId) {
    return node.wasDeleted(topicId);
  }

  @Override
  public boolean isController() {
    return node.isActiveController();
  }

  @Override
  public PartitionReplicationStats replicationStats() {
    return node.replicationStats();
  }

  @Override
  public void declareMetrics(MetricRegistry registry) {
    node.declareMetrics(registry);
    MetadataStats stats = node.controllers().raft().stats();
    PerEntityMetrics<?> mbean = registry.forOne(this, MetricLabels.NONE);
    mbean.gauge(
        attribute(
            "last-applied-record-offset", "The last metadata record that this broker has applied"),
        _ -> applied.get());
    mbean.gauge(
        attribute(
            "last-applied-record-timestamp",
            "When that record was appended, in epoch milliseconds"),
        _ -> appliedTimestampMs);
    mbean.gauge(
        attribute(
            "last-applied-record-lag-ms",
            "The age of that record, which grows while the broker gets or applies no metadata"),
        _ -> Math.max(0, lane.clock().wallClockMs() - appliedTimestampMs));
    mbean.gauge(
        attribute(
            "metadata-load-error-count",
            "Damaged snapshots from the quorum's leader, and records that could not be replayed"),
        _ -> stats.loadErrors.sum());
    mbean.gauge(
        attribute(
            "metadata-apply-error-count",
            "Dynamic configs and roles that could not be applied, and snapshots that could not be written"),
        _ -> stats.applyErrors.sum());
  }

  /** The alias is the name that Strimzi's rules for jmx_exporter give. */
  private static MetricDescriptor attribute(String name, String help) {
    return new MBeanNamePrefix("kafka.server", "broker-metadata-metrics")
        .attribute(name, help)
        .withAlias("kafka_server_brokermetadatametrics_" + name.replace('-', '_'));
  }

  @Override
  public void onApplyError() {
    node.controllers().raft().stats().applyErrors.increment();
  }

  /** Does nothing, because only a controlled shutdown ends the session. */
  @Override
  public void abandonSessionOnClose() {}

  @Override
  public void close() {
    closed = true;
    channels.all().forEach(ControllerChannel::close);
    state.close();
  }
}
