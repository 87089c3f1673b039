package io.castellan.server.kafka.share.coordinator;

/**
 * The state of a share partition without its record states.
 *
 * @param stateEpoch increases when an admin resets the offsets
 * @param leaderEpoch the epoch of the last leader that read the state
 * @param startOffset the share-partition start offset; -1 if it has not been chosen yet
 * @param deliveryCompleteCount the number of records after the start offset whose delivery is
 *     complete; -1 if unknown
 */
public record SharePartitionStateSummary(
    int stateEpoch, int leaderEpoch, long startOffset, int deliveryCompleteCount) {
  /** The state summary that is returned for a share partition that has not been initialized. */
  public static final SharePartitionStateSummary NONE =
      new SharePartitionStateSummary(0, 0, -1, -1);
}
