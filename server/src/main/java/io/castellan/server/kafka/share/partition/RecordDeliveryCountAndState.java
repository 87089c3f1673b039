package io.castellan.server.kafka.share.partition;

/**
 * A record's delivery count and state, ordered by progress: a higher delivery count wins, and for
 * equal counts the later state wins. Duplicate or delayed writes therefore change nothing, as in
 * Apache Kafka.
 */
public record RecordDeliveryCountAndState(short count, RecordState state)
    implements Comparable<RecordDeliveryCountAndState> {

  /**
   * Merges a batch of record states into {@code states}. For each offset, the entry with the higher
   * delivery count wins, and the record state breaks a tie.
   */
  public static void merge(
      OffsetRangeMap<RecordDeliveryCountAndState> states,
      SharePartitionStateBatch batch,
      long startOffset) {
    RecordDeliveryCountAndState incoming =
        new RecordDeliveryCountAndState(batch.deliveryCount(), batch.state());
    states.update(
        Math.max(batch.firstOffset(), startOffset),
        batch.lastOffset(),
        before -> before == null || before.compareTo(incoming) < 0 ? incoming : before);
  }

  @Override
  public int compareTo(RecordDeliveryCountAndState other) {
    return count != other.count ? Short.compare(count, other.count) : state.compareTo(other.state);
  }
}
