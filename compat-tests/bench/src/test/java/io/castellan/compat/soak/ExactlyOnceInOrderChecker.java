package io.castellan.compat.soak;

import java.util.HashMap;
import java.util.Map;

/**
 * Checks that one consumer receives every acknowledged record exactly once and in order. It keeps a
 * few numbers for each producer and partition, however long the test runs. Thread-safe.
 */
final class ExactlyOnceInOrderChecker {
  private record Source(String producer, int partition) {}

  /**
   * The records received so far from one producer in one partition.
   *
   * @param digest a hash of the sequence numbers of all those records
   */
  private record Progress(long number, long predecessor, long digest) {
    static final Progress NONE = new Progress(0, 0, 0);
  }

  private final Map<Source, Progress> sources = new HashMap<>();

  /**
   * Checks the next record of a partition.
   *
   * @throws AssertionError if it is a duplicate, is out of order or was aborted, or if an earlier
   *     record is missing
   */
  synchronized void accept(int partition, SequenceNumberedSoakRecord record) {
    Progress last = progress(record.producer(), partition);
    String context =
        ": received " + record + " after number " + last.number() + " in partition " + partition;
    if (record.aborted()) {
      throw new AssertionError("An aborted record is visible" + context);
    }
    if (record.number() <= last.number()) {
      throw new AssertionError("A record was duplicated or reordered" + context);
    }
    // A record normally names the previously received record as its predecessor. If the producer
    // never learned that the previous record was committed, both records name the same predecessor.
    if (record.predecessor() != last.number() && record.predecessor() != last.predecessor()) {
      throw new AssertionError("A record was lost or reordered" + context);
    }
    sources.put(
        new Source(record.producer(), partition),
        new Progress(record.number(), record.predecessor(), 31 * last.digest() + record.number()));
  }

  /**
   * Returns whether the consumer has received the producer's records up to the given sequence
   * number from every partition.
   */
  synchronized boolean hasReceived(String producer, long number) {
    for (int partition = 0; partition < SoakCluster.PARTITIONS; partition++) {
      if (progress(producer, partition).number() < number) {
        return false;
      }
    }
    return true;
  }

  /**
   * Checks that the consumer received the same sequence numbers from every partition. Called after
   * the last record, this proves that each transaction was atomic, even if the producer never
   * learned its outcome.
   */
  synchronized void checkPartitionsAgree(String producer) {
    for (int partition = 1; partition < SoakCluster.PARTITIONS; partition++) {
      if (!progress(producer, partition).equals(progress(producer, 0))) {
        throw new AssertionError(
            "Partitions 0 and "
                + partition
                + " delivered different records of producer "
                + producer);
      }
    }
  }

  private Progress progress(String producer, int partition) {
    return sources.getOrDefault(new Source(producer, partition), Progress.NONE);
  }
}
