package io.castellan.server.amqp.catalog;

import io.castellan.server.amqp.catalog.core.ClusterPlanner;
import io.castellan.server.amqp.catalog.core.PlannedChange;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.LogCluster.Placement;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the internal topics, shows the cluster to the {@link ClusterPlanner}, and carries out its
 * changes.
 */
public final class ReplicaPlacer {
  private static final Logger log = LoggerFactory.getLogger(ReplicaPlacer.class);
  static final int MAX_IN_FLIGHT = 64;

  /** How long a request gets to take effect before the same one is sent again. */
  private static final long REPEAT_MS = 3000;

  private final LogCluster cluster;
  private final Catalog catalog;
  private final MemberTracker members;
  private final PlacedTopics topics;
  private final Lane lane;
  private final ClusterPlanner planner;
  private final Map<String, Long> sentMs = new HashMap<>();
  private final Set<String> inFlight = new HashSet<>();

  private volatile boolean decides;

  public ReplicaPlacer(PlacedTopics topics, Catalog catalog, MemberTracker members, Lane lane) {
    this.cluster = topics.cluster();
    this.topics = topics;
    this.catalog = catalog;
    this.members = members;
    this.lane = lane;
    this.planner = new ClusterPlanner(cluster.brokerId(), lane.clock().monotonicMs());
  }

  /** Runs on the lane, every second and when the cluster changes. */
  public void run() {
    long nowMs = lane.clock().monotonicMs();
    sentMs.values().removeIf(atMs -> nowMs - atMs > REPEAT_MS);
    for (InternalTopic topic : InternalTopic.values()) {
      if (cluster.partitions(topic.topic()).isEmpty()) {
        List<List<Integer>> here =
            Collections.nCopies(topic.partitions(), List.of(cluster.brokerId()));
        request(
            "create " + topic.topic(),
            () -> cluster.createTopic(topic.topic(), here, topic.config()));
      }
    }
    List<Placement> definitions = cluster.partitions(InternalTopic.DEFINITIONS.topic());
    decides =
        !definitions.isEmpty()
            && planner.observe(members.views(), definitions.get(0), members.isBehind(), nowMs);
    if (decides) {
      planner.plan(topics.all(), cluster::registration).forEach(this::carryOut);
    }
  }

  /** Returns whether this node is the cluster's decider. Thread-safe. */
  public boolean decides() {
    return decides;
  }

  /**
   * Returns whether replicas and leaders are where they belong. Runs on the lane, after the join.
   */
  boolean isSettled() {
    return planner.isSettled(topics.all(), cluster::registration);
  }

  private void carryOut(PlannedChange change) {
    if (change instanceof PlannedChange.Reassign move) {
      request(
          "reassign " + move.topic() + " to " + move.replicas(),
          () -> cluster.reassign(move.topic(), move.replicas()));
    } else if (change instanceof PlannedChange.ElectPreferred election) {
      request(
          "elect leaders of " + election.topic() + " " + election.partitions(),
          () -> cluster.electPreferred(election.topic(), election.partitions()));
    } else if (change instanceof PlannedChange.SetMinInSync minimum) {
      request(
          "set the quorum of " + minimum.topic() + " to " + minimum.replicas(),
          () ->
              cluster.configure(
                  minimum.topic(),
                  Map.of("min.insync.replicas", Integer.toString(minimum.replicas()))));
    } else if (change instanceof PlannedChange.EndRun end) {
      submit(
          new Change.Down(end.member()),
          end.member(),
          "is down, and its transient queues are deleted");
    } else if (change instanceof PlannedChange.Forget forget) {
      submit(
          new Change.Delete(forget.member().key()),
          forget.member(),
          "leaves the cluster, because its broker was retired");
    }
  }

  private void submit(Change change, Member member, String what) {
    request(
        "record that " + member.name() + " " + what,
        () ->
            catalog
                .submit(change)
                .thenAccept(changed -> {
                  if (changed) {
                    log.info("Node {} {}", member.name(), what);
                  }
                }));
  }

  private void request(String what, Supplier<CompletableFuture<?>> send) {
    if (inFlight.size() < MAX_IN_FLIGHT && !sentMs.containsKey(what) && inFlight.add(what)) {
      sentMs.put(what, lane.clock().monotonicMs());
      send.get()
          .whenCompleteAsync(
              (_, failure) -> {
                inFlight.remove(what);
                if (failure != null) {
                  log.warn("Cannot {}; will try again reason={}", what, failure.getMessage());
                }
              },
              lane);
    }
  }
}
