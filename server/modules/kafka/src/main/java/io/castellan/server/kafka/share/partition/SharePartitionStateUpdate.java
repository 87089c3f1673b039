package io.castellan.server.kafka.share.partition;

import java.util.List;

/**
 * A state update for the share coordinator.
 *
 * @param stateEpoch the state epoch that the leader read; a stale one is fenced
 * @param leaderEpoch the partition's leader epoch; a stale one is fenced
 * @param startOffset the share-partition start offset
 * @param deliveryCompleteCount the number of records after the start offset whose delivery is
 *     complete
 * @param batches the changed record states
 */
public record SharePartitionStateUpdate(
    SharePartitionKey key,
    int stateEpoch,
    int leaderEpoch,
    long startOffset,
    int deliveryCompleteCount,
    List<SharePartitionStateBatch> batches) {}
