package io.castellan.server.logs;

import java.util.concurrent.CompletableFuture;

/**
 * This node's replica of a partition, in an election that compares logs. Kafka's controller elects
 * only from the ISR, so after a power cut it may wait for one particular broker. Thread-safe.
 */
public interface ElectableLog {
  /**
   * The end of a replica's log while its partition has no leader. It cannot change in that epoch.
   *
   * @param leaderEpoch the epoch that has no leader
   * @param lastEpoch the epoch of the last record, or -1
   * @param intact whether the replica has been in sync, and has lost no fsynced record since
   */
  record Tail(
      int leaderEpoch, int lastEpoch, long endOffset, long committedOffset, boolean intact) {}

  /** Records on disk that the replica is intact, if it is in sync now. Cheap to repeat. */
  void markIfInSync();

  /** Fails if the partition has a leader, or this node has no usable replica. */
  CompletableFuture<Tail> tail();

  /** Returns the leader epoch of the record at an offset, or -1. */
  int epochAt(long offset);

  /**
   * Asks the controller to make this replica the leader. Nothing happens unless the partition is
   * still in that epoch, and the controller is Castellan's.
   */
  void claim(int leaderEpoch);

  /** Lets this replica go on with an empty log, if it is offline because it has lost its own. */
  void acceptLoss();
}
