package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.NullableSince;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Returns the brokers, controller, topics and partitions of the cluster. May auto-create topics.
 *
 * <p>API key 3, versions 0 to 13, flexible since version 9. Sent by clients.
 */
public final class Metadata {

  private Metadata() {}

  /**
   * The Metadata request.
   *
   * @param topics the topics to describe: null for all since version 1, an empty list for all in
   *     version 0
   * @param allowAutoTopicCreation whether topics that do not exist may be created
   * @param includeClusterAuthorizedOperations whether to include the client's authorized cluster
   *     operations
   * @param includeTopicAuthorizedOperations whether to include the client's authorized operations
   *     for each topic
   */
  @Api(ApiKey.METADATA)
  public record Request(
      @NullableSince(1) @Nullable List<Topic> topics,
      @Since(4) @Default("true") boolean allowAutoTopicCreation,
      @Since(8) @Until(11) boolean includeClusterAuthorizedOperations,
      @Since(8) boolean includeTopicAuthorizedOperations) {

    /**
     * The per-topic data of the Metadata request.
     *
     * @param topicId the topic id, or zero if there is none
     * @param name the topic's name, or null if the id is given
     */
    public record Topic(
        @Since(10) @Ignorable Uuid topicId, @NullableSince(10) @Nullable String name) {}
  }

  /**
   * The Metadata response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param brokers the live brokers
   * @param clusterId the id of the cluster, or null
   * @param controllerId the id of the controller, or -1
   * @param clusterAuthorizedOperations a bit field of the client's authorized cluster operations,
   *     or {@code Integer.MIN_VALUE} if not requested
   * @param errorCode the top-level {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.METADATA)
  public record Response(
      @Since(3) @Ignorable int throttleTimeMs,
      List<Broker> brokers,
      @Since(2) @Ignorable @Default("null") @Nullable String clusterId,
      @Since(1) @Ignorable @Default("-1") int controllerId,
      List<Topic> topics,
      @Since(8) @Until(11) @Default("-2147483648") int clusterAuthorizedOperations,
      @Since(13) @Ignorable short errorCode) {

    /**
     * A broker in the Metadata response.
     *
     * @param host the host that clients connect to
     * @param port the port that clients connect to
     * @param rack the broker's rack, or null
     */
    public record Broker(
        int nodeId,
        String host,
        int port,
        @Since(1) @Ignorable @Default("null") @Nullable String rack) {}

    /**
     * The per-topic data of the Metadata response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param name the topic name, or null for an unknown topic id
     * @param topicId the topic id, or zero if there is none
     * @param isInternal whether the topic is internal, such as {@code __consumer_offsets}
     * @param topicAuthorizedOperations a bit field of the client's authorized topic operations, or
     *     {@code Integer.MIN_VALUE} if not requested
     */
    // This struct needs its own {@code @Versions} annotation, because a topic's metadata is also
    // serialized separately from a Metadata response. The range must match that of the response.
    @Versions(last = 13, flexibleSince = 9)
    public record Topic(
        short errorCode,
        @NullableSince(12) @Nullable String name,
        @Since(10) @Ignorable Uuid topicId,
        @Since(1) @Ignorable boolean isInternal,
        List<Partition> partitions,
        @Since(8) @Default("-2147483648") int topicAuthorizedOperations) {}

    /**
     * The per-partition data of the Metadata response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param leaderId the leader's broker id, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     * @param replicaNodes the assigned replicas, preferred leader first
     * @param isrNodes the in-sync replicas
     * @param offlineReplicas the replicas whose broker or log directory is down
     */
    public record Partition(
        short errorCode,
        int partitionIndex,
        int leaderId,
        @Since(7) @Ignorable @Default("-1") int leaderEpoch,
        List<Integer> replicaNodes,
        List<Integer> isrNodes,
        @Since(5) @Ignorable List<Integer> offlineReplicas) {}
  }
}
