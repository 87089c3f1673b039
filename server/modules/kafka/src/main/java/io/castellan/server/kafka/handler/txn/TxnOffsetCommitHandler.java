package io.castellan.server.kafka.handler.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.TxnOffsetCommit;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.ConsumerOffsetsTopic;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.handler.LegacyTransactionErrorMapper;
import io.castellan.server.kafka.handler.group.OffsetCommitBatch;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.txn.core.TxnPartitionVerifier;
import io.castellan.server.kafka.txn.core.TxnProducer;
import io.castellan.server.lane.Clock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Handles TxnOffsetCommit: stores a group's offsets, which take effect when the producer's
 * transaction commits (KIP-98).
 *
 * <p>Versions 0 to 6. Version 2 adds leader epochs, and its clients handle {@code
 * COORDINATOR_LOAD_IN_PROGRESS}. Version 3 identifies the consuming member, so that a fenced one is
 * rejected (KIP-447). Version 4 adds {@code TRANSACTION_ABORTABLE}. From version 5 the broker, not
 * the client, adds the offsets partition to the transaction (KIP-890). Version 6 uses topic IDs and
 * has a separate error for a stale member epoch (KIP-1319).
 */
public final class TxnOffsetCommitHandler
    implements KafkaApiHandler<TxnOffsetCommit.Request, TxnOffsetCommit.Response> {
  private static final int LOADING_SINCE = 2;
  private static final int ABORTABLE_SINCE = 4;
  private static final int ADDED_SINCE = 5;
  private static final int IDS_SINCE = 6;
  private static final int EPOCHS_SINCE = 6;
  private static final long DEFAULT_RETENTION = -1;

  private final CoordinatorRouter<GroupCoordinatorShard> groups;
  private final Supplier<ClusterImage> cluster;
  private final Clock clock;
  private final TxnPartitionVerifier partitionVerifier;
  private final BooleanSupplier verificationEnabled;

  /**
   * Creates the handler.
   *
   * @param partitionVerifier adds partitions to transactions, or verifies that they were added
   * @param verificationEnabled the value of {@code transaction.partition.verification.enable}:
   *     whether to verify partitions that the client has added itself
   */
  public TxnOffsetCommitHandler(
      CoordinatorRouter<GroupCoordinatorShard> groups,
      Supplier<ClusterImage> cluster,
      Clock clock,
      TxnPartitionVerifier partitionVerifier,
      BooleanSupplier verificationEnabled) {
    this.partitionVerifier = partitionVerifier;
    this.verificationEnabled = verificationEnabled;
    this.groups = groups;
    this.cluster = cluster;
    this.clock = clock;
  }

  @Override
  public void handle(
      RequestContext context,
      TxnOffsetCommit.Request request,
      KafkaRequestResponder<TxnOffsetCommit.Response> responder) {
    boolean byId = context.version() >= IDS_SINCE;
    ClusterImage image = cluster.get();
    OffsetCommitBatch batch =
        new OffsetCommitBatch(
            context, () -> image, byId, request.groupId(), request.transactionalId());
    long nowMs = clock.wallClockMs();
    for (TxnOffsetCommit.Request.Topic topic : request.topics()) {
      batch.addTopic(
          topic.name(),
          topic.topicId(),
          topic.partitions(),
          TxnOffsetCommit.Request.Partition::partitionIndex,
          partition -> toCommittedOffset(partition, nowMs));
    }
    Runnable respond = () -> responder.send(encode(batch));
    if (request.groupId().isEmpty()) {
      batch.failAll(ErrorCode.INVALID_GROUP_ID);
      respond.run();
      return;
    }
    if (batch.isEmpty()) {
      respond.run();
      return;
    }
    OffsetCommitterIdentity committer =
        new OffsetCommitterIdentity(
            request.memberId(),
            request.groupInstanceId(),
            request.generationIdOrMemberEpoch(),
            true,
            context.version() >= EPOCHS_SINCE);
    CoordinatorResult.Producer producer =
        new CoordinatorResult.Producer(request.producerId(), request.producerEpoch());
    Consumer<ErrorCode> onError =
        error -> {
          batch.fail(toClientError(error, context.version()));
          respond.run();
        };
    TopicImage offsetsTopic = image.topic(ConsumerOffsetsTopic.NAME);
    if (offsetsTopic == null) {
      // __consumer_offsets is missing from this broker's metadata, so this broker coordinates no
      // group. Return NOT_COORDINATOR, because another broker may have newer metadata.
      onError.accept(ErrorCode.NOT_COORDINATOR);
      return;
    }
    ensureInTransaction(
        context.version(),
        request,
        offsetsTopic,
        error -> {
          if (error == ErrorCode.NONE) {
            batch.commit(groups, committer, producer, respond, onError);
          } else {
            onError.accept(
                LegacyTransactionErrorMapper.fromCoordinator(
                    error,
                    context.version() >= ABORTABLE_SINCE,
                    ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
          }
        });
  }

  /** Adds the group's offsets partition to the transaction, or verifies that it was added. */
  private void ensureInTransaction(
      int version,
      TxnOffsetCommit.Request request,
      TopicImage offsets,
      Consumer<ErrorCode> callback) {
    TopicPartition partition =
        new TopicPartition(
            ConsumerOffsetsTopic.NAME,
            CoordinatorRouter.partitionOf(request.groupId(), offsets.partitions().size()));
    TxnProducer producer =
        new TxnProducer(request.transactionalId(), request.producerId(), request.producerEpoch());
    if (version >= ADDED_SINCE) {
      partitionVerifier.add(producer, partition, callback);
    } else if (verificationEnabled.getAsBoolean()) {
      partitionVerifier.verify(producer, partition, callback);
    } else {
      callback.accept(ErrorCode.NONE);
    }
  }

  /**
   * Replaces COORDINATOR_LOAD_IN_PROGRESS with COORDINATOR_NOT_AVAILABLE for clients before 2.3,
   * which cannot handle the former (KAFKA-7296).
   */
  private static ErrorCode toClientError(ErrorCode error, int version) {
    return error == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS && version < LOADING_SINCE
        ? ErrorCode.COORDINATOR_NOT_AVAILABLE
        : error;
  }

  private static CommittedOffset toCommittedOffset(
      TxnOffsetCommit.Request.Partition partition, long nowMs) {
    String metadata = partition.committedMetadata();
    return new CommittedOffset(
        partition.committedOffset(),
        partition.committedLeaderEpoch(),
        metadata == null ? "" : metadata,
        nowMs,
        DEFAULT_RETENTION);
  }

  private static TxnOffsetCommit.Response encode(OffsetCommitBatch batch) {
    return new TxnOffsetCommit.Response(
        0,
        batch.results(
            TxnOffsetCommit.Response.Partition::new, TxnOffsetCommit.Response.Topic::new));
  }
}
