package io.castellan.server.kafka.txn.core;

/**
 * A range of producer ids allocated to one broker.
 *
 * @param first the first id, inclusive
 * @param last the last id, inclusive
 */
public record ProducerIdBlock(long first, long last) {

  /** The number of producer ids in a block, which is the same in every Apache Kafka release. */
  public static final int SIZE = 1000;

  /** Validates that the block's range of producer ids is not empty and not negative. */
  public ProducerIdBlock {
    if (first < 0 || last < first) {
      throw new IllegalArgumentException(
          "Invalid producer id block " + first + " to " + last + " (expected: 0 <= first <= last)");
    }
  }

  /** Returns the number of ids in the block. */
  public long size() {
    return last - first + 1;
  }
}
