package io.castellan.compat.soak;

/**
 * A workload that writes the same sequence of {@link SequenceNumberedSoakRecord}s to every
 * partition.
 */
abstract class ProducerWorkload extends SoakClientWorkload {
  private final String topic;

  ProducerWorkload(String topic, String kind) {
    super((topic.equals(SoakCluster.TIERED_TOPIC) ? "tiered-" : "producer-") + kind);
    this.topic = topic;
  }

  final String topic() {
    return topic;
  }

  /** Returns the highest record sequence number that has been acknowledged in all partitions. */
  abstract long lastAcknowledged();
}
