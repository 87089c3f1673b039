package io.castellan.server.ops.health;

import io.castellan.server.kafkaclient.PartitionId;

/**
 * A transaction that is open in a partition, although no coordinator will end it (KIP-664).
 *
 * @param startOffset the offset of its first record in the partition
 */
public record HangingTransaction(PartitionId partition, long producerId, long startOffset) {}
