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
 * This broker as a member of its cluster: connects, learns who it is, joins, and from then on stays
 * registered, stands for election, and keeps the published image up to date. Owned by the
 * controller lane; the public methods may be called from any thread.
 *
 * <p>Used in this order: {@link #connect}, {@link #identify}, {@link #join}, {@link #close}.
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

  /** What exists once the broker has joined. */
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
   * Start the session in ZooKeeper.
   *
   * @param servers where ZooKeeper is
   * @param links the way to other brokers
   * @param lane the controller lane
   * @param sessionFile where to keep the session's key, so that after a kill the next process can
   *     end the session and register at once; null to keep it nowhere. Derived: deleting it costs
   *     time only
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
   * Make the tree where it is missing, and learn the cluster's id and the broker's.
   *
   * @param storedBrokerId what meta.properties says
   * @return fails with {@link MembershipException} when there is no session within {@code
   *     zookeeper.connection.timeout.ms}, or ZooKeeper refuses something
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
   * Register, stand for election, and take part until {@link #close}.
   *
   * @param host this broker's replicas
   * @param places what the broker advertises; asked likewise
   * @param mayLackRecords whether its logs may lack what they had when it last ran; asked at each
   *     registration, on the controller lane, and when {@link #reviseRegistration} says so
   * @return completes when a controller is known and, if it is this broker, its replicas have taken
   *     up their roles; fails with {@link MembershipException} when the id is taken
   */
  public CompletableFuture<Void> join(
      PartitionHost host, Supplier<List<BrokerEndpoint>> places, BooleanSupplier mayLackRecords) {
    lane.execute(() -> joinOnLane(host, places, mayLackRecords));
    return joined;
  }

  /** What this broker says of itself has changed. */
  public void reviseRegistration() {
    lane.execute(
        () -> {
          if (membership != null && !closed) {
            membership.registration.revise();
          }
        });
  }

  /** What is known of the cluster now. */
  public ClusterImage image() {
    return image;
  }

  /** This broker's id; -1 before {@link #identify} is done. */
  public int brokerId() {
    return brokerId;
  }

  /** This broker's epoch: the czxid of its registration; -1 before it is registered. */
  public long brokerEpoch() {
    return brokerEpoch;
  }

  /**
   * A controller speaks.
   *
   * @return the newest epoch of a controller that this broker has heard of, or has been itself
   */
  public int onControllerEpoch(int epoch) {
    ControllerTerms own = this.terms;
    int elected = own == null ? 0 : own.lastEpoch();
    return newestEpoch.accumulateAndGet(Math.max(epoch, elected), Math::max);
  }

  /**
   * Take up what another broker's controller tells.
   *
   * @param news makes of the image what changes
   * @param whenShown runs on the controller lane once the image shows it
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
   * Read the settings of users into the image: clients may have to prove who they are before this
   * broker has joined, and one that is told that it does not exist never asks again. Once the
   * broker has joined, they are followed.
   */
  public CompletableFuture<Void> readUsers() {
    CompletableFuture<Void> known = new CompletableFuture<>();
    lane.execute(
        () -> new ClusterReader(znodes).users(users -> show(users, () -> known.complete(null))));
    return known;
  }

  /** Whether this broker is the controller, as the image has it. */
  public boolean isController() {
    return brokerId >= 0 && image.controllerId() == brokerId;
  }

  /**
   * Ask the controller for something, if this broker is it.
   *
   * @param asker runs on the controller lane; takes null when another broker is the controller, or
   *     this one has not read the cluster yet
   */
  public void askController(Consumer<@Nullable ControllerDesk> asker) {
    lane.execute(
        () -> {
          ControllerDriver elected = driver();
          asker.accept(elected != null && elected.isActive() ? new ControllerDesk(elected) : null);
        });
  }

  /** Whether the cluster's topics have ids; known once {@link #identify} is done. */
  public boolean givesTopicIds() {
    return format.topicIds();
  }

  /** How replication fares, of which the controller counts its part. */
  public ReplicationCounts counts() {
    return counts;
  }

  /** How its session in ZooKeeper fares. */
  public SessionCounts sessionCounts() {
    return sessionCounts;
  }

  /** What this member was configured with. */
  public MemberSettings settings() {
    return settings;
  }

  /** Writes topics, partitions and settings. */
  public TopicAdmin topicAdmin() {
    return new TopicAdmin(this, znodes, lane, format);
  }

  /** Writes the settings of all others than topics and brokers. */
  public EntityAdmin entityAdmin() {
    return new EntityAdmin(znodes, lane);
  }

  /** Says which features the cluster uses. */
  public FeatureAdmin featureAdmin() {
    return new FeatureAdmin(znodes, lane, format, this::publish, this::publishPending);
  }

  /** The cluster's access rules, which are followed once somebody has asked for that. */
  public AclStore accessRules() {
    return accessRules;
  }

  /** The cluster's delegation tokens, which are read once somebody wants to follow them. */
  public TokenStore tokens() {
    return tokens;
  }

  /** Hands out blocks of producer ids. */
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

  /** Has the changes of ISRs written that leaders here ask for. */
  public IsrRequests isrRequests() {
    return settings.protocol().isAtLeast(ControllerIsrRequests.SINCE)
        ? new ControllerIsrRequests(this, controllerLink, lane)
        : new ZnodeIsrRequests(znodes, format, lane);
  }

  /** Hands out blocks of producer ids to another broker. */
  public ProducerIdBlocks producerIdBlocks(int otherBrokerId) {
    return new ZnodeProducerIds(znodes, lane, () -> otherBrokerId);
  }

  /** Keeps the offsets of consumers of 0.8. */
  public ZooKeeperOffsets offsets() {
    return new ZnodeOffsets(znodes, lane);
  }

  /**
   * Wait until the image shows something.
   *
   * @param timeoutMs how long at most
   * @param shown runs on the controller lane with the first image that shows what is wanted
   * @param timedOut runs there instead when that takes too long
   */
  public void await(
      Predicate<ClusterImage> wanted,
      long timeoutMs,
      Consumer<ClusterImage> shown,
      Runnable timedOut) {
    lane.execute(() -> waiters.await(current(), wanted, timeoutMs, shown, timedOut));
  }

  /**
   * Follow the image.
   *
   * @param listener told, on the controller lane, every image with the one before it; one for all
   */
  public void onImage(BiConsumer<ClusterImage, ClusterImage> listener) {
    lane.execute(() -> imageListener = listener);
  }

  /**
   * Tell the controller that one of this broker's log directories has failed (KIP-112), or has logs
   * again that had failed: it asks for each replica. Any thread.
   */
  public void reportLogDirectory() {
    lane.execute(() -> Registration.reportDirectory(znodes, brokerId));
  }

  /**
   * Have others lead what this broker leads, and be the controller, before it stops.
   *
   * @return completes when that is done or {@code controlled.shutdown.max.retries} have been made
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

  /** Leave: the registration goes with the session. Waits for it, at most a second. */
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
      sessionFile.clear(); // else the next process ends the session, as after a kill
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
                    "zookeeper: "
                        + settings.config().zooKeeper().servers()
                        + ": no session (expected: one within zookeeper.connection.timeout.ms, "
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
        shown -> shown.controllerId() >= 0,
        Long.MAX_VALUE >> 24,
        shown -> joined.complete(null),
        () -> {});
  }

  private void onTopicConfig(PartitionHost host, String topic, Map<String, String> config) {
    host.updateTopicConfig(topic, config);
    ControllerDriver elected = driver();
    if (elected != null) {
      elected.onTopicConfig(topic);
    }
  }

  /** In a session: follow the settings, register, look for a controller. */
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
      log.error("{}; trying again", why);
      Timer unused = lane.schedule(REGISTRATION_RETRY_MS, () -> register(member));
    }
  }

  /** All have agreed on something that this release does not know: it must not take part. */
  private void onUnknownFeature(String why) {
    if (joined.isDone()) {
      throw new IllegalStateException(why); // which ends the lane, and with it the process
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

  /** The image with what was published in this drain; on the lane. */
  private ClusterImage current() {
    publishPending();
    return image;
  }

  /** This broker's term as the controller; null when it is not. On the lane. */
  @Nullable ControllerDriver driver() {
    lane.assertOwner();
    return terms == null ? null : terms.driver();
  }

  /** Follows the session, on the lane. */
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
      log.debug("zookeeper disconnected session=0x{}", Long.toHexString(sessionId));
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
      failStart("zookeeper: refused our identity (expected: credentials that it knows)");
    }

    @Override
    public void onEvent(EventType type, String path) {
      // These are followed before the broker joins, and a watch that is passed over is the last.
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
