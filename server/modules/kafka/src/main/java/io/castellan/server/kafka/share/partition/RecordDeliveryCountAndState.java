package io.castellan.server.kafka.share.partition;

/**
 * The delivery count and state of a record in a share partition. Instances are ordered by delivery
 * count first and by state second. A merge keeps the greater instance, so duplicate or delayed
 * state writes change nothing, as in Apache Kafka.
 */
public record RecordDeliveryCountAndState(short count, RecordState state)
    implements Comparable<RecordDeliveryCountAndState> {

  /**
   * Merges a batch of share group record states into {@code states}. For each offset, the entry
   * with the higher delivery count is kept. If the counts are equal, the entry that is further
   * along in the record lifecycle is kept.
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
