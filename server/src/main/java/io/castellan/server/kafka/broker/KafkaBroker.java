package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.AuthorizerZooKeeper;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.CleanerSettings;
import io.castellan.server.config.LogSettings;
import io.castellan.server.config.ProducerStateSettings;
import io.castellan.server.config.TokenSettings;
import io.castellan.server.config.TransactionSettings;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.AdvertisedWatch;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.Authorizer;
import io.castellan.server.kafka.ClientCensus;
import io.castellan.server.kafka.Opening;
import io.castellan.server.kafka.controller.AclSession;
import io.castellan.server.kafka.controller.AclStore;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.controller.MemberIdentity;
import io.castellan.server.kafka.controller.MemberSettings;
import io.castellan.server.kafka.fetch.FetchSessions;
import io.castellan.server.kafka.handler.AlterReplicaLogDirsHandler;
import io.castellan.server.kafka.handler.ApiVersionsHandler;
import io.castellan.server.kafka.handler.BulkWork;
import io.castellan.server.kafka.handler.ClusterApis;
import io.castellan.server.kafka.handler.ClusterLookup;
import io.castellan.server.kafka.handler.ControllerOrders;
import io.castellan.server.kafka.handler.DeleteRecordsHandler;
import io.castellan.server.kafka.handler.DescribeLogDirsHandler;
import io.castellan.server.kafka.handler.DescribeProducersHandler;
import io.castellan.server.kafka.handler.FetchHandler;
import io.castellan.server.kafka.handler.GetTelemetrySubscriptionsHandler;
import io.castellan.server.kafka.handler.LeaderAndIsrHandler;
import io.castellan.server.kafka.handler.ListOffsetsHandler;
import io.castellan.server.kafka.handler.OffsetForLeaderEpochHandler;
import io.castellan.server.kafka.handler.PushTelemetryHandler;
import io.castellan.server.kafka.handler.StopReplicaHandler;
import io.castellan.server.kafka.handler.Traffic;
import io.castellan.server.kafka.handler.UpdateMetadataHandler;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.jmx.BrokerBeans;
import io.castellan.server.kafka.jmx.ClusterView;
import io.castellan.server.kafka.jmx.StockBeans;
import io.castellan.server.kafka.log.CleanerBench;
import io.castellan.server.kafka.log.LogConfig;
import io.castellan.server.kafka.metrics.BrokerMetrics;
import io.castellan.server.kafka.metrics.ClusterReading;
import io.castellan.server.kafka.metrics.GroupReport;
import io.castellan.server.kafka.metrics.MetricsHttp;
import io.castellan.server.kafka.partition.Cleaner;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.LogMover;
import io.castellan.server.kafka.partition.PartitionHost;
import io.castellan.server.kafka.partition.Partitions;
import io.castellan.server.kafka.partition.Upkeep;
import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.kafka.telemetry.Telemetry;
import io.castellan.server.kafka.txn.ProducerIds;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.lane.PacedExecutor;
import io.castellan.server.lane.SharedQueue;
import io.castellan.server.net.ChannelSecurity;
import io.castellan.server.net.Transport;
import io.castellan.server.tls.Tls;
import io.castellan.server.zkclient.ZkServers;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Kafka broker. {@link #start} creates the components in dependency order and is the best
 * overview of them; they are closed in reverse order.
 *
 * <p>Not thread-safe: one thread starts the broker, and one thread, not necessarily the same,
 * closes it.
 */
public final class KafkaBroker implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(KafkaBroker.class);

  /** Maximum number of tasks queued on a lane before new work is rejected. */
  private static final int LANE_CAPACITY = 1 << 17;

  private static final int MAX_STORAGE_LANES = 8;

  private static final int MAX_SHARD_LANES = 4;

  /**
   * File for the ZooKeeper session credentials. Apache Kafka ignores plain files in a log
   * directory.
   */
  private static final String SESSION_FILE = ".castellan_session";

  /**
   * Delays background disk work so that it does not slow down the creation of a topic with many
   * partitions.
   */
  private static final int DISK_WORK_DELAY_MS = 2_000;

  /**
   * How long the broker keeps its possible-data-loss flag after it has received its partition
   * roles.
   */
  private static final int TRUST_DELAY_MS = 10_000;

  private final BrokerConfig config;
  private final Clock clock;
  private final BiConsumer<Lane, Throwable> onFailure;
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private final ApiTable table = new ApiTable();
  private @Nullable Listeners listeners;

  private KafkaBroker(BrokerConfig config, Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    this.config = config;
    this.clock = clock;
    this.onFailure = onFailure;
  }

  /**
   * Starts a broker and returns once it serves clients.
   *
   * @param zooKeeper creates the connector to ZooKeeper, which may use the given transport
   * @param onFailure called when a lane breaks an invariant; acknowledged data is on disk, and the
   *     process must exit
   * @param onDisksLost called when all log directories are offline; the broker should then be
   *     closed from another thread
   * @throws Exception if a component fails to start; the message names it, and the components
   *     already started are closed
   */
  public static KafkaBroker start(
      BrokerConfig config,
      Function<Transport, ZkServers> zooKeeper,
      Clock clock,
      BiConsumer<Lane, Throwable> onFailure,
      Runnable onDisksLost)
      throws Exception {
    KafkaBroker broker = new KafkaBroker(config, clock, onFailure);
    try {
      broker.start(zooKeeper, onDisksLost);
      return broker;
    } catch (Exception e) {
      broker.close();
      throw e;
    }
  }

  private void start(Function<Transport, ZkServers> zooKeeper, Runnable onDisksLost)
      throws Exception {
    long startedMs = clock.monotonicMs();
    LogDirectories directories = add(LogDirectories.open(config.logs().dirs()));
    Transport loops = add(Transport.open("kafka", config.sockets().eventLoops()));
    Lane upkeepLane = lane("log-maintenance");
    Codecs codecs = Codecs.compiling(upkeepLane, Codecs.HOT_AFTER);
    // Bind the ports first, so that early clients wait instead of being refused.
    ClientCensus clients = new ClientCensus();
    AdvertisedWatch watch = new AdvertisedWatch();
    Opening opening = new Opening();
    UserCredentials credentials = new UserCredentials();
    Tokens tokens = new Tokens(TokenSettings.of(config.settings()), clock);
    CurrentSecurity security = new CurrentSecurity(config, new Guards(credentials, tokens), codecs);
    Transport transport = loops.securedBy(security.links(config.listeners().interBroker()));
    AclAuthorizer authorizer =
        config.authorizer() == null ? null : new AclAuthorizer(config.authorizer());
    ClientQuotas quotas = Quotas.of(config.clients(), clock);
    Listeners bound =
        add(
            Listeners.bind(
                config,
                transport,
                table,
                codecs,
                clients,
                watch,
                opening,
                security,
                authorizer == null ? Authorizer.OPEN : authorizer,
                quotas));
    listeners = bound;

    // A dedicated event loop, so that load from clients cannot make the ZooKeeper session expire.
    ZkServers ensemble = zooKeeper.apply(add(Transport.open("zk-client", 1)));
    ClusterMember member =
        connect(ensemble, controlLinks(loops, transport, security, codecs), directories);
    credentials.follow(member::image);
    int storedId = directories.brokerId();
    MemberIdentity identity =
        await(member.identify(storedId < 0 ? OptionalInt.empty() : OptionalInt.of(storedId)));
    directories.takeIdentity(
        identity.brokerId(),
        identity.clusterId(),
        directories.areNew()
            ? await(member.topicAdmin().assignedTo(identity.brokerId()))
            : Set.of(),
        clock.wallClockMs());

    // Report a port that is in use before spending time on log recovery.
    bound.change(security.begin(await(security.stored(member))));
    ListenerChanges listenerChanges =
        new ListenerChanges(security, bound, member, watch, upkeepLane);
    AclStore acls = authorizer == null ? member.accessRules() : aclStore(member);
    if (authorizer != null) {
      authorizer.follow(acls::table);
    }
    await(member.readUsers());
    await(tokens.follow(member, upkeepLane));
    tokens.serve(table, member);
    SecurityApis.serve(table, member, acls);

    DynamicSettings settings = new DynamicSettings(config.settings(), identity.brokerId());
    await(settings.begin(member.entityAdmin()));
    Replication replication = new Replication(config, member, transport, codecs);
    Partitions partitions =
        openPartitions(identity.brokerId(), directories, settings, upkeepLane, replication);
    add(replication);
    settings.follow(replication::onSettings);
    Upkeep upkeep =
        new Upkeep(
            upkeepSettings(),
            () -> ProducerStateSettings.of(settings.effective()).expirationMs(),
            partitions,
            upkeepLane,
            lanes("log-flush", config.logs().dirs().size()));
    upkeep.start();
    Cleaner cleaner = startCleaner(partitions, upkeep, settings, upkeepLane);
    directories.onOffline(
        failed -> {
          member.reportLogDirectory();
          if (directories.online().isEmpty()) {
            // does not run during shutdown, when the lane has stopped
            upkeepLane.execute(onDisksLost);
          }
        });
    // reports directories that failed before the callback was set
    directories.checkOnline();
    partitions.onRoom(member::reportLogDirectory);
    // Closed before the logs, and after the components that request replica moves.
    LogMover mover =
        add(new LogMover(partitions, lane("log-mover"), replication::moveBytesPerSecond));
    Traffic traffic = new Traffic();
    serve(member, identity, partitions, mover, directories, traffic, replication);
    ClusterApis.serve(table, member, config, listenerChanges);
    Telemetry telemetry = telemetry();
    LaneGroup shardLanes = shardLanes();
    Executor shardLoader = waitingLanes("shard-loader", MAX_SHARD_LANES);
    // separate, so that loading a shard does not wait for maintenance
    Lane shardUpkeep = lane("shard-maintenance");
    // separate, so that new producers do not wait for disk I/O
    Lane producerIds = lane("producer-ids");
    Coordinators coordinators =
        add(
            new Coordinators(
                config,
                settings::effective,
                shardLanes,
                shardLoader,
                shardUpkeep,
                new LaneGroup("share", 2, LANE_CAPACITY, clock, onFailure),
                directories.online().get(0).path(),
                member,
                partitions.table(),
                transport,
                codecs,
                clock));
    coordinators.serve(
        table,
        new ProducerIds(producerIds::execute, member.producerIdBlocks()),
        () -> TransactionSettings.verifiesPartitions(settings.effective()),
        traffic);
    QuotaHosts quotaHosts = new QuotaHosts(quotas, upkeepLane);
    String brokerId = String.valueOf(identity.brokerId());
    member.onImage(
        (before, after) -> {
          coordinators.onImage(before, after);
          settings.onImage(before, after, bound, partitions);
          Map<String, String> own = after.brokerConfig(brokerId);
          if (!own.equals(before.brokerConfig(brokerId))) {
            upkeepLane.execute(() -> listenerChanges.onSettings(own));
          }
          Quotas.onImage(quotas, before, after, quotaHosts);
          if (telemetry != null && before.entityConfigs() != after.entityConfigs()) {
            telemetry.update(after.entityConfigs());
          }
        });

    PartitionHost host = coordinators.following(partitions, identity.brokerId());
    ControllerOrders orders = new ControllerOrders(member, host, partitions.table());
    table.serve(new LeaderAndIsrHandler(orders));
    table.serve(new UpdateMetadataHandler(orders));
    table.serve(new StopReplicaHandler(orders));
    await(member.join(host, bound::advertised, directories::mayLackRecords));
    // Accept connections only once the broker has its epoch, or a controller request meant for its
    // previous incarnation would be applied. The controller may be another broker; client requests
    // wait until its metadata has arrived.
    bound.accept();
    await(introduction(member, orders));
    upkeepLane.execute(
        () -> upkeepLane.schedule(TRUST_DELAY_MS, () -> endDoubts(member, directories)));
    LateTransactions late =
        new LateTransactions(
            partitions.table(),
            upkeepLane,
            config.transactions().maxTimeoutMs() + LateTransactions.GRACE_MS);
    late.start();
    ClusterView cluster = new ClusterView(identity.brokerId(), member::image);
    openMetrics(
        transport,
        new BrokerMetrics(
            table,
            clients,
            traffic,
            partitions.table(),
            directories,
            cleaner,
            replication.counts(),
            new ClusterReading(
                cluster::isController,
                cluster::offlinePartitionCount,
                cluster::offlineReplicaCount,
                member.sessionCounts()),
            quotas,
            late::partitionCount,
            coordinators::unreadableRecords,
            telemetry),
        coordinators.groupReports());
    BrokerBeans beans =
        add(
            new StockBeans(
                    table,
                    traffic,
                    partitions.table(),
                    directories,
                    cluster,
                    member.counts(),
                    coordinators.view(),
                    quotas,
                    late::partitionCount,
                    clock.wallClockMs(),
                    member.sessionCounts(),
                    transport::threadIds)
                .on(upkeepLane));
    beans.start();
    watch(watch, bound.advertised(), upkeepLane);
    // Shutdown order: give up leadership, stop serving requests, stop maintenance, close the logs.
    closeFirst(upkeepLane);
    closeFirst(beans); // its last task runs on the maintenance lane
    closeFirst(bound);
    add((AutoCloseable) () -> await(replication.relinquish()));
    opening.open();
    log.info(
        "broker started id={} cluster={} ms={}",
        identity.brokerId(),
        identity.clusterId(),
        clock.monotonicMs() - startedMs);
  }

  /** Clears the possible-data-loss flag once the controller has acted on it. */
  private static void endDoubts(ClusterMember member, LogDirectories directories) {
    if (directories.onIntroduced()) {
      member.reviseRegistration();
    }
  }

  /**
   * Returns the connections between controller and brokers, which may use a dedicated control plane
   * listener.
   */
  private BrokerLinks controlLinks(
      Transport loops, Transport transport, CurrentSecurity security, Codecs codecs) {
    String interBroker = config.listeners().interBroker();
    return new BrokerLinks(
        listener ->
            listener.equals(interBroker) ? transport : loops.securedBy(security.links(listener)),
        codecs);
  }

  /**
   * Returns a future that completes when the initial cluster metadata has arrived from the
   * controller, or this broker has become the controller.
   */
  private static CompletableFuture<Object> introduction(
      ClusterMember member, ControllerOrders orders) {
    CompletableFuture<Void> elected = new CompletableFuture<>();
    member.await(
        image -> image.controllerId() == member.brokerId(),
        Long.MAX_VALUE >> 24,
        image -> elected.complete(null),
        () -> {});
    return CompletableFuture.anyOf(orders.introduced(), elected);
  }

  /**
   * Enables client telemetry (KIP-714) only if the metrics port is configured, since the metrics
   * can be read only there. Returns null otherwise.
   */
  private @Nullable Telemetry telemetry() {
    if (Integer.getInteger(MetricsHttp.PORT_PROPERTY) == null) {
      return null;
    }
    Telemetry telemetry = new Telemetry(config.clients().telemetryMaxBytes(), clock);
    table.serve(new GetTelemetrySubscriptionsHandler(telemetry));
    table.serve(new PushTelemetryHandler(telemetry, BulkWork.executor()));
    return telemetry;
  }

  private void openMetrics(Transport transport, BrokerMetrics metrics, GroupReport.Source groups)
      throws IOException {
    Integer port = Integer.getInteger(MetricsHttp.PORT_PROPERTY);
    if (port != null) {
      MetricsHttp http =
          add(new MetricsHttp(transport, new InetSocketAddress(port), metrics, groups));
      log.info("Metrics endpoint started address={} path=/metrics", http.address());
    }
  }

  /** Resolves the advertised host names in the background, because DNS lookups can be slow. */
  private static void watch(AdvertisedWatch watch, List<BrokerEndpoint> told, Lane lane) {
    for (BrokerEndpoint endpoint : told) {
      lane.execute(() -> watch.onAdvertised(endpoint.listener(), endpoint.host(), endpoint.port()));
    }
  }

  private Lane lane(String name) {
    Lane lane = new Lane(name, LANE_CAPACITY, clock, onFailure);
    lane.start();
    return add(lane);
  }

  private LaneGroup lanes(String name, int count) {
    LaneGroup lanes = new LaneGroup(name, count, LANE_CAPACITY, clock, onFailure);
    lanes.start();
    return add(lanes);
  }

  private LaneGroup shardLanes() {
    int cores = Runtime.getRuntime().availableProcessors();
    return lanes("shard", Math.max(1, Math.min(MAX_SHARD_LANES, cores / 4)));
  }

  /** Returns an executor for blocking disk I/O. Its lanes own no state. */
  private Executor waitingLanes(String name, int most) {
    int cores = Runtime.getRuntime().availableProcessors();
    return new SharedQueue(lanes(name, Math.max(2, Math.min(most, cores / 2))));
  }

  private ClusterMember connect(ZkServers servers, BrokerLinks links, LogDirectories directories) {
    Lane controllerLane = lane("controller");
    return add(
        ClusterMember.connect(
            MemberSettings.of(config),
            servers,
            links,
            controllerLane,
            directories.online().get(0).path().resolve(SESSION_FILE)));
  }

  /**
   * Loads the ACLs from the broker's ZooKeeper, or from the separate one named in the authorizer's
   * config.
   */
  private AclStore aclStore(ClusterMember member) throws Exception {
    ZooKeeperConnect own = AuthorizerZooKeeper.of(config.settings(), config.zooKeeper());
    if (own == null) {
      await(member.accessRules().follow());
      return member.accessRules();
    }
    ChannelSecurity security =
        own.tls() == null ? ChannelSecurity.NONE : Tls.open(own.tls()).ofClient();
    ZkServers servers =
        ZkServers.tcp(
            add(Transport.open("acl-zk-client", 1)).securedBy(security),
            own.servers().stream()
                .map(server -> InetSocketAddress.createUnresolved(server.host(), server.port()))
                .toList());
    return await(add(new AclSession(own, servers, lane("acl"))).open());
  }

  private Partitions openPartitions(
      int brokerId,
      LogDirectories directories,
      DynamicSettings settings,
      Lane upkeepLane,
      Replication replication) {
    int cores = Runtime.getRuntime().availableProcessors();
    LaneGroup lanes =
        new LaneGroup(
            "storage",
            Math.max(2, Math.min(MAX_STORAGE_LANES, cores / 2)),
            LANE_CAPACITY,
            clock,
            onFailure);
    LogConfigs logConfigs = new LogConfigs();
    Partitions partitions =
        new Partitions(
            new Partitions.Settings(
                brokerId,
                LogSettings.of(settings.effective()).recoveryThreadsPerDir(),
                LogConfig.of(config.topicDefaults()),
                (topic, stored) -> logConfigs.of(topic, stored, settings.effective())),
            directories,
            lanes,
            clock);
    partitions.diskWork(new PacedExecutor(upkeepLane, DISK_WORK_DELAY_MS));
    partitions.replicate(replication.terms());
    partitions.start();
    return add(partitions);
  }

  private @Nullable Cleaner startCleaner(
      Partitions partitions, Upkeep upkeep, DynamicSettings settings, Lane upkeepLane) {
    if (!config.cleaner().enabled() || config.cleaner().threads() == 0) {
      log.warn(
          "The log cleaner is disabled, so compacted topics will grow without limit. Check"
              + " log.cleaner.enable and log.cleaner.threads");
      return null;
    }
    Cleaner cleaner =
        add(
            new Cleaner(
                partitions,
                upkeepLane,
                threads -> new LaneGroup("log-cleaner", threads, LANE_CAPACITY, clock, onFailure),
                upkeep::onCleaned));
    settings.follow(now -> cleaner.update(cleanerSettings(CleanerSettings.of(now))));
    return cleaner;
  }

  private static Cleaner.Settings cleanerSettings(CleanerSettings settings) {
    int threads = Math.max(1, settings.threads());
    return new Cleaner.Settings(
        threads,
        settings.backoffMs(),
        new CleanerBench.Share(
            settings.dedupeBufferBytes() / threads,
            settings.loadFactor(),
            settings.ioBufferBytes() / threads / 2),
        settings.bytesPerSecond());
  }

  private Upkeep.Settings upkeepSettings() {
    return new Upkeep.Settings(
        config.logs().initialTaskDelayMs(),
        config.logs().retentionCheckMs(),
        config.logs().flushSchedulerIntervalMs(),
        config.logs().highWatermarkCheckpointMs(),
        Math.min(config.logs().recoveryPointCheckpointMs(), config.logs().logStartCheckpointMs()),
        config.producers().expirationCheckMs(),
        Math.max(1, config.replication().lagTimeMs() / 2));
  }

  /**
   * Registers the handlers for ApiVersions and for the APIs that operate on partition logs, except
   * Produce.
   */
  private void serve(
      ClusterMember member,
      MemberIdentity identity,
      Partitions partitions,
      LogMover mover,
      LogDirectories directories,
      Traffic traffic,
      Replication replication) {
    ClusterLookup cluster =
        new ImageLookup(
            member::image, config.identity().rack(), config.replication().readsNearby());
    table.serve(
        new ApiVersionsHandler(
            table, identity.brokerId(), identity.clusterId(), () -> member.image().features()));
    Executor reads = waitingLanes("reader", MAX_STORAGE_LANES);
    table.serve(
        new FetchHandler(
            partitions.table(),
            cluster,
            new FetchSessions(
                config.fetch().sessionSlots(), clock, config.replication().lagTimeMs()),
            reads,
            config.fetch(),
            traffic,
            replication.throttle("leader")));
    table.serve(new ListOffsetsHandler(partitions.table(), cluster, reads, clock));
    table.serve(new OffsetForLeaderEpochHandler(partitions.table(), cluster));
    table.serve(new DeleteRecordsHandler(partitions.table(), cluster));
    table.serve(new DescribeProducersHandler(partitions.table(), cluster));
    table.serve(new DescribeLogDirsHandler(partitions.table(), directories, mover, reads));
    table.serve(new AlterReplicaLogDirsHandler(mover, cluster));
  }

  private <T extends AutoCloseable> T add(T part) {
    parts.push(part);
    return part;
  }

  private void closeFirst(AutoCloseable part) {
    parts.remove(part);
    parts.push(part);
  }

  private static <T> T await(CompletableFuture<T> stage) throws Exception {
    try {
      return stage.get();
    } catch (ExecutionException | CompletionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  /** Returns the bound address of the listener at the given index in the config. */
  public InetSocketAddress address(int listener) {
    return Objects.requireNonNull(listeners, "The broker has not been started").address(listener);
  }

  /**
   * Stops serving requests, leaves the cluster and closes the logs. If one component fails to
   * close, the others are still closed.
   */
  @Override
  public void close() {
    // Clear the interrupt flag, so that an interrupted startup is cleaned up as completely as any
    // other failed one.
    boolean interrupted = Thread.interrupted();
    boolean writing = false;
    while (!parts.isEmpty()) {
      AutoCloseable part = parts.pop();
      if (writing && part instanceof LogDirectories) {
        // Keep the lock: no other process may open the logs while a storage lane is stuck in a
        // write to a failed disk.
        log.error(
            "A disk write is still blocked, so the log directories stay locked until the process"
                + " exits");
        continue;
      }
      try {
        part.close();
      } catch (Exception e) {
        log.error(
            "Failed to close a broker component component={}", part.getClass().getSimpleName(), e);
      }
      writing |= part instanceof Partitions partitions && !partitions.hasEnded();
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
