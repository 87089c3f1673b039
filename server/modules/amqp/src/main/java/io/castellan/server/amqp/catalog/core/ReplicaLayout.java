package io.castellan.server.amqp.catalog.core;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.catalog.core.TopicView.Kind;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.LogCluster.BrokerStatus;
import io.castellan.server.logs.LogCluster.Placement;
import io.castellan.server.logs.LogCluster.Registration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/** Where replicas belong in one view of the cluster, and each partition's next step there. */
final class ReplicaLayout {
  /** A node gives up its replicas only while this many others are up. */
  static final int MIN_HOSTS = LogCluster.MIN_PRIVATE_HOSTS;

  private final Map<Integer, NodeView> nodes;
  private final IntFunction<Registration> brokers;

  /** The members that should have replicas. */
  private final List<Integer> hosts;

  /** The hosts that can take a new replica. */
  private final List<Integer> open;

  /**
   * Works out the hosts.
   *
   * @param draining the members whose brokers are being retired
   */
  ReplicaLayout(
      SortedMap<Integer, NodeView> nodes,
      IntFunction<Registration> brokers,
      Set<Integer> draining) {
    this.nodes = nodes;
    this.brokers = brokers;
    List<NodeView> members = nodes.values().stream().filter(node -> node.member() != null).toList();
    List<NodeView> staying =
        members.stream().filter(node -> !draining.contains(node.id())).toList();
    boolean canDrain = staying.stream().filter(NodeView::isUp).count() >= MIN_HOSTS;
    hosts = (canDrain ? staying : members).stream().map(NodeView::id).toList();
    open =
        hosts.stream()
            .filter(id -> requireNonNull(nodes.get(id)).isUp() && !brokers.apply(id).cordoned())
            .toList();
  }

  private String rack(int id) {
    return brokers.apply(id).rack();
  }

  private boolean isLive(int id) {
    return brokers.apply(id).status() == BrokerStatus.LIVE;
  }

  /** Returns how many replicas a partition should have. Kafka's tools may give a stream more. */
  int size(TopicView topic, Placement now) {
    int size = Math.min(topic.replicas(), hosts.size());
    return topic.kind() == Kind.STREAM ? Math.max(size, staying(topic, now).size()) : size;
  }

  /**
   * Returns a partition's balanced replicas, the best leader first. There are none for a stream, or
   * while a host is down: then replicas move only where they must.
   */
  List<Integer> balanced(TopicView topic, int partition) {
    return topic.kind() == Kind.STREAM || open.size() < hosts.size()
        ? List.of()
        : RackSpread.fill(List.of(), rotate(hosts, partition), topic.replicas(), this::rack);
  }

  /**
   * Returns a partition's replicas after the next step, or its present ones. A step either only
   * adds replicas, or keeps only those that are in sync. So a change of plan never discards a copy
   * that a record was committed on while others lack it, which {@link MajorityElection} relies on.
   */
  List<Integer> next(TopicView topic, int partition) {
    Placement now = topic.partitions().get(partition);
    int size = size(topic, now);
    List<Integer> target = balanced(topic, partition);
    if (target.isEmpty()) {
      List<Integer> kept = staying(topic, now);
      if (kept.size() < now.replicas().size()) {
        // The controller drops a replica only once all the others are in sync.
        kept = kept.stream().filter(this::isLive).toList();
      }
      target =
          RackSpread.fill(
              kept, rotate(open, topic.name().hashCode() + partition), size, this::rack);
    }
    if (!now.replicas().containsAll(target)) {
      return Stream.concat(now.replicas().stream(), target.stream()).distinct().toList();
    }
    return target.size() < now.replicas().size()
            && 2 * target.size() > size
            && now.isr().containsAll(target)
        ? target
        : now.replicas();
  }

  private List<Integer> staying(TopicView topic, Placement now) {
    return now.replicas().stream().filter(id -> stays(topic, id)).toList();
  }

  private boolean stays(TopicView topic, int id) {
    NodeView node = nodes.get(id);
    if (node != null && node.member() != null) {
      return hosts.contains(id);
    }
    // A node that beats may be a member that is not in this copy of the definitions yet. A stream
    // needs only a broker.
    return (node != null && node.isUp()) || (topic.kind() == Kind.STREAM && isLive(id));
  }

  private List<Integer> rotate(List<Integer> ids, int turn) {
    return RackSpread.rotate(ids, turn, this::rack);
  }
}
