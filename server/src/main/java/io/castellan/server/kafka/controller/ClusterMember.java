package io.castellan.server.kafka.controller;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.partition.PartitionHost;
import io.castellan.server.kafka.partition.ReplicationCounts;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.kafka.znodes.ZnodeFormat;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Timer;
import io.castellan.server.zkclient.ClientLogin;
import io.castellan.server.zkclient.SessionKey;
import io.castellan.server.zkclient.SessionListener;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkServers;
import io.castellan.server.zkclient.ZkSettings;
import io.castellan.zk.protocol.EventType;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's life cycle in its cluster. It opens the ZooKeeper session, determines the broker and
 * cluster ids, registers the broker (again after a session expires), takes part in controller
 * elections, and performs the controlled shutdown. Owned by the controller lane; public methods may
 * be called from any thread.
 *
 * <p>Call {@link #connect}, {@link #identify}, {@link #join} and {@link #close} in this order.
 * Request handlers do not use this class, but the {@link MetadataCache}, {@link ZkStores} and
 * {@link ControllerClient} that it creates.
 */
public final class ClusterMember implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ClusterMember.class);
  private static final int REGISTRATION_RETRY_MS = 1000;

  private final MemberSettings settings;
  private final BrokerLinks links;
  private final Lane lane;
  private final SessionFile sessionFile;
  private final ZkClient zk;
  private final Znodes znodes;
  private final MetadataCache metadataCache;
  private final ZkStores zkStores;
  private final ControllerClient controllerClient;
  private final ReplicationCounts counts = new ReplicationCounts();
  private final SessionCounts sessionCounts = new SessionCounts();
  private final CompletableFuture<MemberIdentity> identified = new CompletableFuture<>();
  private final CompletableFuture<Void> joined = new CompletableFuture<>();
  private @Nullable Membership membership;
  private long sessionId;
  private boolean closed;

  /** The components that exist once the broker has joined. */
  private record Membership(Registration registration, Election election, ConfigChanges configs) {}

  private ClusterMember(
      MemberSettings settings,
      ZkServers servers,
      BrokerLinks links,
      Lane lane,
      @Nullable Path sessionFile) {
    this.settings = settings;

    this.links = links;
    this.lane = lane;
    this.sessionFile = new SessionFile(sessionFile);
    this.metadataCache = new MetadataCache(lane, this::onImagePublished);
    ZooKeeperConnect connect = settings.config().zooKeeper();
    ZkSettings zkSettings =
        new ZkSettings(connect.chroot(), connect.sessionTimeoutMs())
            .withMaxInFlight(connect.maxInFlight())
            .withLogin(ClientLogin.find())
            .withAbandoned(this.sessionFile.read());
    this.zk = ZkClient.start(servers, zkSettings, lane, sessionCounts.of(new Listener()));
    this.znodes = new Znodes(zk, new ZnodeAccess(connect.setsAcls()));
    this.zkStores =
        new ZkStores(znodes, settings.format(), lane, metadataCache, this::activeController);
    this.controllerClient =
        new ControllerClient(
            settings, links, lane, metadataCache, zkStores, this::onControllerGone);
  }

  /**
   * Starts the ZooKeeper session.
   *
   * @param clientFactory creates clients for other brokers
   * @param lane the controller lane
   * @param sessionFile stores the session's key, so that after a kill the next process can close
   *     the session and register immediately; null to disable. The file is derived state: deleting
   *     it only costs time.
   */
  public static ClusterMember connect(
      MemberSettings settings,
      ZkServers servers,
      BrokerLinks links,
      Lane lane,
      @Nullable Path sessionFile) {
    ClusterMember member = new ClusterMember(settings, servers, links, lane, sessionFile);
    lane.execute(member::begin);
    return member;
  }

  /**
   * Creates missing top-level znodes and resolves the cluster ID and broker ID.
   *
   * @param storedBrokerId the broker ID in meta.properties
   * @return a future that fails with {@link MembershipException} if there is no session within
   *     {@code zookeeper.connection.timeout.ms} or ZooKeeper rejects an operation
   */
  public CompletableFuture<MemberIdentity> identify(OptionalInt storedBrokerId) {
    lane.execute(
        () ->
            new StartSequence(znodes, Uuids::next, settings.config().identity(), this::failStart)
                .run(
                    storedBrokerId,
                    (clusterId, id) -> {
                      metadataCache.onIdentified(clusterId, id);
                      ClusterFormat.find(
                          znodes,
                          settings,
                          found -> {
                            zkStores.onFormat(found);
                            identified.complete(new MemberIdentity(clusterId, id));
                          });
                    }));
    return identified;
  }

  /**
   * Registers the broker, runs for controller, and stays in the cluster until {@link #close}.
   *
   * @param host this broker's replicas
   * @param endpoints supplies the advertised endpoints on the controller lane, at each registration
   *     and after {@link #reviseRegistration}
   * @param possibleDataLoss whether the logs may have lost records since the last run; called at
   *     the same times
   * @return a future that completes when a controller is known and, if it is this broker, the local
   *     replicas have applied their states; it fails with {@link MembershipException} if the broker
   *     ID is in use
   */
  public CompletableFuture<Void> join(
      PartitionHost host, Supplier<List<BrokerEndpoint>> places, BooleanSupplier mayLackRecords) {
    lane.execute(() -> joinOnLane(host, places, mayLackRecords));
    return joined;
  }

  /** Rewrites the broker's registration after its content has changed. */
  public void reviseRegistration() {
    lane.execute(
        () -> {
          if (membership != null && !closed) {
            membership.registration.revise();
          }
        });
  }

  public MetadataCache metadataCache() {
    return metadataCache;
  }

  public ZkStores zkStores() {
    return zkStores;
  }

  public ControllerClient controllerClient() {
    return controllerClient;
  }

  /** Returns the replication counters, to which the controller contributes. */
  public ReplicationCounts counts() {
    return counts;
  }

  /** Returns the ZooKeeper session counters. */
  public SessionCounts sessionCounts() {
    return sessionCounts;
  }

  /**
   * Moves partition leadership and the controller role to other brokers before shutdown.
   *
   * @return a future that completes on success or after {@code controlled.shutdown.max.retries}
   *     attempts
   */
  public CompletableFuture<Void> relinquish() {
    return joined.isDone() && !joined.isCompletedExceptionally()
        ? Farewell.say(settings, metadataCache, controllerClient, lane)
            .thenRun(() -> lane.execute(this::retire))
        : CompletableFuture.completedFuture(null);
  }

  private void retire() {
    Membership member = membership;
    if (member != null && metadataCache.current().brokers().size() > 1) {
      member.election.retire();
    }
  }

  /** Closes the ZooKeeper session, which removes the registration. Waits at most one second. */
  @Override
  public void close() {
    lane.execute(
        () -> {
          closed = true;
          znodes.close();
          controllerClient.close();
        });
    if (zk.end()) {
      // Otherwise the next process closes the session, as after a kill.
      sessionFile.clear();
    }
  }

  private void begin() {
    lane.onDrained(metadataCache::publishPending);
    int timeoutMs = settings.config().zooKeeper().connectionTimeoutMs();
    Timer unused =
        lane.schedule(
            timeoutMs,
            () -> {
              if (sessionId == 0) {
                failStart(
                    "Cannot connect to ZooKeeper at "
                        + settings.config().zooKeeper().servers()
                        + ". Check zookeeper.connect and that ZooKeeper is running (no session"
                        + " within zookeeper.connection.timeout.ms="
                        + timeoutMs
                        + ")");
              }
            });
  }

  private void joinOnLane(
      PartitionHost host, Supplier<List<BrokerEndpoint>> places, BooleanSupplier mayLackRecords) {
    int brokerId = metadataCache.brokerId();
    ZnodeFormat format = zkStores.format();
    Registration registration =
        new Registration(
            znodes,
            brokerId,
            () ->
                settings
                    .registration(
                        places.get(), lane.clock().wallClockMs(), mayLackRecords.getAsBoolean())
                    .write(format),
            lane,
            settings.config().zooKeeper().sessionTimeoutMs());
    ControllerTerms term =
        new ControllerTerms(
            brokerId,
            settings,
            format,
            znodes,
            new Announcements(host, metadataCache::current, metadataCache::publish, lane),
            host,
            counts,
            links,
            lane,
            metadataCache::current,
            metadataCache::publish,
            () -> requireNonNull(membership).election.onFenced());
    controllerClient.onJoined(term);
    membership =
        new Membership(
            registration,
            new Election(
                znodes,
                brokerId,
                lane.clock()::wallClockMs,
                () -> controllerClient.onControllerEpoch(0),
                term),
            new ConfigChanges(
                znodes,
                lane.clock()::wallClockMs,
                metadataCache::publish,
                (topic, config) -> onTopicConfig(host, topic, config),
                term::onClusterConfig,
                this::onUnknownFeature));
    enter(membership);
    metadataCache.awaitOnLane(
        shown -> shown.controllerId() >= 0,
        Long.MAX_VALUE >> 24,
        matched -> joined.complete(null),
        () -> {});
  }

  private void onTopicConfig(PartitionHost host, String topic, Map<String, String> config) {
    host.updateTopicConfig(topic, config);
    ControllerDriver elected = activeController();
    if (elected != null) {
      elected.onTopicConfig(topic);
    }
  }

  /** Starts a session's work: watches configs, registers the broker and checks for a controller. */
  private void enter(Membership member) {
    member.configs.start(() -> register(member));
  }

  private void register(Membership member) {
    member.registration.register(
        epoch -> {
          controllerClient.onRegistered(epoch);
          member.election.look();
        },
        why -> onRegistrationFailed(member, why));
  }

  private void onRegistrationFailed(Membership member, String why) {
    if (!joined.isDone()) {
      failStart(why);
    } else if (!closed) {
      log.error("Broker registration failed, retrying: {}", why);
      Timer unused = lane.schedule(REGISTRATION_RETRY_MS, () -> register(member));
    }
  }

  /**
   * Stops the broker because the cluster has finalized a feature level that this release does not
   * support.
   */
  private void onUnknownFeature(String why) {
    if (joined.isDone()) {
      throw new IllegalStateException(why); // This stops the lane and with it the process.
    }
    failStart(why);
  }

  private void failStart(String why) {
    MembershipException failure = new MembershipException(why);
    identified.completeExceptionally(failure);
    joined.completeExceptionally(failure);
  }

  private void onImagePublished(ClusterImage image) {
    if (membership != null && !closed) {
      controllerClient.link().onImage(image.controllerId() != metadataCache.brokerId());
    }
  }

  private @Nullable ControllerDriver activeController() {
    return controllerClient.driver();
  }

  private void onControllerGone(int controllerId) {
    if (membership != null && !closed) {
      membership.election.depose(controllerId);
    }
  }

  /** Handles ZooKeeper session and watch events on the lane. */
  private final class Listener implements SessionListener {
    @Override
    public void onConnected(SessionKey session) {
      if (session.sessionId() != sessionId) {
        sessionFile.write(session);
      }
      sessionId = session.sessionId();
    }

    @Override
    public void onDisconnected() {
      log.debug("Disconnected from ZooKeeper session=0x{}", Long.toHexString(sessionId));
    }

    @Override
    public void onExpired() {
      if (closed) {
        return;
      }
      zkStores.onExpired();
      if (membership != null) {
        membership.registration.onExpired(sessionId);
        membership.election.onExpired();
        enter(membership);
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
      // ACLs and tokens are watched before the broker joins, and a skipped event would not re-arm
      // its watch.
      if (closed || zkStores.onEvent(path) || membership == null) {
        return;
      }
      if (Election.isConcernedBy(path)) {
        membership.election.look();
      } else if (!membership.configs.onEvent(path)) {
        ControllerDriver elected = activeController();
        if (elected != null) {
          elected.onEvent(type, path);
        }
      }
    }
  }
}
