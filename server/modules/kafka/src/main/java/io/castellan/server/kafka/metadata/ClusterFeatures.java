package io.castellan.server.kafka.metadata;

import java.util.Map;
import java.util.TreeMap;

/**
 * The cluster-wide features that an operator can finalize once all brokers support them (KIP-584).
 * Apache Kafka has these features only in KRaft mode, so an Apache Kafka broker cannot join a
 * cluster in which one of them is finalized.
 */
public final class ClusterFeatures {
  /**
   * The transaction protocol version (KIP-890). Level 1 stores additional fields in the transaction
   * log. Level 2 bumps the producer epoch at the end of every transaction.
   */
  public static final String TRANSACTION_VERSION = "transaction.version";

  /** The highest level that this broker supports, by feature. */
  public static final Map<String, Integer> MAX_LEVELS = Map.of(TRANSACTION_VERSION, 2);

  /**
   * Apache Kafka 4.x features that are always enabled in Castellan, with their levels. They are
   * reported to clients but not stored in ZooKeeper, because storing them would prevent Apache
   * Kafka brokers from joining the cluster.
   */
  public static final Map<String, Integer> FIXED_LEVELS =
      Map.of("group.version", 1, "share.version", 2, "streams.version", 1);

  private ClusterFeatures() {}

  /**
   * Returns the range of supported levels of each feature, for this broker's registration. As in
   * Apache Kafka, each range starts at level 1.
   */
  public static Map<String, FeatureRange> supportedLevels() {
    Map<String, FeatureRange> levels = new TreeMap<>();
    MAX_LEVELS.forEach((feature, max) -> levels.put(feature, new FeatureRange(1, max)));
    return levels;
  }
}
