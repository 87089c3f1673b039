package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.producer.VerificationGuard;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A request to append records to a partition.
 *
 * @param records complete batches, whose offsets and leader epoch are assigned in place. The caller
 *     keeps the buffer alive until a callback runs
 * @param origin the source of the records
 * @param acks -1 to complete once the whole ISR has the records; 0 or 1 to complete once the leader
 *     has them
 * @param timeoutMs how long acks=-1 waits for replication
 * @param leaderEpoch the leader epoch that the partition must be in, or -1 for any
 * @param guard the verification guard of a client's transactional batch, or null if the transaction
 *     needs no verification
 * @param onWritten called on the partition's lane when an acks=-1 append is in the log and starts
 *     waiting for the ISR; the buffer may then be released
 * @param onComplete called once with the result, on the partition's lane; the buffer may then be
 *     released
 */
public record PartitionAppendRequest(
    ByteBuf records,
    AppendOrigin origin,
    short acks,
    int timeoutMs,
    int leaderEpoch,
    @Nullable VerificationGuard guard,
    Runnable onWritten,
    Consumer<LogAppendResult> onComplete) {

  /**
   * Creates an append request without transaction verification. The caller must keep the records
   * buffer alive until the append completes.
   */
  public PartitionAppendRequest(
      ByteBuf records,
      AppendOrigin origin,
      short acks,
      int timeoutMs,
      int leaderEpoch,
      Consumer<LogAppendResult> onComplete) {
    this(records, origin, acks, timeoutMs, leaderEpoch, null, () -> {}, onComplete);
  }

  /**
   * Creates an append request that is valid in any leader epoch and needs no transaction
   * verification.
   */
  public PartitionAppendRequest(
      ByteBuf records,
      AppendOrigin origin,
      short acks,
      int timeoutMs,
      Consumer<LogAppendResult> onComplete) {
    this(records, origin, acks, timeoutMs, -1, onComplete);
  }

  /** The value of acks that waits for all in-sync replicas. */
  public static final short ACKS_ALL = -1;
}
