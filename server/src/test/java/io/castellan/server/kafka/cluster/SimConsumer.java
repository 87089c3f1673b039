package io.castellan.server.kafka.cluster;

import static io.castellan.server.kafka.cluster.SimInvariants.check;
import static java.util.Objects.requireNonNull;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.replica.ModelLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A simulated consumer that reads one partition from the start, from the leader or a follower
 * (KIP-392), and periodically lists the end offset. Like a real client, it never returns to an
 * earlier leader epoch (KIP-320).
 */
final class SimConsumer {
  private static final int POLL_MS = 40;

  private final SimWorld world;
  private final SimZooKeeper zooKeeper;
  private final TopicPartition partition;
  private final Object topicId;
  private final Map<Integer, SimBroker> brokers;
  private final SimIsolation isolation;
  private final List<Long> read = new ArrayList<>();
  private int leaderEpoch;
  private long position;

  /** The end offset most recently reported by a leader. */
  private long end;

  SimConsumer(
      SimZooKeeper zooKeeper,
      TopicPartition partition,
      Object topicId,
      Map<Integer, SimBroker> brokers,
      SimIsolation isolation) {
    this.world = zooKeeper.world;
    this.zooKeeper = zooKeeper;
    this.partition = partition;
    this.topicId = topicId;
    this.brokers = brokers;
    this.isolation = isolation;
    poll();
  }

  TopicPartition partition() {
    return partition;
  }

  private void poll() {
    world.later(
        1,
        POLL_MS,
        () -> {
          // Any replica of a topic marked for deletion may already be gone.
          if (!zooKeeper.invariants.recordsLost
              && !zooKeeper.deleteRequests.contains(partition.topic())) {
            List<SimBroker> hosts = brokers.values().stream().filter(this::mayAsk).toList();
            if (!hosts.isEmpty()) {
              ask(hosts.get(world.random.nextInt(hosts.size())));
            }
            poll();
          }
        });
  }

  private boolean mayAsk(SimBroker broker) {
    SimReplica replica = broker.replicas().get(partition);
    return broker.up
        && replica != null
        && replica.topicId.equals(topicId)
        && replica.leader >= 0
        && replica.leaderEpoch >= leaderEpoch;
  }

  private void ask(SimBroker broker) {
    SimReplica replica = requireNonNull(broker.replicas().get(partition));
    leaderEpoch = replica.leaderEpoch;
    List<ModelLog.Entry> entries = replica.log.entries();
    if (replica.leader == broker.id) {
      check(
          position <= entries.size(),
          () -> this + " has read more than the leader " + broker.id + " has");
      Long now = replica.shownEnd(isolation, world.mutation);
      if (now != null) {
        check(now >= end, () -> this + " saw the end offset go back from " + end + " to " + now);
        end = now;
      }
    }
    long limit = isolation.limit(replica.log, world.mutation);
    for (; position < limit; position++) {
      long record = entries.get((int) position).value();
      zooKeeper.invariants.onCommitted(
          SimBroker.name(partition, replica), position, record, () -> " for " + this);
      if (isolation.shows(replica.log, record)) {
        read.add(record);
      }
    }
  }

  /** Checks that the consumer has read exactly the records visible at its isolation level. */
  void verify(@Nullable SimReplica leader) {
    if (leader == null || !leader.topicId.equals(topicId)) {
      return; // The topic was deleted.
    }
    List<Long> wanted =
        leader.log.entries().stream()
            .limit(isolation.limit(leader.log, SimMutation.NONE))
            .map(ModelLog.Entry::value)
            .filter(record -> isolation.shows(leader.log, record))
            .toList();
    check(read.equals(wanted), () -> this + " has read " + read + ", but expected " + wanted);
  }

  @Override
  public String toString() {
    return "consumer of " + partition + " " + isolation;
  }
}
