package io.castellan.server.kafka.controller;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.ZooKeeperOffsets;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.partition.IsrRequests;
import io.castellan.server.kafka.partition.PartitionHost;
import io.castellan.server.kafka.partition.ReplicationCounts;
import io.castellan.server.kafka.txn.ProducerIdBlocks;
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
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This broker's membership in its cluster. It connects to ZooKeeper, resolves the cluster and
 * broker IDs, keeps the broker registered, runs for controller, and keeps the published cluster
 * image current. Owned by the controller lane; the public methods are thread-safe.
 *
 * <p>Call {@link #connect}, {@link #identify}, {@link #join} and {@link #close} in this order.
 */
public final class ClusterMember implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ClusterMember.class);
  private static final int REGISTRATION_RETRY_MS = 1000;

  private final MemberSettings settings;
  private final BrokerLinks links;
  private final ControllerLink controllerLink;
  private final Lane lane;
  private final SessionFile sessionFile;
  private final ZkClient zk;
  private final Znodes znodes;
  private final ImageWaiters waiters;
  private final AclStore accessRules;
  private final TokenStore tokens;
  private final ReplicationCounts counts = new ReplicationCounts();
  private final SessionCounts sessionCounts = new SessionCounts();
  private final CompletableFuture<MemberIdentity> identified = new CompletableFuture<>();
  private final CompletableFuture<Void> joined = new CompletableFuture<>();
  private final AtomicInteger newestEpoch = new AtomicInteger();
  private volatile ClusterImage image = ClusterImage.empty("");
  private volatile int brokerId = -1;
  private volatile ZnodeFormat format;
  private volatile long brokerEpoch = -1;
  private ClusterDelta pending = new ClusterDelta();
  private BiConsumer<ClusterImage, ClusterImage> imageListener = (before, after) -> {};
  private @Nullable Membership membership;
  private volatile @Nullable ControllerTerms terms;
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
    this.format = settings.format();
    this.links = links;
    this.lane = lane;
    this.sessionFile = new SessionFile(sessionFile);
    this.waiters = new ImageWaiters(lane);
    ZooKeeperConnect connect = settings.config().zooKeeper();
    ZkSettings zkSettings =
        new ZkSettings(connect.chroot(), connect.sessionTimeoutMs())
            .withMaxInFlight(connect.maxInFlight())
            .withLogin(ClientLogin.find())
            .withAbandoned(this.sessionFile.read());
    this.zk = ZkClient.start(servers, zkSettings, lane, sessionCounts.of(new Listener()));
    this.znodes = new Znodes(zk, new ZnodeAccess(connect.setsAcls()));
    this.accessRules = new AclStore(znodes, lane, lane.clock()::wallClockMs);
    this.tokens = new TokenStore(znodes, lane, lane.clock()::wallClockMs);
    this.controllerLink =
        new ControllerLink(
            this::current,
            links,
            () -> settings.link(brokerId),
            settings.config().listeners(),
            lane,
            this::onControllerGone);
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
                      brokerId = id;
                      image = ClusterImage.empty(clusterId);
                      ClusterFormat.find(
                          znodes,
                          settings,
                          found -> {
                            format = found;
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

  /** Returns the latest published cluster image. */
  public ClusterImage image() {
    return image;
  }

  /** Returns this broker's ID, or -1 before {@link #identify} completes. */
  public int brokerId() {
    return brokerId;
  }

  /**
   * Returns this broker's epoch, which is the czxid of its registration, or -1 before it is
   * registered.
   */
  public long brokerEpoch() {
    return brokerEpoch;
  }

  /**
   * Records the epoch of a controller request.
   *
   * @return the highest controller epoch that this broker has seen or held
   */
  public int onControllerEpoch(int epoch) {
    ControllerTerms own = this.terms;
    int elected = own == null ? 0 : own.lastEpoch();
    return newestEpoch.accumulateAndGet(Math.max(epoch, elected), Math::max);
  }

  /**
   * Applies an UpdateMetadata request from the controller on another broker.
   *
   * @param update computes the delta from the current image
   * @param onPublished runs on the controller lane once the image contains the change
   */
  public void onNews(Function<ClusterImage, ClusterDelta> news, Runnable whenShown) {
    lane.execute(() -> show(news.apply(current()), whenShown));
  }

  private void show(ClusterDelta news, Runnable whenShown) {
    publish(news);
    publishPending();
    whenShown.run();
  }

  /**
   * Loads the user configs into the image. Clients may authenticate before the broker has joined,
   * and they do not retry if their user is unknown. After joining, these configs are kept current.
   */
  public CompletableFuture<Void> readUsers() {
    CompletableFuture<Void> known = new CompletableFuture<>();
    lane.execute(
        () -> new ClusterReader(znodes).users(users -> show(users, () -> known.complete(null))));
    return known;
  }

  /** Returns whether the image names this broker as the controller. */
  public boolean isController() {
    return brokerId >= 0 && image.controllerId() == brokerId;
  }

  /**
   * Runs an action against the local controller.
   *
   * @param action runs on the controller lane; receives null if another broker is the controller or
   *     this one has not loaded the cluster state yet
   */
  public void askController(Consumer<@Nullable ControllerDesk> asker) {
    lane.execute(
        () -> {
          ControllerDriver elected = driver();
          asker.accept(elected != null && elected.isActive() ? new ControllerDesk(elected) : null);
        });
  }

  /** Returns whether the cluster's topics have IDs. Valid once {@link #identify} completes. */
  public boolean givesTopicIds() {
    return format.topicIds();
  }

  /** Returns the replication counters, to which the controller contributes. */
  public ReplicationCounts counts() {
    return counts;
  }

  /** Returns the ZooKeeper session counters. */
  public SessionCounts sessionCounts() {
    return sessionCounts;
  }

  public MemberSettings settings() {
    return settings;
  }

  /** Returns a writer for topics, partitions and their configs. */
  public TopicAdmin topicAdmin() {
    return new TopicAdmin(this, znodes, lane, format);
  }

  /** Returns a writer for entity configs. */
  public EntityAdmin entityAdmin() {
    return new EntityAdmin(znodes, lane);
  }

  /** Returns a writer for the finalized features. */
  public FeatureAdmin featureAdmin() {
    return new FeatureAdmin(znodes, lane, format, this::publish, this::publishPending);
  }

  /** Returns the ACL store, which loads and tracks ACLs only on request. */
  public AclStore accessRules() {
    return accessRules;
  }

  /** Returns the delegation token store, which loads and tracks tokens only on request. */
  public TokenStore tokens() {
    return tokens;
  }

  /** Returns the source of producer ID blocks for this broker. */
  public ProducerIdBlocks producerIdBlocks() {
    ProducerIdBlocks znode = new ZnodeProducerIds(znodes, lane, this::brokerId);
    return settings.protocol().isAtLeast(ControllerProducerIds.SINCE)
        ? new ControllerProducerIds(
            () -> new AllocateProducerIds.Request(brokerId, brokerEpoch),
            () -> isController() ? null : controllerLink.link(),
            znode,
            lane)
        : znode;
  }

  /** Returns the channel through which local leaders submit ISR changes. */
  public IsrRequests isrRequests() {
    return settings.protocol().isAtLeast(ControllerIsrRequests.SINCE)
        ? new ControllerIsrRequests(this, controllerLink, lane)
        : new ZnodeIsrRequests(znodes, format, lane);
  }

  /** Returns a source of producer ID blocks on behalf of another broker. */
  public ProducerIdBlocks producerIdBlocks(int otherBrokerId) {
    return new ZnodeProducerIds(znodes, lane, () -> otherBrokerId);
  }

  /** Returns the store for ZooKeeper-based offsets of Kafka 0.8 consumers. */
  public ZooKeeperOffsets offsets() {
    return new ZnodeOffsets(znodes, lane);
  }

  /**
   * Waits until the cluster image satisfies a condition.
   *
   * @param onSatisfied runs on the controller lane with the first image that satisfies it
   * @param onTimeout runs on the controller lane instead if the timeout expires
   */
  public void await(
      Predicate<ClusterImage> wanted,
      long timeoutMs,
      Consumer<ClusterImage> shown,
      Runnable timedOut) {
    lane.execute(() -> waiters.await(current(), wanted, timeoutMs, shown, timedOut));
  }

  /**
   * Sets the single image listener.
   *
   * @param listener called on the controller lane with the previous and the new image
   */
  public void onImage(BiConsumer<ClusterImage, ClusterImage> listener) {
    lane.execute(() -> imageListener = listener);
  }

  /**
   * Notifies the controller that a log directory has failed (KIP-112) or that failed logs have
   * recovered. The controller then checks each replica.
   */
  public void reportLogDirectory() {
    lane.execute(() -> Registration.reportDirectory(znodes, brokerId));
  }

  /**
   * Moves partition leadership and the controller role to other brokers before shutdown.
   *
   * @return a future that completes on success or after {@code controlled.shutdown.max.retries}
   *     attempts
   */
  public CompletableFuture<Void> relinquish() {
    return joined.isDone() && !joined.isCompletedExceptionally()
        ? Farewell.say(this, controllerLink, lane).thenRun(() -> lane.execute(this::retire))
        : CompletableFuture.completedFuture(null);
  }

  private void retire() {
    Membership member = membership;
    if (member != null && current().brokers().size() > 1) {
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
          if (terms != null) {
            terms.close();
          }
          controllerLink.close();
        });
    if (zk.end()) {
      // Otherwise the next process closes the session, as after a kill.
      sessionFile.clear();
    }
  }

  private void begin() {
    lane.onDrained(this::publishPending);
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
            new Announcements(host, this::current, this::publish, lane),
            host,
            counts,
            links,
            lane,
            this::current,
            this::publish,
            () -> requireNonNull(membership).election.onFenced());
    terms = term;
    membership =
        new Membership(
            registration,
            new Election(
                znodes, brokerId, lane.clock()::wallClockMs, () -> onControllerEpoch(0), term),
            new ConfigChanges(
                znodes,
                lane.clock()::wallClockMs,
                this::publish,
                (topic, config) -> onTopicConfig(host, topic, config),
                term::onClusterConfig,
                this::onUnknownFeature));
    enter(membership);
    waiters.await(
        current(),
        candidate -> candidate.controllerId() >= 0,
        Long.MAX_VALUE >> 24,
        matched -> joined.complete(null),
        () -> {});
  }

  private void onTopicConfig(PartitionHost host, String topic, Map<String, String> config) {
    host.updateTopicConfig(topic, config);
    ControllerDriver elected = driver();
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
          brokerEpoch = epoch;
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

  private void onControllerGone(int controllerId) {
    if (membership != null && !closed) {
      membership.election.depose(controllerId);
    }
  }

  private void publish(ClusterDelta delta) {
    pending.add(delta);
  }

  private void publishPending() {
    if (!pending.isEmpty()) {
      ClusterDelta delta = pending;
      pending = new ClusterDelta();
      ClusterImage before = image;
      image = before.apply(delta);
      if (membership != null && !closed) {
        controllerLink.onImage(image.controllerId() != brokerId);
      }
      imageListener.accept(before, image);
      waiters.onImage(image);
    }
  }

  /** Publishes pending changes and returns the image. Must be called on the lane. */
  private ClusterImage current() {
    publishPending();
    return image;
  }

  /**
   * Returns the active controller's driver, or null if this broker is not the controller. Must be
   * called on the lane.
   */
  @Nullable ControllerDriver driver() {
    lane.assertOwner();
    return terms == null ? null : terms.driver();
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
      accessRules.onExpired();
      tokens.onExpired();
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
      if (closed || accessRules.onEvent(path) || tokens.onEvent(path) || membership == null) {
        return;
      }
      if (Election.isConcernedBy(path)) {
        membership.election.look();
      } else if (!membership.configs.onEvent(path)) {
        ControllerDriver elected = driver();
        if (elected != null) {
          elected.onEvent(type, path);
        }
      }
    }
  }
}
