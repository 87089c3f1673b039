package io.castellan.server.amqp.catalog;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.catalog.core.ClusterPlanner;
import io.castellan.server.amqp.catalog.core.NodeView;
import io.castellan.server.amqp.catalog.core.NodeView.Contact;
import io.castellan.server.amqp.catalog.core.NodeView.KafkaUse;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.amqp.wire.Tagged;
import io.castellan.server.lane.Clock;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.LogCluster.Placement;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which members are running, as far as this node can tell from the beats that each sends to all
 * others. It guides calls and health checks; changes are the {@link ClusterPlanner}'s. Thread-safe.
 */
public final class MemberTracker {
  /**
   * A node's state.
   *
   * @param warm whether it has replayed its replicas, so that it can take over queues at once
   * @param hears the nodes whose beats it receives, with itself
   * @param epochs the sum of the internal topics' leader epochs, which dates its metadata
   * @param drained see {@link DrainWatcher#isDrained}
   * @param maintenance whether an operator is about to stop it, so that it should lead nothing
   * @param stalled whether a shard that it should lead is not served
   */
  public record Beat(
      int brokerId,
      boolean running,
      boolean warm,
      boolean memoryAlarm,
      boolean diskAlarm,
      @Tagged(1) long incarnation,
      @Tagged(2) List<Integer> hears,
      @Tagged(3) long epochs,
      @Tagged(4) boolean drained,
      @Tagged(5) boolean maintenance,
      @Tagged(6) boolean stalled) {}

  /**
   * A node's last beat.
   *
   * @param link null if it has not been heard yet
   * @param failures how many calls to it have failed since
   * @param closed whether the link closed before the next beat was overdue
   */
  private record Heard(Beat beat, @Nullable Link link, long atMs, int failures, boolean closed) {}

  private static final PeerService<Beat, Boolean> BEAT =
      PeerService.of("beat", Beat.class, Boolean.class);

  private static final Logger log = LoggerFactory.getLogger(MemberTracker.class);
  private static final long OVERDUE_MS = 3000;
  private static final long LONG_OUTAGE_MS = 60_000;
  private static final long TIMEOUT_MS = 10_000;
  private static final long SCAN_MS = 2000;

  /** How long this node's metadata may be behind another's before it counts as cut off. */
  private static final long MAX_BEHIND_MS = 30_000;

  /** One failure may be a broken link. The second is on a new one, so the process is gone. */
  private static final int MAX_FAILURES = 2;

  private final LogCluster cluster;
  private final PeerLinks peers;
  private final Definitions definitions;
  private final Clock clock;
  private final Map<Integer, Heard> heard = new ConcurrentHashMap<>();
  private final DrainWatcher drain;
  private volatile boolean maintenance;
  private long nextScanMs = Long.MIN_VALUE;
  private long awaitedEpochs;
  private long warnAtMs;
  private long behindSinceMs;

  /**
   * Creates the view of a node.
   *
   * @param onChange called on any thread when a member's beat differs from its last
   */
  public MemberTracker(
      LogCluster cluster,
      PeerLinks peers,
      Definitions definitions,
      Clock clock,
      Runnable onChange) {
    this.cluster = cluster;
    this.peers = peers;
    this.definitions = definitions;
    this.clock = clock;
    warnAtMs = clock.monotonicMs() + LONG_OUTAGE_MS;
    this.drain = new DrainWatcher(cluster, definitions);
    peers.receive(
        BEAT,
        (link, beat) -> {
          Heard before =
              heard.put(beat.brokerId(), new Heard(beat, link, clock.monotonicMs(), 0, false));
          if (before == null || !before.beat.equals(beat)) {
            onChange.run();
          }
        });
    peers.onClose(link ->
        heard.replaceAll((id, last) ->
            link.equals(last.link) && clock.monotonicMs() - last.atMs < OVERDUE_MS
                ? new Heard(last.beat, link, last.atMs, last.failures, true)
                : last));
  }

  /** Tells every member, and this node itself. Completes when all have it or cannot be reached. */
  public CompletableFuture<Void> announce(
      Member self,
      boolean running,
      boolean warm,
      boolean stalled,
      boolean memoryAlarm,
      boolean diskAlarm) {
    List<Integer> ids = ids();
    List<Integer> hears =
        ids.stream().filter(id -> id == self.brokerId() || contact(id) == Contact.HEARD).toList();
    Beat beat =
        new Beat(
            self.brokerId(),
            running,
            warm,
            memoryAlarm,
            diskAlarm,
            self.incarnation(),
            hears,
            epochs(),
            drain.isDrained(),
            maintenance,
            stalled);
    return CompletableFuture.allOf(
        ids.stream()
            .filter(id -> id == self.brokerId() || cluster.liveBrokers().contains(id))
            .map(id -> peers.link(id).call(BEAT, beat).exceptionally(failure -> onFailure(id)))
            .toArray(CompletableFuture<?>[]::new));
  }

  private boolean onFailure(int brokerId) {
    heard.computeIfPresent(
        brokerId,
        (id, last) -> new Heard(last.beat, last.link, last.atMs, last.failures + 1, last.closed));
    return false;
  }

  /**
   * Returns this node, the members, and the definitions' replicas, which are known before those.
   */
  private List<Integer> ids() {
    SortedSet<Integer> ids = new TreeSet<>(definitionsReplicas());
    ids.add(cluster.brokerId());
    all().forEach(member -> ids.add(member.brokerId()));
    return List.copyOf(ids);
  }

  private List<Integer> definitionsReplicas() {
    List<Placement> partitions = cluster.partitions(InternalTopic.DEFINITIONS.topic());
    return partitions.isEmpty() ? List.of() : partitions.get(0).replicas();
  }

  /** Returns the planner's input. Runs on the control lane. */
  List<NodeView> views() {
    List<Integer> ids = ids();
    if (cluster.hasKafkaPort() && ids.size() > 1 && clock.monotonicMs() >= nextScanMs) {
      nextScanMs = clock.monotonicMs() + SCAN_MS;
      drain.scan();
    }
    return ids.stream().map(this::view).toList();
  }

  private KafkaUse use(int id) {
    Heard last = heard.get(id);
    if (last != null && last.beat.drained) {
      return KafkaUse.DRAINED;
    }
    return drain.isUnused(id) ? KafkaUse.UNUSED : KafkaUse.USED;
  }

  private NodeView view(int id) {
    Contact contact = contact(id);
    Beat beat = contact == Contact.HEARD ? requireNonNull(heard.get(id)).beat : null;
    return new NodeView(
        id,
        definitions.member(id),
        cluster.registration(id),
        contact,
        beat == null ? Set.of() : Set.copyOf(beat.hears),
        beat != null && beat.warm,
        beat != null && beat.maintenance,
        use(id));
  }

  private Contact contact(int id) {
    Heard last = heard.get(id);
    if (last == null || last.link == null) {
      return Contact.SILENT;
    } else if (last.beat.running && !last.closed) {
      return id == cluster.brokerId() || isFresh(last) ? Contact.HEARD : Contact.SILENT;
    }
    // The end of an earlier run says nothing about one that has joined since.
    Member member = definitions.member(id);
    if (member == null || Math.abs(member.incarnation()) == last.beat.incarnation) {
      return last.beat.running ? Contact.CLOSED : Contact.STOPPED;
    }
    return last.beat.incarnation == 0 ? Contact.CLOSED : Contact.SILENT;
  }

  private boolean isFresh(Heard last) {
    return clock.monotonicMs() - last.atMs < TIMEOUT_MS && last.failures < MAX_FAILURES;
  }

  private long epochs() {
    return Stream.of(InternalTopic.values())
        .flatMap(topic -> cluster.partitions(topic.topic()).stream())
        .mapToLong(Placement::leaderEpoch)
        .sum();
  }

  private long latestEpochs() {
    return heard.values().stream()
        .filter(last -> !last.beat.hears.isEmpty() && isFresh(last))
        .mapToLong(last -> last.beat.epochs)
        .max()
        .orElse(Long.MIN_VALUE);
  }

  /** Returns whether another node knows of later leaders. */
  boolean isBehind() {
    return latestEpochs() > epochs();
  }

  /** Returns whether this node has stopped learning of new leaders. Call it about once a second. */
  public synchronized boolean hasLostController() {
    if (!isBehind() || epochs() >= awaitedEpochs) {
      awaitedEpochs = latestEpochs();
      behindSinceMs = clock.monotonicMs();
    }
    return clock.monotonicMs() - behindSinceMs > MAX_BEHIND_MS;
  }

  /** Returns the link on which a member's run calls this node, or null if it has not been heard. */
  @Nullable Link linkFrom(Member member) {
    Heard last = heard.get(member.brokerId());
    // The beats of release 0.3 do not name their run.
    return last != null
            && (member.level() == FormatLevel.BASE || last.beat.incarnation == member.incarnation())
        ? last.link
        : null;
  }

  /** Returns all members by broker id. */
  public List<Member> all() {
    return definitions.all(Member.class).sorted(Comparator.comparingInt(Member::brokerId)).toList();
  }

  public List<Member> running() {
    return all().stream().filter(member -> isRunning(member.brokerId())).toList();
  }

  /** A member that has not been heard yet gets one timeout, from the first time that this asks. */
  public boolean isRunning(int brokerId) {
    return beat(brokerId) != null;
  }

  /** Returns whether a member runs, its next beat is not overdue, and its link is open. */
  boolean isHeard(int brokerId) {
    Heard last = heard.get(brokerId);
    return brokerId == cluster.brokerId()
        || (last != null
            && last.beat.running
            && !last.closed
            && clock.monotonicMs() - last.atMs < OVERDUE_MS);
  }

  /** Like {@link #isRunning}, but false for another member that has not been heard yet. */
  boolean isKnownToRun(int brokerId) {
    return isRunning(brokerId)
        && (brokerId == cluster.brokerId() || contact(brokerId) != Contact.SILENT);
  }

  /** Puts this node into maintenance mode or takes it out, from its next beat on. */
  public void setMaintenance(boolean on) {
    maintenance = on;
  }

  public boolean isInMaintenance(int brokerId) {
    Beat last = beat(brokerId);
    return brokerId == cluster.brokerId() ? maintenance : last != null && last.maintenance;
  }

  /** Returns whether a member runs, and is not about to be stopped. */
  public boolean isInService(int brokerId) {
    return isRunning(brokerId) && !isInMaintenance(brokerId);
  }

  /** Returns a running member's last beat, or null. */
  public @Nullable Beat beat(int brokerId) {
    Heard last =
        heard.computeIfAbsent(
            brokerId,
            id ->
                new Heard(
                    new Beat(id, true, false, false, false, 0, List.of(), 0, false, false, false),
                    null,
                    clock.monotonicMs(),
                    0,
                    false));
    boolean alive =
        brokerId == cluster.brokerId()
            || (isFresh(last) && cluster.liveBrokers().contains(brokerId));
    return alive && last.beat.running() ? last.beat : null;
  }

  /**
   * Returns the members that count for a majority. One that was drained and then stopped does not.
   */
  public List<Integer> electorate() {
    List<Integer> replicas = definitionsReplicas();
    return all().stream()
        .map(Member::brokerId)
        .filter(id ->
            replicas.contains(id)
                || isRunning(id)
                || (use(id) == KafkaUse.USED && !cluster.registration(id).cordoned()))
        .toList();
  }

  /** Judges the shards, and warns once of a long outage. Runs on the control lane. */
  public ShardHealth checkShards() {
    List<Member> members = all();
    Stream<Integer> leaders =
        Stream.of(InternalTopic.CLASSIC, InternalTopic.QUORUM)
            .flatMap(topic -> cluster.partitions(topic.topic()).stream())
            .map(Placement::leader);
    // Every member has shards for transient queues, until its run has ended.
    List<Integer> failing =
        Stream.concat(
                leaders,
                members.stream().filter(member -> !member.hasEnded()).map(Member::brokerId))
            .distinct()
            .filter(id -> !serves(id))
            .toList();
    if (failing.isEmpty()) {
      warnAtMs = clock.monotonicMs() + LONG_OUTAGE_MS;
    } else if (clock.monotonicMs() >= warnAtMs) {
      warnAtMs = Long.MAX_VALUE;
      log.warn(
          "Some AMQP queues have been unavailable for a minute. Until they are back, no queue with a dead letter exchange expires leaders={}",
          failing.stream().map(id -> id < 0 ? "none" : id.toString()).toList());
    }
    return new ShardHealth(failing.isEmpty(), epochs(), members.size() > 1);
  }

  private boolean serves(int brokerId) {
    Heard last = heard.get(brokerId);
    return last != null
        && last.beat.running
        && !last.beat.stalled
        && clock.monotonicMs() - last.atMs < ShardHealth.SILENCE_MS;
  }

  /** Returns whether this node is cut off from more than half of the members. */
  public boolean isInMinority() {
    return running().size() * 2L < electorate().size();
  }
}
