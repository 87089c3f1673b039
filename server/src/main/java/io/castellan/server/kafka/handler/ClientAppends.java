package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.log.AppendOrigin;
import io.castellan.server.kafka.log.AppendResult;
import io.castellan.server.kafka.log.TxnGuard;
import io.castellan.server.kafka.partition.Append;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.txn.TxnMembership;
import io.castellan.server.kafka.txn.TxnProducer;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends produced batches, with transaction verification (KIP-890). A transactional batch that
 * would start a transaction in its partition is held back until the coordinator confirms the
 * transaction, and is then appended again. Otherwise a delayed batch could open a transaction that
 * never ends. All other batches have no extra cost.
 *
 * <p>Clients up to Produce version 11 add the partition to the transaction themselves; for later
 * versions the same coordinator request adds it.
 */
public final class ClientAppends {
  private static final int ABORTABLE_SINCE = 11;
  private static final int ADDED_SINCE = 12;

  private final TxnMembership membership;
  private final BooleanSupplier verifies;

  /**
   * Creates an appender.
   *
   * @param verifies the value of {@code transaction.partition.verification.enable}: whether to
   *     verify partitions that the client has added itself
   */
  public ClientAppends(TxnMembership membership, BooleanSupplier verifies) {
    this.membership = membership;
    this.verifies = verifies;
  }

  /**
   * The request parameters that apply to a batch.
   *
   * @param whenWritten runs at most once, when the batch is in the log and only waits for
   *     replication; its buffer is no longer used after that
   */
  record Terms(
      RequestContext context,
      @Nullable String transactionalId,
      short acks,
      int timeoutMs,
      Runnable whenWritten) {}

  /**
   * Appends the records. Called on the connection's event loop; {@code callback} may run on any
   * thread.
   */
  void append(
      PartitionProxy partition, ByteBuf records, Terms terms, Consumer<AppendResult> whenDone) {
    String transactionalId = terms.transactionalId;
    RecordBatch batch = transactional(records);
    if (batch == null) {
      partition.append(append(records, terms, null, whenDone), terms.context.burst());
      return;
    }
    if (transactionalId == null) {
      whenDone.accept(refused(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, null));
      return;
    }
    boolean adds = terms.context.version() >= ADDED_SINCE;
    if (!adds && !verifies.getAsBoolean()) {
      partition.append(append(records, terms, null, whenDone), terms.context.burst());
      return;
    }
    TxnProducer producer =
        new TxnProducer(transactionalId, batch.producerId(), batch.producerEpoch());
    TxnGuard guard = new TxnGuard();
    partition.append(
        append(
            records,
            terms,
            guard,
            first -> {
              if (!guard.isRaised()) {
                whenDone.accept(first);
                return;
              }
              Consumer<ErrorCode> whenAsked =
                  error -> {
                    if (error == ErrorCode.NONE) {
                      partition.append(append(records, terms, guard, whenDone));
                    } else {
                      whenDone.accept(refused(error, terms.context));
                    }
                  };
              if (adds) {
                membership.add(producer, partition.topicPartition(), whenAsked);
              } else {
                membership.verify(producer, partition.topicPartition(), whenAsked);
              }
            }),
        terms.context.burst());
  }

  private static Append append(
      ByteBuf records, Terms terms, @Nullable TxnGuard guard, Consumer<AppendResult> whenDone) {
    return new Append(
        records,
        AppendOrigin.CLIENT,
        terms.acks,
        terms.timeoutMs,
        -1,
        guard,
        terms.whenWritten,
        whenDone);
  }

  /** Returns the first batch if it is transactional, otherwise null. */
  private static @Nullable RecordBatch transactional(ByteBuf records) {
    int index = records.readerIndex();
    if (records.readableBytes() < RecordBatch.HEADER_SIZE
        || records.getByte(index + RecordBatch.MAGIC_OFFSET) != RecordBatch.MAGIC) {
      return null;
    }
    RecordBatch batch = new RecordBatch().wrap(records, index);
    return batch.isTransactional() ? batch : null;
  }

  private static AppendResult refused(ErrorCode error, @Nullable RequestContext context) {
    ErrorCode told = context == null ? error : toProducer(error, context.version());
    String message =
        told == error
            ? null
            : "Unable to verify the partition has been added to the transaction. Underlying error: "
                + error;
    return new AppendResult(told, message, List.of(), -1, -1, -1, -1, false);
  }

  /** Maps a coordinator error to one that producers of this version handle correctly. */
  private static ErrorCode toProducer(ErrorCode error, int version) {
    return error == ErrorCode.CONCURRENT_TRANSACTIONS && version >= ADDED_SINCE
        ? error
        : TxnErrors.ofCoordinator(error, version >= ABORTABLE_SINCE, ErrorCode.NOT_ENOUGH_REPLICAS);
  }
}
