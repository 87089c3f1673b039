package io.castellan.compat.soak;

/**
 * A workload that writes the same sequence of {@link SequenceNumberedSoakRecord}s to every
 * partition.
 */
abstract class ProducerWorkload extends SoakClientWorkload {
  ProducerWorkload(String name) {
    super(name);
  }

  /** Returns the highest record sequence number that has been acknowledged in all partitions. */
  abstract long lastAcknowledged();
}
