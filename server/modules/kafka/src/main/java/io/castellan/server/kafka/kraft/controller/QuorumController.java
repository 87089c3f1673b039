package io.castellan.server.kafka.kraft.controller;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AssignReplicasToDirs;
import io.castellan.kafka.protocol.message.BrokerHeartbeat;
import io.castellan.kafka.protocol.message.BrokerRegistration;
import io.castellan.kafka.protocol.message.ControllerRegistration;
import io.castellan.kafka.protocol.message.UnregisterBroker;
import io.castellan.kafka.protocol.message.UnregisterController;
import io.castellan.kafka.protocol.message.UpdateFeatures;
import io.castellan.kafka.protocol.metadata.AbortTransactionRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.NoOpRecord;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ControllerSettings;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.admin.FinalizedFeatureUpdate;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.controller.ActiveController;
import io.castellan.server.kafka.controller.StalledOperationLogger;
import io.castellan.server.kafka.kraft.image.ImageConfigs;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.membership.ControllerAccess;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.raft.MetadataStats;
import io.castellan.server.kafka.raft.RaftClient;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.store.AclStore;
import io.castellan.server.kafka.store.TokenStore;
import io.castellan.server.kafka.store.TopicStore;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The controller on one voter. It follows the log while another voter leads, and is active while
 * this one does. The methods that the loader calls run on the lane; the others are thread-safe.
 */
public final class QuorumController implements ControllerAccess {
  private static final Logger log = LoggerFactory.getLogger(QuorumController.class);

  private final KraftSettings settings;
  private final ControllerSettings controller;
  private final ElectionConfig elections;
  private final List<MetadataRecord> bootstrap;
  private final Lane lane;
  private final MetadataCache cache;
  private final MetadataWriter writer;
  private final ReplicationControl replication;
  private final ClusterControl cluster;
  private final FeatureControl features;
  private final ControllerTopics topics;
  private final ControllerConfigs configs;
  private final ControllerSecurity security;
  private final LongAdder activations = new LongAdder();
  private volatile MetadataImage committed;

  /**
   * Creates a controller that is not active.
   *
   * @param local the state that this node's files describe, which serves until the log is loaded
   * @param bootstrap the records that a new cluster starts with
   * @param state counts the metadata against the heap
   */
  public QuorumController(
      BrokerConfig config,
      RaftClient raft,
      MetadataImage local,
      List<MetadataRecord> bootstrap,
      Lane lane,
      Scope state,
      PartitionReplicationStats stats) {
    this.settings = requireNonNull(config.kraft());
    this.controller = config.controller();
    this.elections =
        new ElectionConfig(
            settings.nodeId(),
            controller.uncleanElection(),
            config.topicDefaults().minInsyncReplicas());
    this.bootstrap = bootstrap;
    this.lane = lane;
    this.committed = local;
    // A broker in this process shares the image, and counts it.
    this.cache =
        new MetadataCache(lane, settings.isBroker() ? StateBudget.unlimited() : state, image -> {});
    this.writer = new MetadataWriter(raft, MetadataImage.empty(settings.clusterId()));
    this.replication = new ReplicationControl(writer, elections, stats, lane.clock());
    this.cluster =
        new ClusterControl(writer, replication, lane.clock(), settings.session().timeoutMs());
    this.features = new FeatureControl(writer, raft, elections);
    this.topics = new ControllerTopics(this::image, writer, lane, state);
    this.configs = new ControllerConfigs(this::image, writer, replication, lane, state);
    this.security = new ControllerSecurity(this::image, writer, lane, state);
    cache.onIdentified(settings.clusterId(), settings.nodeId());
    lane.execute(this::publish);
  }

  /** Returns the committed state. */
  public MetadataImage image() {
    return committed;
  }

  /**
   * Returns the committed state for handlers. It names this node as the controller while it is
   * active.
   */
  public MetadataCache cache() {
    return cache;
  }

  public TopicStore topics() {
    return topics;
  }

  public ImageConfigs configs() {
    return configs;
  }

  public AclStore acls() {
    return security;
  }

  public TokenStore tokens() {
    return security;
  }

  /** Returns the epoch in which this controller is active, or -1 if it is not. */
  public int activeEpoch() {
    return writer.epoch();
  }

  /** Takes the newest committed state. */
  public void onImage(MetadataImage image) {
    // While a long log is replayed, the state from the files has the newer ACLs and users.
    if (image.isInitialized() && (writer.isActive() || image.offset() >= committed.offset())) {
      boolean changed = image.cluster() != committed.cluster();
      committed = image;
      if (changed) {
        publish();
      }
    }
    writer.onCommitted(image);
  }

  private void publish() {
    cache.replace(committed.cluster(), writer.isActive() ? settings.nodeId() : -1);
  }

  /**
   * Becomes the active controller. Every committed record must have been passed to {@link
   * #onImage}.
   *
   * @param inTransaction whether the last controller left a metadata transaction open
   */
  public void activate(int epoch, boolean inTransaction) {
    log.info("This node is the active controller epoch={}", epoch);
    activations.increment();
    writer.activate(epoch);
    List<MetadataRecord> first = new ArrayList<>();
    if (inTransaction) {
      // Castellan opens no metadata transactions, but an Apache Kafka controller may have failed
      // inside one. Until it is aborted, no later record would take effect (KIP-868).
      first.add(new AbortTransactionRecord("Controller failover"));
    }
    if (writer.latest().isInitialized()) {
      committed = writer.latest();
    } else {
      first.addAll(bootstrap);
      first.addAll(FeatureControl.prepareForElr(writer.latest().with(bootstrap, -1), elections));
    }
    writer.write(
        first,
        error -> {
          if (error != ErrorCode.NONE && error != ErrorCode.NOT_CONTROLLER) {
            throw new IllegalStateException(
                "Cannot write the records that the directory was formatted with ("
                    + error
                    + "). Format it again");
          }
        });
    publish();
    cluster.activate();
    replication.checkAllPartitions();
    watchSessions(epoch);
    repeat(
        epoch,
        controller.autoRebalance() ? controller.imbalanceCheckMs() : 0,
        replication::electPreferredLeaders);
    repeat(epoch, settings.log().idleIntervalMs(), () -> writer.append(List.of(new NoOpRecord())));
    StalledOperationLogger stalls = new StalledOperationLogger();
    repeat(
        epoch,
        StalledOperationLogger.CHECK_MS,
        () ->
            stalls.report(
                replication.stalledOperations(settings.nodeId()),
                writer.latest().cluster().brokers().keySet(),
                TimeUnit.NANOSECONDS.toMillis(lane.clock().nanoTime())));
  }

  /** Fences the brokers whose sessions expire, for as long as the epoch lasts. */
  private void watchSessions(int epoch) {
    if (writer.epoch() == epoch) {
      lane.schedule(cluster.checkSessions(), () -> watchSessions(epoch));
    }
  }

  private void repeat(int epoch, long intervalMs, Runnable task) {
    if (intervalMs > 0) {
      lane.schedule(
          intervalMs,
          () -> {
            // A timer ends with its epoch. If this node is elected again, it starts new ones.
            if (writer.epoch() == epoch) {
              task.run();
              repeat(epoch, intervalMs, task);
            }
          });
    }
  }

  /** Stops being the active controller, and fails the writes that are not committed. */
  public void deactivate() {
    if (cache.isController()) {
      log.info("This node is no longer the active controller");
    }
    writer.deactivate();
    publish();
  }

  /** Fences a broker whose process is gone, without waiting for its session to expire. */
  public void onBrokerDown(int broker, long epoch) {
    whenActive(
        () -> {
          // The broker may have restarted and registered again since it was probed.
          if (replication.isBrokerEpochCurrent(broker, epoch)) {
            cluster.fence(broker, "its port refuses connections");
          }
        },
        () -> {});
  }

  private void whenActive(Runnable action, Runnable otherwise) {
    lane.execute(() -> (writer.isActive() ? action : otherwise).run());
  }

  private void decide(Runnable decision, Consumer<ErrorCode> refuse) {
    whenActive(writer.isolated(refuse, decision), () -> refuse.accept(ErrorCode.NOT_CONTROLLER));
  }

  @Override
  public void withController(Consumer<@Nullable ActiveController> action) {
    whenActive(() -> action.accept(replication), () -> action.accept(null));
  }

  /**
   * Serves the requests that only a KRaft controller gets. Those from nodes need no further
   * authorization.
   */
  public void serve(KafkaApiHandlerRegistry registry) {
    registry.<BrokerRegistration.Request, BrokerRegistration.Response>register(
        BrokerRegistration.Request.class,
        (context, request, responder) ->
            decide(
                () -> cluster.register(request, responder::send),
                error -> responder.send(new BrokerRegistration.Response(0, error.code(), -1))));
    registry.<BrokerHeartbeat.Request, BrokerHeartbeat.Response>register(
        BrokerHeartbeat.Request.class,
        (context, request, responder) ->
            decide(
                () -> cluster.heartbeat(request, responder::send),
                error -> responder.send(ClusterControl.heartbeatError(error))));
    registry.<AssignReplicasToDirs.Request, AssignReplicasToDirs.Response>register(
        AssignReplicasToDirs.Request.class,
        (context, request, responder) ->
            decide(
                () -> replication.assignDirectories(request, responder::send),
                error ->
                    responder.send(new AssignReplicasToDirs.Response(0, error.code(), List.of()))));
    registry.<ControllerRegistration.Request, ControllerRegistration.Response>register(
        ControllerRegistration.Request.class,
        (context, request, responder) ->
            alter(
                true,
                done -> cluster.registerController(request, done),
                error ->
                    responder.send(
                        new ControllerRegistration.Response(
                            0, error.code().code(), error.message()))));
    registry.<UnregisterBroker.Request, UnregisterBroker.Response>register(
        UnregisterBroker.Request.class,
        (context, request, responder) ->
            alter(
                mayAlter(context),
                done -> cluster.unregisterBroker(request.brokerId(), done),
                error ->
                    responder.send(
                        new UnregisterBroker.Response(0, error.code().code(), error.message()))));
    registry.<UnregisterController.Request, UnregisterController.Response>register(
        UnregisterController.Request.class,
        (context, request, responder) ->
            alter(
                mayAlter(context),
                done -> unregisterController(request.controllerId(), done),
                error ->
                    responder.send(
                        new UnregisterController.Response(
                            0, error.code().code(), error.message()))));
    registry.register(UpdateFeatures.Request.class, this::updateFeatures);
  }

  private void unregisterController(int id, Consumer<KafkaAdminApiError> done) {
    if (id == settings.nodeId()) {
      done.accept(
          new KafkaAdminApiError(
              ErrorCode.INVALID_REQUEST,
              "Controller cannot unregister itself while it is active."));
    } else {
      cluster.unregisterController(id, done);
    }
  }

  private void updateFeatures(
      RequestContext context,
      UpdateFeatures.Request request,
      KafkaRequestResponder<UpdateFeatures.Response> responder) {
    List<FinalizedFeatureUpdate> updates =
        request.featureUpdates().stream()
            .map(update -> FinalizedFeatureUpdate.of(update, context.version()))
            .toList();
    alter(
        mayAlter(context),
        done -> features.update(updates, request.validateOnly(), done),
        error ->
            responder.send(
                new UpdateFeatures.Response(
                    0,
                    error.code().code(),
                    error.message(),
                    updates.stream()
                        .map(update ->
                            new UpdateFeatures.Response.UpdatableFeatureResult(
                                update.feature(), error.code().code(), error.message()))
                        .toList())));
  }

  private static boolean mayAlter(RequestContext context) {
    return context.authorizeCluster(KafkaAclOperation.ALTER);
  }

  private void alter(
      boolean authorized,
      Consumer<Consumer<KafkaAdminApiError>> change,
      Consumer<KafkaAdminApiError> done) {
    if (authorized) {
      decide(() -> change.accept(done), error -> done.accept(new KafkaAdminApiError(error, null)));
    } else {
      done.accept(new KafkaAdminApiError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, null));
    }
  }

  /**
   * Declares the metrics that ZooKeeper mode's controller does not have.
   *
   * @param timestampMs supplies the time at which the last committed record was appended
   */
  public void declareMetrics(
      MetricRegistry registry, MetadataStats metadata, LongSupplier timestampMs) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.controller", "KafkaController");
    registry.gauge(
        type.metric(
            "MetadataErrorCount",
            "Requests that failed unexpectedly in this controller, and its node's errors in loading and applying metadata"),
        () -> (int) (writer.errors() + metadata.loadErrors.sum() + metadata.applyErrors.sum()));
    registry.gauge(
        type.metric(
            "LastAppliedRecordOffset",
            "The last metadata record that this controller has applied or appended"),
        () -> writer.latest().offset());
    registry.gauge(
        type.metric(
            "LastAppliedRecordTimestamp",
            "When the last committed record that it has applied was appended, in epoch milliseconds"),
        timestampMs::getAsLong);
    registry.gauge(
        type.metric("LastAppliedRecordLagMs", "The age of that record; 0 on the active controller"),
        () ->
            writer.isActive()
                ? 0
                : Math.max(0, lane.clock().wallClockMs() - timestampMs.getAsLong()));
    registry.gauge(
        type.metric(
            "EventQueueOperationsStartedCount",
            "Tasks and timers that the controller thread has run"),
        lane::progress);
    registry.counter(
        new MBeanNamePrefix("kafka.controller", "ControllerStats")
            .metric(
                "ElectionFromEligibleLeaderReplicasPerSec",
                "Elections of an eligible leader replica that was outside the ISR"),
        "elections",
        replication::eligibleElections);
    registry.gauge(
        type.metric(
            "FencedBrokerCount", "Registered brokers that are fenced; reported by the controller"),
        () -> writer.isActive() ? committed.cluster().inactiveBrokers().fenced().size() : 0);
    registry.gauge(
        type.metric(
            "LastCommittedRecordOffset",
            "The last committed metadata record that this controller has applied"),
        () -> committed.offset());
    registry.gauge(
        type.metric(
            "TimedOutBrokerHeartbeatCount", "Broker sessions that expired on this controller"),
        cluster::timeouts);
    registry.gauge(
        type.metric("NewActiveControllersCount", "Times that this controller became active"),
        activations::sum);
  }
}
