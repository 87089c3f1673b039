package io.castellan.server.kafka.cluster;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.znodes.PartitionStateZnode;
import io.castellan.server.kafka.znodes.TopicZnode;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The controller's state for one partition. Owned by the controller. */
final class PartitionEntry {
  final TopicPartition topicPartition;

  /** The replica assignment as stored in ZooKeeper. */
  TopicZnode.Assignment assignment;

  /** The state stored in ZooKeeper, or null if none has been written yet. */
  @Nullable PartitionStateZnode state;

  /** The data version of the state znode. */
  int version;

  /** The state being written, or null if no write is in flight. */
  @Nullable PartitionStateZnode wanted;

  /** Whether the leader requested the pending state, in which case no LeaderAndIsr is sent. */
  boolean byLeader;

  /** Whether the pending state completes a reassignment. */
  boolean ending;

  /** Whether the leader epoch must be bumped, for example because the assignment changed. */
  boolean renew;

  /**
   * Replicas added by a reassignment that was cancelled. Their logs are deleted only once a stored
   * state excludes them from the ISR, because until then they may hold the only copy of some
   * records.
   */
  List<Integer> abandoned = List.of();

  /** Whether the last requested reassignment did not fit in the topic's znode. */
  boolean moveRefused;

  /** Whether the last write found a state znode that could not be parsed and left it unchanged. */
  boolean unreadable;

  /**
   * Replicas whose brokers restarted and may have lost records. Evaluated when the partition is
   * next reconciled.
   */
  Set<Integer> doubted = Set.of();

  /** The requested leader election, or null. */
  @Nullable ElectionType wish;

  /** The triggers of the write in flight, or null if there is none or the leader requested it. */
  @Nullable Motives motives;

  /** The values of {@link #renew}, {@link #doubted} and {@link #wish} when a write was started. */
  record Motives(boolean renew, Set<Integer> doubted, @Nullable ElectionType wish) {}

  /** The last image, reused while nothing in it changes. */
  private @Nullable PartitionImage image;

  PartitionEntry(TopicPartition topicPartition, TopicZnode.Assignment assignment) {
    this.topicPartition = topicPartition;
    this.assignment = assignment;
  }

  /** Returns the replicas that remain once any ongoing reassignment completes. */
  List<Integer> target() {
    return assignment.removing().isEmpty()
        ? assignment.replicas()
        : assignment.replicas().stream()
            .filter(replica -> !assignment.removing().contains(replica))
            .toList();
  }

  /** Returns all brokers that may have a log for this partition. */
  Set<Integer> hosts() {
    Set<Integer> hosts = new LinkedHashSet<>(assignment.replicas());
    hosts.addAll(abandoned);
    return hosts;
  }

  /**
   * Marks the replicas on these brokers as having possibly lost records. Has no effect on a
   * partition with one replica.
   */
  void doubt(Collection<Integer> brokers) {
    if (!brokers.isEmpty() && assignment.replicas().size() > 1) {
      Set<Integer> all = new HashSet<>(doubted);
      assignment.replicas().stream().filter(brokers::contains).forEach(all::add);
      doubted = Set.copyOf(all);
    }
  }

  /**
   * Restores the triggers of a failed write.
   *
   * @param retryImmediately whether the write is retried now; if not, a requested election is
   *     dropped, because its requester will already have its response
   */
  void onUnwritten(boolean soon) {
    renew |= ending || !abandoned.isEmpty();
    ending = false;
    byLeader = false;
    if (motives != null) {
      renew |= motives.renew;
      if (soon && wish == null) {
        wish = motives.wish;
      }
      doubt(motives.doubted);
      motives = null;
    }
  }

  /**
   * Returns whether no election, epoch bump, data loss check or reassignment completion is pending.
   */
  boolean isUnquestioned() {
    return wish == null && doubted.isEmpty() && !renew && !ending;
  }

  /** Returns whether a reassignment is ongoing and all target replicas are in the ISR. */
  boolean isReadyToEnd() {
    return state != null && assignment.isBeingReassigned() && state.isr().containsAll(target());
  }

  /**
   * Returns the partition's metadata for clients. The image is cached because a topic may have
   * thousands of partitions, of which one changes at a time.
   *
   * @param failed the replicas in failed log directories
   */
  PartitionImage image(List<Integer> failed) {
    PartitionImage now = image;
    if (now == null || !shows(now, failed)) {
      now =
          new PartitionImage(
              topicPartition.partition(),
              state == null ? PartitionImage.NO_LEADER : state.leader(),
              state == null ? -1 : state.leaderEpoch(),
              assignment.replicas(),
              state == null ? List.of() : state.isr(),
              version,
              failed);
      image = now;
    }
    return now;
  }

  private boolean shows(PartitionImage shown, List<Integer> failed) {
    return shown.partitionEpoch() == version
        && shown.leaderEpoch() == (state == null ? -1 : state.leaderEpoch())
        && shown.leader() == (state == null ? PartitionImage.NO_LEADER : state.leader())
        && shown.isr().equals(state == null ? List.of() : state.isr())
        && shown.replicas().equals(assignment.replicas())
        && shown.failed().equals(failed);
  }

  boolean isLedBy(int broker) {
    return state != null && state.leader() == broker;
  }
}
