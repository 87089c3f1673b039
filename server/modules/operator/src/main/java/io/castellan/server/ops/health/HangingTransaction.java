package io.castellan.server.ops.health;

import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.transactions.OpenTransaction;
import java.util.Objects;

/**
 * A transaction that is open in a partition, although no coordinator will end it (KIP-664).
 *
 * @param startOffset the offset of its first record in the partition
 */
public record HangingTransaction(PartitionId partition, long producerId, long startOffset) {
  public static HangingTransaction of(OpenTransaction open) {
    return new HangingTransaction(
        open.partition(), open.producerId(), Objects.requireNonNull(open.records()).startOffset());
  }

  /** Returns the command that aborts it, without the options that name the cluster. */
  public String abortCommand() {
    return "castellan transaction abort --topic "
        + partition.topic()
        + " --partition "
        + partition.partition()
        + " --start-offset "
        + startOffset;
  }
}
