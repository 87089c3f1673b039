package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.TxnOffsetCommit;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.CommitRequest;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.OffsetsTopic;
import io.castellan.server.kafka.group.base.Committer;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.txn.TxnMembership;
import io.castellan.server.kafka.txn.TxnProducer;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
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
    implements Handler<TxnOffsetCommit.Request, TxnOffsetCommit.Response> {
  private static final int LOADING_SINCE = 2;
  private static final int ABORTABLE_SINCE = 4;
  private static final int ADDED_SINCE = 5;
  private static final int IDS_SINCE = 6;
  private static final int EPOCHS_SINCE = 6;
  private static final long USUAL_RETENTION = -1;

  private final KeyedShards<GroupShard> groups;
  private final Supplier<ClusterImage> cluster;
  private final Clock clock;
  private final TxnMembership membership;
  private final BooleanSupplier verifies;

  /**
   * Creates the handler.
   *
   * @param membership adds partitions to transactions, or verifies that they were added
   * @param verifies the value of {@code transaction.partition.verification.enable}: whether to
   *     verify partitions that the client has added itself
   */
  public TxnOffsetCommitHandler(
      KeyedShards<GroupShard> groups,
      Supplier<ClusterImage> cluster,
      Clock clock,
      TxnMembership membership,
      BooleanSupplier verifies) {
    this.membership = membership;
    this.verifies = verifies;
    this.groups = groups;
    this.cluster = cluster;
    this.clock = clock;
  }

  @Override
  public void handle(
      RequestContext context,
      TxnOffsetCommit.Request request,
      Answer<TxnOffsetCommit.Response> answer) {
    boolean byId = context.version() >= IDS_SINCE;
    ClusterImage image = cluster.get();
    long nowMs = clock.wallClockMs();
    List<ErrorCode> outcome = new ArrayList<>();
    List<CommitRequest.Offset> offsets = new ArrayList<>();
    for (TxnOffsetCommit.Request.Topic topic : request.topics()) {
      TopicNaming naming = TopicNaming.of(image, byId, topic.name(), topic.topicId());
      ErrorCode denied = denied(context, request, naming);
      for (TxnOffsetCommit.Request.Partition partition : topic.partitions()) {
        ErrorCode error =
            denied == ErrorCode.NONE ? naming.check(image, partition.partitionIndex()) : denied;
        outcome.add(error);
        if (error == ErrorCode.NONE) {
          offsets.add(
              new CommitRequest.Offset(
                  new TopicPartition(naming.nameOrEmpty(), partition.partitionIndex()),
                  committed(partition, nowMs)));
        }
      }
    }
    if (request.groupId().isEmpty()) {
      Collections.fill(outcome, ErrorCode.INVALID_GROUP_ID);
      answer.send(encode(request, outcome));
      return;
    }
    if (offsets.isEmpty()) {
      answer.send(encode(request, outcome));
      return;
    }
    CommitRequest commit =
        new CommitRequest(
            new Committer(
                request.memberId(),
                request.groupInstanceId(),
                request.generationIdOrMemberEpoch(),
                true,
                context.version() >= EPOCHS_SINCE),
            new Effects.Producer(request.producerId(), request.producerEpoch()),
            offsets);
    Consumer<List<ErrorCode>> whenCommitted =
        committed -> answer.send(encode(request, OffsetCommitHandler.merge(outcome, committed)));
    Consumer<ErrorCode> refused =
        error ->
            whenCommitted.accept(
                Collections.nCopies(offsets.size(), toClient(error, context.version())));
    TopicImage groupOffsets = image.topic(OffsetsTopic.NAME);
    if (groupOffsets == null) {
      // this broker coordinates no group, but another may have newer metadata
      refused.accept(ErrorCode.NOT_COORDINATOR);
      return;
    }
    withTransaction(
        context.version(),
        request,
        groupOffsets,
        error -> {
          if (error == ErrorCode.NONE) {
            groups.submitBrief(
                request.groupId(),
                (shard, shardNowMs, out) ->
                    shard.commit(request.groupId(), commit, whenCommitted, shardNowMs, out),
                refused);
          } else {
            refused.accept(
                TxnErrors.ofCoordinator(
                    error,
                    context.version() >= ABORTABLE_SINCE,
                    ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
          }
        });
  }

  /** Adds the group's offsets partition to the transaction, or verifies that it was added. */
  private void withTransaction(
      int version, TxnOffsetCommit.Request request, TopicImage offsets, Consumer<ErrorCode> then) {
    TopicPartition partition =
        new TopicPartition(
            OffsetsTopic.NAME,
            KeyedShards.partitionOf(request.groupId(), offsets.partitions().size()));
    TxnProducer producer =
        new TxnProducer(request.transactionalId(), request.producerId(), request.producerEpoch());
    if (version >= ADDED_SINCE) {
      membership.add(producer, partition, then);
    } else if (verifies.getAsBoolean()) {
      membership.verify(producer, partition, then);
    } else {
      then.accept(ErrorCode.NONE);
    }
  }

  /**
   * Maps COORDINATOR_LOAD_IN_PROGRESS for clients before 2.3, which cannot handle it (KAFKA-7296).
   */
  private static ErrorCode toClient(ErrorCode error, int version) {
    return error == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS && version < LOADING_SINCE
        ? ErrorCode.COORDINATOR_NOT_AVAILABLE
        : error;
  }

  private static ErrorCode denied(
      RequestContext context, TxnOffsetCommit.Request request, TopicNaming topic) {
    if (!context.mayWithTransaction(Operation.WRITE, request.transactionalId())) {
      return ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }
    if (!context.mayWithGroup(Operation.READ, request.groupId())) {
      return ErrorCode.GROUP_AUTHORIZATION_FAILED;
    }
    String name = topic.name();
    return name == null || context.mayWithTopic(Operation.READ, name)
        ? ErrorCode.NONE
        : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private static CommittedOffset committed(
      TxnOffsetCommit.Request.Partition partition, long nowMs) {
    String metadata = partition.committedMetadata();
    return new CommittedOffset(
        partition.committedOffset(),
        partition.committedLeaderEpoch(),
        metadata == null ? "" : metadata,
        nowMs,
        USUAL_RETENTION);
  }

  private static TxnOffsetCommit.Response encode(
      TxnOffsetCommit.Request request, List<ErrorCode> outcome) {
    List<TxnOffsetCommit.Response.Topic> topics = new ArrayList<>();
    int next = 0;
    for (TxnOffsetCommit.Request.Topic topic : request.topics()) {
      List<TxnOffsetCommit.Response.Partition> partitions = new ArrayList<>();
      for (TxnOffsetCommit.Request.Partition partition : topic.partitions()) {
        partitions.add(
            new TxnOffsetCommit.Response.Partition(
                partition.partitionIndex(), outcome.get(next++).code()));
      }
      topics.add(new TxnOffsetCommit.Response.Topic(topic.name(), topic.topicId(), partitions));
    }
    return new TxnOffsetCommit.Response(0, topics);
  }
}
