package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.producer.ActiveProducer;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the appends of producers whose open transaction is in doubt, until its outcome is known.
 * Otherwise the marker of the producer's next transaction would decide this one too, and could
 * commit aborted records. Owned by the partition's lane.
 */
final class InDoubtGuard {
  private static final PartitionRole.Rejection IN_DOUBT =
      new PartitionRole.Rejection(
          ErrorCode.NOT_ENOUGH_REPLICAS,
          "the outcome of the producer's previous transaction is being recovered");
  private static final PartitionRole.Rejection ENDED =
      new PartitionRole.Rejection(
          ErrorCode.INVALID_TXN_STATE, "the transaction is no longer in doubt");

  private final Partition partition;
  private final HostedPartitionRegistry registry;
  private volatile long lostTailOffset;

  /** The transactions in doubt, by producer id. */
  private final Map<Long, InDoubtTransaction> transactions = new HashMap<>();

  /** The last transaction that a newer epoch put in doubt, which must happen only once. */
  private final Map<Long, Long> overtaken = new HashMap<>();

  InDoubtGuard(Partition partition, HostedPartitionRegistry registry, long lostTailOffset) {
    this.partition = partition;
    this.registry = registry;
    this.lostTailOffset = lostTailOffset;
  }

  /** See {@link PartitionLog#lostTailOffset}; -1 once this replica has followed. Thread-safe. */
  long lostTailOffset() {
    return lostTailOffset;
  }

  /** Notes that the log is now the most complete one, which may have lost its end too. */
  void onRecovered() {
    lostTailOffset = partition.log().logEndOffset();
  }

  /** Doubts every open transaction, if no earlier leader vouches for the end of this log. */
  void onRoleChange(PartitionRole before, PartitionRole after, int brokerId) {
    overtaken.clear();
    if (after.isFollower()) {
      // The leader has what this replica may have lost.
      lostTailOffset = -1;
    }
    if (!after.isLeader()) {
      transactions.clear();
    } else if (!before.isLeader()
        && (!before.isFollower()
            || (after.isr().size() == 1 && !before.isr().contains(brokerId)))) {
      partition.log().activeProducers().stream()
          .filter(producer -> producer.txnFirstOffset() >= 0)
          .forEach(this::doubt);
    }
  }

  private void doubt(ActiveProducer producer) {
    InDoubtTransaction transaction =
        new InDoubtTransaction(
            partition.handle(),
            producer,
            producer.txnFirstOffset() < lostTailOffset,
            partition.lane().clock().wallClockMs());
    if (registry.reportInDoubt(transaction)) {
      transactions.put(producer.producerId(), transaction);
    }
  }

  /** Returns why an append must be retried later, or null. */
  PartitionRole.@Nullable Rejection check(PartitionAppendRequest append) {
    ByteBuf records = append.records();
    if (records.readableBytes() < RecordBatch.HEADER_SIZE
        || records.getByte(records.readerIndex() + RecordBatch.MAGIC_OFFSET) != RecordBatch.MAGIC) {
      return null;
    }
    RecordBatch batch = new RecordBatch();
    ActiveProducer open =
        batch.wrap(records, records.readerIndex()).isTransactional()
            ? partition.log().openTransaction(batch.producerId())
            : null;
    if (open == null) {
      return append.origin() == AppendOrigin.RECOVERY ? ENDED : null;
    }
    InDoubtTransaction doubted = transactions.get(open.producerId());
    if (doubted != null && doubted.producer().txnFirstOffset() == open.txnFirstOffset()) {
      return append.origin() == AppendOrigin.RECOVERY ? null : IN_DOUBT;
    }
    if (append.origin() == AppendOrigin.RECOVERY) {
      return ENDED;
    }
    // A coordinator ends a transaction before it lets a newer epoch write.
    if (!batch.isControl()
        && batch.producerEpoch() > open.epoch()
        && !Objects.equals(
            overtaken.put(open.producerId(), open.txnFirstOffset()), open.txnFirstOffset())) {
      doubt(open);
      return check(append);
    }
    return null;
  }

  void release(InDoubtTransaction transaction) {
    transactions.remove(transaction.producer().producerId(), transaction);
  }
}
