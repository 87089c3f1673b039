package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.CommitOffsetsRequest;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.handler.TopicNameOrId;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafkaclient.CopyFence;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The offsets of one OffsetCommit or TxnOffsetCommit request. It authorizes and checks each
 * partition, commits the valid ones together, and reports one error code per partition.
 */
public final class OffsetCommitBatch {
  /** Builds the response's entry for a topic. */
  public interface TopicEncoder<T, P> {
    T encode(String name, Uuid topicId, List<P> partitions);
  }

  private record Topic(String name, Uuid id, List<Integer> partitions) {}

  private final RequestContext context;
  private final Supplier<ClusterImage> cluster;
  private final ClusterImage image;
  private final boolean byId;
  private final String groupId;
  private final @Nullable String transactionalId;
  private final List<Topic> topics = new ArrayList<>();

  /** One entry per partition, in request order. Those with {@code NONE} are in {@link #offsets}. */
  private final List<ErrorCode> errors = new ArrayList<>();

  private final List<CommitOffsetsRequest.Offset> offsets = new ArrayList<>();

  /**
   * Creates an empty batch.
   *
   * @param byId whether the request version identifies topics by ID
   * @param transactionalId null for OffsetCommit
   */
  public OffsetCommitBatch(
      RequestContext context,
      Supplier<ClusterImage> cluster,
      boolean byId,
      String groupId,
      @Nullable String transactionalId) {
    this.context = context;
    this.cluster = cluster;
    this.image = cluster.get();
    this.byId = byId;
    this.groupId = groupId;
    this.transactionalId = transactionalId;
  }

  public <P> void addTopic(
      String name,
      Uuid topicId,
      List<P> partitions,
      Function<P, Integer> indexOf,
      Function<P, CommittedOffset> offsetOf) {
    topics.add(new Topic(name, topicId, partitions.stream().map(indexOf).toList()));
    TopicNameOrId topic = TopicNameOrId.of(image, byId, name, topicId);
    ErrorCode denial = authorize(topic.name());
    for (P partition : partitions) {
      int index = indexOf.apply(partition);
      ErrorCode error = denial == ErrorCode.NONE ? topic.check(image, index) : denial;
      errors.add(error);
      if (error == ErrorCode.NONE) {
        offsets.add(
            new CommitOffsetsRequest.Offset(
                new TopicPartition(topic.nameOrEmpty(), index), offsetOf.apply(partition)));
      }
    }
  }

  private ErrorCode authorize(@Nullable String topic) {
    if (transactionalId != null
        && !context.authorizeTransactionalId(KafkaAclOperation.WRITE, transactionalId)) {
      return ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }
    if (!context.authorizeGroup(KafkaAclOperation.READ, groupId)) {
      return ErrorCode.GROUP_AUTHORIZATION_FAILED;
    }
    return topic == null || context.authorizeTopic(KafkaAclOperation.READ, topic)
        ? ErrorCode.NONE
        : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  /** Returns whether no partition is valid. */
  public boolean isEmpty() {
    return offsets.isEmpty();
  }

  boolean isGroupDenied() {
    return errors.contains(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }

  /**
   * Commits the valid partitions.
   *
   * @param respond runs once each of them has the coordinator's result
   * @param onError called instead if the coordinator is not available
   */
  public void commit(
      CoordinatorRouter<GroupCoordinatorShard> groups,
      OffsetCommitterIdentity committer,
      CoordinatorResult.@Nullable Producer producer,
      Runnable respond,
      Consumer<ErrorCode> onError) {
    CommitOffsetsRequest request = new CommitOffsetsRequest(committer, producer, offsets);
    Consumer<List<ErrorCode>> whenCommitted =
        results -> {
          Iterator<ErrorCode> next = results.iterator();
          errors.replaceAll(error -> error == ErrorCode.NONE ? next.next() : error);
          respond.run();
        };
    groups.submitBrief(
        groupId,
        (shard, nowMs, out) -> {
          if (isFenced()) {
            out.respond(
                whenCommitted, Collections.nCopies(offsets.size(), ErrorCode.POLICY_VIOLATION));
          } else {
            shard.commit(groupId, request, whenCommitted, nowMs, out);
          }
        },
        onError);
  }

  /**
   * Runs on the coordinator's lane, so that no commit after a promotion can come before this one.
   */
  private boolean isFenced() {
    return context.clientId().equals(CopyFence.CLIENT_ID)
        && offsets.stream()
            .anyMatch(offset ->
                context.isFencedFrom(cluster.get().topicConfig(offset.partition().topic())));
  }

  /** Gives the error to the partitions that have none of their own. */
  public void fail(ErrorCode error) {
    errors.replaceAll(own -> own == ErrorCode.NONE ? error : own);
  }

  public void failAll(ErrorCode error) {
    Collections.fill(errors, error);
  }

  /** Returns the results in the order and shape of the request. */
  public <T, P> List<T> results(
      BiFunction<Integer, Short, P> partitionEncoder, TopicEncoder<T, P> topicEncoder) {
    Iterator<ErrorCode> next = errors.iterator();
    List<T> results = new ArrayList<>();
    for (Topic topic : topics) {
      List<P> partitions = new ArrayList<>();
      for (int index : topic.partitions) {
        partitions.add(partitionEncoder.apply(index, next.next().code()));
      }
      results.add(topicEncoder.encode(topic.name, topic.id, partitions));
    }
    return results;
  }
}
