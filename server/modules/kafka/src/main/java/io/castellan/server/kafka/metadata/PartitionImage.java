package io.castellan.server.kafka.metadata;

import java.util.List;
import java.util.stream.Stream;

/**
 * The metadata of a partition as reported to clients.
 *
 * @param leader the leader's broker ID, or -1 for none
 * @param leaderEpoch increases with every leader change
 * @param replicas the assigned replicas, preferred leader first
 * @param partitionEpoch increases with every change of the leader or ISR
 * @param failedReplicas the replicas that are offline because their log directory failed, although
 *     their broker may be live
 * @param details what only KRaft mode tells brokers
 */
public record PartitionImage(
    int partition,
    int leader,
    int leaderEpoch,
    List<Integer> replicas,
    List<Integer> isr,
    int partitionEpoch,
    List<Integer> failedReplicas,
    ReplicaDetails details) {
  /** The leader ID of a partition without a leader. */
  public static final int NO_LEADER = -1;

  public PartitionImage {
    replicas = List.copyOf(replicas);
    isr = List.copyOf(isr);
    failedReplicas = List.copyOf(failedReplicas);
  }

  /** Creates the metadata of a partition whose list of failed replicas is empty. */
  public PartitionImage(
      int partition,
      int leader,
      int leaderEpoch,
      List<Integer> replicas,
      List<Integer> isr,
      int partitionEpoch) {
    this(partition, leader, leaderEpoch, replicas, isr, partitionEpoch, List.of());
  }

  /** Creates the metadata of a partition in ZooKeeper mode. */
  public PartitionImage(
      int partition,
      int leader,
      int leaderEpoch,
      List<Integer> replicas,
      List<Integer> isr,
      int partitionEpoch,
      List<Integer> failedReplicas) {
    this(
        partition,
        leader,
        leaderEpoch,
        replicas,
        isr,
        partitionEpoch,
        failedReplicas,
        ReplicaDetails.NONE);
  }

  /** Returns the replicas with any ongoing reassignment, which only KRaft mode tells brokers. */
  public ReplicaAssignment assignment() {
    return new ReplicaAssignment(replicas, details.adding(), details.removing());
  }

  /** Returns the replicas that a KRaft controller elects without being told to elect uncleanly. */
  public List<Integer> candidates() {
    List<Integer> safe = Stream.concat(isr.stream(), details.eligible().stream()).toList();
    return safe.isEmpty() ? details.lastKnownEligible() : safe;
  }

  /** Returns the peers of a broker's replica that may lack committed records. */
  public List<Integer> laggingPeers(int broker) {
    return isr.size() == replicas.size() || !replicas.contains(broker)
        ? List.of()
        : replicas.stream().filter(id -> id != broker && !candidates().contains(id)).toList();
  }
}
