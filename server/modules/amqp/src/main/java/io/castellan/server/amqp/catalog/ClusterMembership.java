package io.castellan.server.amqp.catalog;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.catalog.core.ClusterPlanner;
import io.castellan.server.amqp.catalog.core.StreamBalance;
import io.castellan.server.amqp.catalog.core.TopicView;
import io.castellan.server.amqp.catalog.core.TopicView.Kind;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.LogCluster.Placement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part in its cluster: joining, coming back after the others gave it up, and the
 * operator's commands about other nodes. Thread-safe.
 */
public final class ClusterMembership {
  private static final Logger log = LoggerFactory.getLogger(ClusterMembership.class);
  private static final long POLL_MS = 50;
  private static final long FORGET_MS = 120_000;
  private static final long HANDOVER_MS = 120_000;
  private static final long REBALANCE_STEP_MS = 500;
  private static final long REBALANCE_MS = 30_000;
  private static final long FORCE_STEP_MS = 1000;
  private static final long FORCE_MS = 60_000;
  private static final long FORCE_PATIENCE_MS = 15_000;

  private final Member self;
  private final Catalog catalog;
  private final MemberTracker members;
  private final Lane lane;
  private final PlacedTopics topics;
  private final ReplicaPlacer placer;
  private final LeaderRecovery recovery;
  private volatile boolean joined;
  private boolean rejoining;

  public ClusterMembership(
      Member self,
      LogCluster cluster,
      PeerLinks peers,
      Catalog catalog,
      MemberTracker members,
      Lane lane) {
    this.self = self;
    this.catalog = catalog;
    this.members = members;
    this.lane = lane;
    topics = new PlacedTopics(cluster, catalog.definitions());
    placer = new ReplicaPlacer(topics, catalog, members, lane);
    recovery = new LeaderRecovery(topics, peers, lane);
    catalog.listen((old, now) -> {
      if (endsThisRun(old, now)) {
        log.warn(
            isForgotten()
                ? "This node has been removed from its cluster, and refuses clients. Restart it node={}"
                : "The cluster marked this node as down, and deleted its transient queues. Closing all connections, so that the clients declare them again node={}",
            self.name());
      }
    });
  }

  /** Records that this node has joined. */
  public void onJoined() {
    joined = true;
  }

  /** Returns whether a change of the definitions has cost this node its transient queues. */
  public boolean endsThisRun(@Nullable Definition old, @Nullable Definition now) {
    return isThisRun(old) && !isThisRun(now);
  }

  private boolean isThisRun(@Nullable Definition definition) {
    return definition instanceof Member member && member.incarnation() == self.incarnation();
  }

  /** Returns whether the definitions have this run of this node. */
  public boolean isMember() {
    return isThisRun(catalog.definitions().member(self.brokerId()));
  }

  /**
   * Beside Kafka, a node belongs to the cluster for as long as its broker does, and joins again.
   */
  public boolean isForgotten() {
    return joined
        && !topics.cluster().hasKafkaPort()
        && catalog.definitions().member(self.brokerId()) == null;
  }

  /** Returns whether this node is the one that decides on placement and membership. */
  public boolean decides() {
    return placer.decides();
  }

  public PlacedTopics topics() {
    return topics;
  }

  /** Runs on the lane when the cluster or a beat has changed. */
  public void refresh() {
    recovery.markIntact();
    placer.run();
  }

  /** Runs on the lane every second. */
  public void tick() {
    recovery.run();
    if (joined && !rejoining && !isMember() && !isForgotten()) {
      rejoining = true;
      catalog
          .submit(new Change.Join(self, List.of()))
          .whenCompleteAsync((changed, failure) -> rejoining = false, lane);
    }
  }

  /**
   * Completes when a transient queue's node is back, or the queue has been deleted with it. It
   * never fails.
   */
  public CompletableFuture<Void> awaitNodeOrDeletion(Queue queue) {
    return until(
            () ->
                members.isRunning(queue.shard().node())
                    || catalog.definitions().queue(queue.id()) == null,
            POLL_MS,
            2 * ClusterPlanner.END_RUN_MS)
        .exceptionally(timeout -> null);
  }

  /**
   * Removes a node that is not running, and completes once the others have its replicas.
   *
   * @param lost whether to leave behind the replicas that no leader can copy. Otherwise those make
   *     it fail
   */
  public CompletableFuture<Void> forget(String nodeName, boolean lost) {
    List<Member> named =
        members.all().stream().filter(member -> member.name().equals(nodeName)).toList();
    // A lost node stays registered until its session expires, and a restart renews that session.
    IntPredicate runs = lost ? members::isKnownToRun : members::isRunning;
    List<Member> stopped = named.stream().filter(member -> !runs.test(member.brokerId())).toList();
    if (stopped.isEmpty() && !named.isEmpty()) {
      return refuse("node " + nodeName + " is running");
    } else if (!lost
        && partitions()
            .anyMatch(now ->
                now.leader() < 0
                    && stopped.stream().map(Member::brokerId).anyMatch(now.replicas()::contains))) {
      return refuse(
          "node "
              + nodeName
              + " may have the only copy of some messages. Start it and the other nodes first, or see rabbitmqctl force_recovery");
    }
    // A repeated command finds no member, and must still wait for the copies.
    return CompletableFuture.allOf(
            stopped.stream()
                .map(member -> catalog.submit(new Change.Delete(member.key())))
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(deleted ->
            until(
                () -> (lost && !canCopy()) || topics.select(this::isLeaving).isEmpty(),
                POLL_MS,
                FORGET_MS));
  }

  /** Replicas move only once a majority runs, which may take forgetting further nodes. */
  private boolean canCopy() {
    return 2L * members.running().size() > members.electorate().size();
  }

  private boolean isLeaving(TopicView topic, int partition) {
    Placement now = topic.partitions().get(partition);
    return now.leader() >= 0
        && now.replicas().stream()
            .anyMatch(id ->
                catalog.definitions().member(id) == null
                    && (topic.kind() != Kind.STREAM
                        || !topics.cluster().liveBrokers().contains(id)));
  }

  /** Completes once this node, which is in maintenance, leads only what no other node can. */
  public CompletableFuture<Void> awaitHandover() {
    // A decider of release 0.3 does not know maintenance mode. The leaders then move at the stop.
    return until(
        () ->
            catalog.definitions().level() < FormatLevel.TAGGED
                || partitions().noneMatch(this::canHandOver),
        POLL_MS,
        HANDOVER_MS);
  }

  private boolean canHandOver(Placement now) {
    return now.leader() == self.brokerId()
        && now.isr().stream().anyMatch(id -> id != self.brokerId() && members.isInService(id));
  }

  /**
   * Completes once the planner has balanced the queues, and the chosen streams are balanced too. It
   * fails if replicas are still being copied after a while.
   *
   * @param streams selects by topic
   */
  public CompletableFuture<Void> rebalance(Predicate<String> streams) {
    return until(
        () -> placer.isSettled() && partitions().noneMatch(this::isCatchingUp) && balance(streams),
        REBALANCE_STEP_MS,
        REBALANCE_MS);
  }

  private boolean isCatchingUp(Placement now) {
    return now.leader() >= 0
        && now.replicas().stream().anyMatch(id -> members.isRunning(id) && !now.isr().contains(id));
  }

  /** Takes the next step, and returns true if there is none. A step that fails is due again. */
  private boolean balance(Predicate<String> chosen) {
    List<TopicView> streams =
        topics.all().stream()
            .filter(topic -> topic.kind() == Kind.STREAM && chosen.test(topic.name()))
            .toList();
    List<StreamBalance.Move> moves = StreamBalance.plan(streams, members::isInService);
    LogCluster cluster = topics.cluster();
    for (StreamBalance.Move move :
        moves.subList(0, Math.min(moves.size(), ReplicaPlacer.MAX_IN_FLIGHT))) {
      TopicView stream =
          streams.stream()
              .filter(topic -> topic.name().equals(move.topic()))
              .findAny()
              .orElseThrow();
      List<Integer> replicas =
          new ArrayList<>(stream.partitions().get(move.partition()).replicas());
      int rank = replicas.indexOf(move.leader());
      Collections.swap(replicas, 0, rank);
      var _ =
          rank == 0
              ? cluster.electPreferred(move.topic(), List.of(move.partition()))
              : cluster.reassign(move.topic(), Map.of(move.partition(), replicas));
    }
    return moves.isEmpty();
  }

  private Stream<Placement> partitions() {
    return topics.all().stream().flatMap(topic -> topic.partitions().stream());
  }

  private static CompletableFuture<Void> refuse(String reason) {
    return CompletableFuture.failedFuture(new AmqpException(ReplyCode.PRECONDITION_FAILED, reason));
  }

  /**
   * Names the queues and definitions that only {@link #forceRecovery} or their nodes bring back.
   */
  public List<String> unavailable() {
    return recovery.unavailable();
  }

  /** Continues with the most complete replicas that are running, and completes once all lead. */
  public CompletableFuture<Void> forceRecovery() {
    long patientUntilMs = lane.clock().monotonicMs() + FORCE_PATIENCE_MS;
    return until(
        () -> {
          // Streams are known only from the definitions.
          boolean knowsAll = joined;
          return recovery.force(lane.clock().monotonicMs() < patientUntilMs) && knowsAll;
        },
        FORCE_STEP_MS,
        FORCE_MS);
  }

  private CompletableFuture<Void> until(
      BooleanSupplier condition, long intervalMs, long timeoutMs) {
    CompletableFuture<Void> met =
        new CompletableFuture<Void>().orTimeout(timeoutMs, TimeUnit.MILLISECONDS);
    lane.execute(() -> poll(condition, intervalMs, met));
    return met;
  }

  private void poll(BooleanSupplier condition, long intervalMs, CompletableFuture<Void> met) {
    if (met.isDone() || condition.getAsBoolean()) {
      met.complete(null);
    } else {
      lane.schedule(intervalMs, () -> poll(condition, intervalMs, met));
    }
  }
}
