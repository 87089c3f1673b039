package io.castellan.server.kafka.handler.produce;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.handler.LegacyTransactionErrorMapper;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.producer.VerificationGuard;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.txn.core.TxnPartitionVerifier;
import io.castellan.server.kafka.txn.core.TxnProducer;
import io.castellan.server.kafkaclient.ConditionalAppend;
import io.castellan.server.kafkaclient.CopyAppend;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends produced batches, with transaction verification (KIP-890).
 *
 * <p>A batch that would start a transaction in its partition is appended only after the coordinator
 * has confirmed that transaction. Otherwise a late batch could open a transaction that never ends.
 * Other batches need no verification.
 *
 * <p>Up to Produce version 11, clients add the partition to the transaction themselves. In later
 * versions, the broker's request to the coordinator also adds the partition.
 */
public final class TxnVerifyingBatchAppender {
  private static final int ABORTABLE_SINCE = 11;
  private static final int ADDED_SINCE = 12;

  private final TxnPartitionVerifier partitionVerifier;
  private final BooleanSupplier verificationEnabled;

  /**
   * Creates an appender.
   *
   * @param verificationEnabled the value of {@code transaction.partition.verification.enable}:
   *     whether to verify partitions that the client has added itself
   */
  public TxnVerifyingBatchAppender(
      TxnPartitionVerifier partitionVerifier, BooleanSupplier verificationEnabled) {
    this.partitionVerifier = partitionVerifier;
    this.verificationEnabled = verificationEnabled;
  }

  /**
   * The parameters of a Produce request that are needed to append one of its batches.
   *
   * @param onWritten runs at most once, after the batch is written to the local log and before it
   *     is replicated; the batch's buffer may then be released
   */
  record AppendOptions(
      RequestContext context,
      @Nullable String transactionalId,
      short acks,
      int timeoutMs,
      Runnable onWritten) {}

  /**
   * Appends the records. Called on the connection's event loop; {@code callback} may run on any
   * thread.
   */
  void append(
      PartitionHandle partition,
      ByteBuf records,
      AppendOptions options,
      Consumer<LogAppendResult> callback) {
    // A conditional append skips some checks, so only a broker may ask for it.
    if (ConditionalAppend.isRequested(records, options.context.clientId())
        && !options.context.authorizeCluster(KafkaAclOperation.CLUSTER_ACTION)) {
      callback.accept(errorResult(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, null));
      return;
    }
    if (CopyAppend.isRequested(records)
        && !options.context.authorizeTopic(
            KafkaAclOperation.ALTER, partition.topicPartition().topic())) {
      callback.accept(errorResult(ErrorCode.TOPIC_AUTHORIZATION_FAILED, null));
      return;
    }
    String transactionalId = options.transactionalId;
    RecordBatch batch = transactionalBatch(records);
    if (batch == null) {
      partition.append(append(records, options, null, callback), options.context.taskBatcher());
      return;
    }
    if (transactionalId == null) {
      callback.accept(errorResult(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, null));
      return;
    }
    boolean addsPartition = options.context.version() >= ADDED_SINCE;
    if (!addsPartition && !verificationEnabled.getAsBoolean()) {
      partition.append(append(records, options, null, callback), options.context.taskBatcher());
      return;
    }
    TxnProducer producer =
        new TxnProducer(transactionalId, batch.producerId(), batch.producerEpoch());
    VerificationGuard guard = new VerificationGuard();
    partition.append(
        append(
            records,
            options,
            guard,
            firstAttempt -> {
              if (!guard.isVerificationRequired()) {
                callback.accept(firstAttempt);
                return;
              }
              Consumer<ErrorCode> onCoordinatorResponse =
                  error -> {
                    if (error == ErrorCode.NONE) {
                      partition.append(append(records, options, guard, callback));
                    } else {
                      callback.accept(errorResult(error, options.context));
                    }
                  };
              if (addsPartition) {
                partitionVerifier.add(producer, partition.topicPartition(), onCoordinatorResponse);
              } else {
                partitionVerifier.verify(
                    producer, partition.topicPartition(), onCoordinatorResponse);
              }
            }),
        options.context.taskBatcher());
  }

  private static PartitionAppendRequest append(
      ByteBuf records,
      AppendOptions options,
      @Nullable VerificationGuard guard,
      Consumer<LogAppendResult> callback) {
    return new PartitionAppendRequest(
        records,
        ConditionalAppend.isRequested(records, options.context.clientId())
            ? AppendOrigin.RECORD_LOG
            : CopyAppend.isRequested(records) ? AppendOrigin.COPY : AppendOrigin.CLIENT,
        options.acks,
        options.timeoutMs,
        -1,
        guard,
        options.onWritten,
        callback);
  }

  /** Returns the first batch if it is transactional, otherwise null. */
  private static @Nullable RecordBatch transactionalBatch(ByteBuf records) {
    int index = records.readerIndex();
    if (records.readableBytes() < RecordBatch.HEADER_SIZE
        || records.getByte(index + RecordBatch.MAGIC_OFFSET) != RecordBatch.MAGIC) {
      return null;
    }
    RecordBatch batch = new RecordBatch().wrap(records, index);
    return batch.isTransactional() ? batch : null;
  }

  private static LogAppendResult errorResult(ErrorCode error, @Nullable RequestContext context) {
    ErrorCode clientError = context == null ? error : toProducerError(error, context.version());
    String message =
        clientError == error
            ? null
            : "Unable to verify the partition has been added to the transaction. Underlying error: "
                + error;
    return new LogAppendResult(clientError, message, List.of(), -1, -1, -1, -1, false);
  }

  /**
   * Maps a transaction coordinator error to one that a client of this Produce version handles
   * correctly.
   */
  private static ErrorCode toProducerError(ErrorCode error, int version) {
    return error == ErrorCode.CONCURRENT_TRANSACTIONS && version >= ADDED_SINCE
        ? error
        : LegacyTransactionErrorMapper.fromCoordinator(
            error, version >= ABORTABLE_SINCE, ErrorCode.NOT_ENOUGH_REPLICAS);
  }
}
