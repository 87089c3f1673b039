package io.castellan.server.amqp.catalog.core;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.catalog.core.NodeView.Contact;
import io.castellan.server.amqp.catalog.core.TopicView.Kind;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.logs.LogCluster.Placement;
import io.castellan.server.logs.LogCluster.Registration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * Decides on members, replicas and leaders. Every node feeds its own planner, but only the
 * decider's returns changes. That is the leader of the definitions, which the controller has
 * elected. It compares what is with what should be, so nothing needs handing over.
 */
public final class ClusterPlanner {
  /** How long nobody must have heard a node before its transient queues are deleted. */
  public static final long END_RUN_MS = 20_000;

  /** How long a broker without Kafka's replicas must be down to count as retired. */
  static final long RETIRED_MS = 60_000;

  /** Longer than a replica that is cut off from its leader stays in the ISR by default. */
  static final long ISR_PROOF_MS = 50_000;

  private final int self;
  private final FailureDetector detector;

  private final SortedMap<Integer, NodeView> nodes = new TreeMap<>();
  private int definitionsEpoch = -1;
  private long epochSinceMs;
  private boolean decides;

  public ClusterPlanner(int self, long nowMs) {
    this.self = self;
    this.detector = new FailureDetector(nowMs);
  }

  /**
   * Takes a view, which is due about once a second, and returns whether this node is the decider.
   *
   * @param all this node, the members, and the replicas of the definitions
   * @param behind whether another node has later metadata
   */
  public boolean observe(List<NodeView> all, Placement definitions, boolean behind, long nowMs) {
    nodes.clear();
    all.forEach(node -> nodes.put(node.id(), node));
    detector.observe(all, nowMs);

    if (definitions.leaderEpoch() != definitionsEpoch) {
      definitionsEpoch = definitions.leaderEpoch();
      epochSinceMs = nowMs;
    }
    decides = !behind && detector.isCurrent() && isDecider(definitions, nowMs);
    return decides;
  }

  private boolean isDecider(Placement definitions, long nowMs) {
    NodeView leader = nodes.get(definitions.leader());
    NodeView lowest = up().findFirst().orElse(null);
    if (leader == null || lowest == null || lowest.isLegacy()) {
      return false;
    } else if (leader.id() == self) {

      // One that misses most of the running brokers is itself cut off.
      return leader.isUp()
          && 2 * up().count()
              >= nodes.values().stream()
                  .filter(node -> node.isLive() && node.contact() != Contact.STOPPED)
                  .count();
    }
    // A broker can lead the definitions while its AMQP server is stopped. The running node with the
    // lowest id then decides in its place, until it has moved that leadership. But a silent leader
    // may also mean that this node is the one that is cut off. So it needs evidence: the leader has
    // said that it stops, or this node hears a majority, or this node has stayed in the ISR for
    // longer than a replica that is cut off would.
    boolean witnessed =
        leader.contact() == Contact.STOPPED
            || 2 * up().count() > nodes.size()
            || (definitions.isr().contains(self) && nowMs - epochSinceMs >= ISR_PROOF_MS);
    return lowest.id() == self && (leader.isLegacy() || (detector.isSuspect(leader) && witnessed));
  }

  private Stream<NodeView> up() {
    return nodes.values().stream().filter(NodeView::isUp);
  }

  /** Returns the changes that are due in the last view. */
  public List<PlannedChange> plan(List<TopicView> topics, IntFunction<Registration> brokers) {
    return decides ? due(topics, brokers) : List.of();
  }

  /** Returns whether a decider with this node's last view would have nothing to do. */
  public boolean isSettled(List<TopicView> topics, IntFunction<Registration> brokers) {
    return due(topics, brokers).isEmpty();
  }

  private List<PlannedChange> due(List<TopicView> topics, IntFunction<Registration> brokers) {
    List<PlannedChange> changes = new ArrayList<>();
    Set<Integer> draining = new HashSet<>();
    for (NodeView node : nodes.values()) {
      Member member = node.member();
      if (member != null && isRetired(node)) {
        changes.add(new PlannedChange.Forget(member));
      } else if (member != null && !member.hasEnded() && hasEnded(node)) {
        changes.add(new PlannedChange.EndRun(member));
      }
      if (node.registration().cordoned() || node.use() == NodeView.KafkaUse.DRAINED) {
        draining.add(node.id());
      }
    }
    ReplicaLayout layout = new ReplicaLayout(nodes, brokers, draining);
    topics.forEach(topic -> place(topic, layout, changes));
    return changes;
  }

  /**
   * Returns whether to record a node as down, which deletes its transient queues. The record must
   * be committed to the definitions, which a decider that is cut off in a minority cannot do. A
   * node that was only silent closes its clients' connections when it sees the record.
   */
  private boolean hasEnded(NodeView node) {
    return node.contact() == Contact.STOPPED
        || (node.contact() == Contact.CLOSED && !node.isLive() && detector.isSuspect(node))
        || detector.isSilentFor(node, END_RUN_MS);
  }

  /** ZooKeeper mode records no retirement: the operator empties a broker, and stops it. */
  private boolean isRetired(NodeView node) {
    return switch (node.registration().status()) {
      case LIVE -> false;
      case REMOVED -> detector.isSilentFor(node, FailureDetector.SETTLE_MS);
      case DOWN ->
          node.use() != NodeView.KafkaUse.USED
              && detector.isSilentFor(node, RETIRED_MS)
              && up().count() >= ReplicaLayout.MIN_HOSTS;
    };
  }

  private void place(TopicView topic, ReplicaLayout layout, List<PlannedChange> changes) {
    // Before this node has joined, it does not know the members.
    boolean joined = requireNonNull(nodes.get(self)).member() != null;
    int minInSync =
        topic
            .kind()
            .minInSync(
                topic.partitions().stream()
                    .mapToInt(now -> Math.min(now.replicas().size(), layout.size(topic, now)))
                    .min()
                    .orElse(1));
    // MajorityElection assumes that every committed record is on min.insync.replicas replicas. So
    // the minimum rises only once that many have everything that was committed before.
    if (joined
        && (minInSync < topic.minInSync()
            || (minInSync > topic.minInSync()
                && topic.partitions().stream().allMatch(now -> now.isr().size() >= minInSync)))) {
      changes.add(new PlannedChange.SetMinInSync(topic.name(), minInSync));
    }
    Map<Integer, List<Integer>> moves = new TreeMap<>();
    List<Integer> elections = new ArrayList<>();
    for (int partition = 0; partition < topic.partitions().size(); partition++) {
      Placement now = topic.partitions().get(partition);
      if (now.leader() < 0) {
        continue;
      }
      List<Integer> replicas =
          new ArrayList<>(joined ? layout.next(topic, partition) : now.replicas());
      // A partition that is moving lists its old and its new replicas. Reordering them would
      // replace that reassignment with one that keeps them all.
      int leader =
          topic.balancing() && replicas.size() > topic.replicas()
              ? now.leader()
              : bestLeader(topic, now, replicas, layout.balanced(topic, partition));
      if (leader != now.leader()) {
        Collections.swap(replicas, 0, replicas.indexOf(leader));
      }
      if (!replicas.equals(now.replicas())) {
        moves.put(partition, replicas);
      } else if (leader != now.leader()) {
        elections.add(partition);
      }
    }
    if (!moves.isEmpty()) {
      changes.add(new PlannedChange.Reassign(topic.name(), moves));
    }
    if (!elections.isEmpty()) {
      changes.add(new PlannedChange.ElectPreferred(topic.name(), elections));
    }
  }

  /**
   * Returns the in-sync replica that reaches the most nodes; of those one that can serve at once;
   * of those one that is not in maintenance; and of those the balanced leader, or else the present
   * one.
   */
  private int bestLeader(
      TopicView topic, Placement now, List<Integer> replicas, List<Integer> balanced) {
    Comparator<Integer> best =
        Comparator.comparingLong(detector::cutLinks)
            .thenComparing(id -> id != now.leader() && !requireNonNull(nodes.get(id)).warm())
            .thenComparing(this::isInMaintenance)
            .thenComparing(id -> balanced.indexOf(id) != 0)
            .thenComparing(id -> id != now.leader());
    return replicas.stream().filter(id -> mayLead(topic, now, id)).min(best).orElse(now.leader());
  }

  private boolean isInMaintenance(int id) {
    NodeView node = nodes.get(id);
    return node != null && node.maintenance();
  }

  private boolean mayLead(TopicView topic, Placement now, int id) {
    NodeView node = nodes.get(id);
    if (id != now.leader()) {
      return node != null && node.isUp() && now.isr().contains(id);
    }
    return topic.kind() == Kind.STREAM || (node != null && !detector.isSuspect(node));
  }
}
