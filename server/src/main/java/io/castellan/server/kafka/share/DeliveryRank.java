package io.castellan.server.kafka.share;

/**
 * A record's delivery count and state, ordered by progress: a higher delivery count wins, and for
 * equal counts the later state wins. Duplicate or delayed writes therefore change nothing, as in
 * Apache Kafka.
 */
public record DeliveryRank(short count, RecordState state) implements Comparable<DeliveryRank> {

  /**
   * Merges a state batch into the known states, keeping the more advanced state for each offset.
   */
  public static void merge(OffsetRuns<DeliveryRank> known, StateBatch batch, long startOffset) {
    DeliveryRank told = new DeliveryRank(batch.deliveryCount(), batch.state());
    known.update(
        Math.max(batch.firstOffset(), startOffset),
        batch.lastOffset(),
        before -> before == null || before.compareTo(told) < 0 ? told : before);
  }

  @Override
  public int compareTo(DeliveryRank other) {
    return count != other.count ? Short.compare(count, other.count) : state.compareTo(other.state);
  }
}
