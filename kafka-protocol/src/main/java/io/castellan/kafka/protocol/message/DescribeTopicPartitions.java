package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes topics and their partitions one page at a time, including eligible leader replicas.
 *
 * <p>API key 75, version 0, flexible since version 0. Sent by admin clients.
 */
public final class DescribeTopicPartitions {

  private DescribeTopicPartitions() {}

  /**
   * The DescribeTopicPartitions request.
   *
   * @param responsePartitionLimit the maximum number of partitions in the response
   * @param cursor the position to resume from, or null for the first page
   */
  @Api(ApiKey.DESCRIBE_TOPIC_PARTITIONS)
  public record Request(
      List<TopicRequest> topics,
      @Default("2000") int responsePartitionLimit,
      @Default("null") @Nullable Cursor cursor) {

    /** The per-topic data of the DescribeTopicPartitions request. */
    public record TopicRequest(String name) {}

    /**
     * A pagination cursor: the topic and partition at which the next page starts.
     *
     * @param topicName the topic to resume from
     * @param partitionIndex the partition to resume from
     */
    public record Cursor(String topicName, int partitionIndex) {}
  }

  /**
   * The DescribeTopicPartitions response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param nextCursor the start of the next page, or null on the last page
   */
  @Api(ApiKey.DESCRIBE_TOPIC_PARTITIONS)
  public record Response(
      @Ignorable int throttleTimeMs,
      List<Topic> topics,
      @Default("null") @Nullable Cursor nextCursor) {

    /**
     * The per-topic data of the DescribeTopicPartitions response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param topicId the topic id, or zero if there is none
     * @param isInternal whether the topic is internal, such as {@code __consumer_offsets}
     * @param topicAuthorizedOperations a bit field of the client's authorized topic operations, or
     *     {@code Integer.MIN_VALUE} if not requested
     */
    public record Topic(
        short errorCode,
        @Nullable String name,
        @Ignorable Uuid topicId,
        @Ignorable boolean isInternal,
        List<Partition> partitions,
        @Default("-2147483648") int topicAuthorizedOperations) {}

    /** A pagination cursor: the topic and partition at which the next page starts. */
    public record Cursor(String topicName, int partitionIndex) {}

    /**
     * The per-partition data of the DescribeTopicPartitions response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param leaderId the leader's broker id, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     * @param replicaNodes the assigned replicas, preferred leader first
     * @param isrNodes the in-sync replicas
     * @param eligibleLeaderReplicas the replicas outside the ISR that are still eligible to become
     *     leader (KIP-966), or null
     * @param lastKnownElr the last known eligible leader replicas, or null
     * @param offlineReplicas the replicas whose broker or log directory is down
     */
    public record Partition(
        short errorCode,
        int partitionIndex,
        int leaderId,
        @Ignorable @Default("-1") int leaderEpoch,
        List<Integer> replicaNodes,
        List<Integer> isrNodes,
        @Default("null") @Nullable List<Integer> eligibleLeaderReplicas,
        @Default("null") @Nullable List<Integer> lastKnownElr,
        @Ignorable List<Integer> offlineReplicas) {}
  }
}
