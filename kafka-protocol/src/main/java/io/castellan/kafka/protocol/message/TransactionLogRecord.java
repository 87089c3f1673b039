package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code __transaction_state} record that stores the transaction state of a transactional id.
 * The int16 version that precedes the key and the value is not part of these schemas.
 */
public final class TransactionLogRecord {
  private TransactionLogRecord() {}

  /** The key of the record that stores a transactional id's state. */
  @Versions(last = 0)
  public record Key(String transactionalId) {}

  /**
   * The value of the record that stores a transactional id's state.
   *
   * @param previousProducerId the previous producer id, which a client may still use, or -1
   * @param nextProducerId the producer id to use after the transaction completes, or -1
   * @param producerEpoch the producer epoch, which fences older instances of the producer
   * @param nextProducerEpoch the producer epoch to use after the transaction completes, or -1
   * @param transactionStatus the numeric id of the transaction state
   * @param transactionPartitions the partitions in the transaction, or null if there is no
   *     transaction
   * @param transactionLastUpdateTimestampMs the time at which this record was written
   * @param transactionStartTimestampMs the start time of the transaction, or -1 if none has started
   * @param clientTransactionVersion the transaction protocol version that the client uses (KIP-890)
   */
  @Versions(last = 1, flexibleSince = 1)
  public record Value(
      long producerId,
      @Since(1) @Tag(0) @Default("-1") long previousProducerId,
      @Since(1) @Tag(1) @Default("-1") long nextProducerId,
      short producerEpoch,
      @Since(1) @Tag(3) @Default("-1") short nextProducerEpoch,
      int transactionTimeoutMs,
      byte transactionStatus,
      @Nullable List<Partitions> transactionPartitions,
      long transactionLastUpdateTimestampMs,
      long transactionStartTimestampMs,
      @Since(1) @Tag(2) short clientTransactionVersion) {

    /** The partitions of one topic that are part of the transaction. */
    public record Partitions(String topic, List<Integer> partitionIds) {}
  }
}
