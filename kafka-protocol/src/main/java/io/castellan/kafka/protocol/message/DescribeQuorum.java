package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Uint16;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Returns the leader, voters and observers of the metadata quorum. Version 1 adds timestamps
 * (KIP-836), and version 2 adds the voters' addresses (KIP-853).
 *
 * <p>API key 55, versions 0 to 2, flexible since version 0. Sent by admin clients.
 */
public final class DescribeQuorum {

  private DescribeQuorum() {}

  /**
   * The DescribeQuorum request.
   *
   * @param topics the partitions to describe, which must be only {@code __cluster_metadata-0}
   */
  @Api(ApiKey.DESCRIBE_QUORUM)
  public record Request(List<Topic> topics) {

    /** The per-topic data of the DescribeQuorum request. */
    public record Topic(String topicName, List<Partition> partitions) {}

    /** The per-partition data of the DescribeQuorum request. */
    public record Partition(int partitionIndex) {}
  }

  /**
   * The DescribeQuorum response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param nodes the addresses of the voters
   */
  @Api(ApiKey.DESCRIBE_QUORUM)
  public record Response(
      short errorCode,
      @Since(2) @Ignorable @Nullable String errorMessage,
      List<Topic> topics,
      @Since(2) List<Node> nodes) {

    /** The per-topic data of the DescribeQuorum response. */
    public record Topic(String topicName, List<Partition> partitions) {}

    /**
     * The state of the quorum.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param leaderId the node id of the leader, or -1
     * @param highWatermark the position up to which the metadata is committed
     */
    public record Partition(
        int partitionIndex,
        short errorCode,
        @Since(2) @Ignorable @Nullable String errorMessage,
        int leaderId,
        int leaderEpoch,
        long highWatermark,
        List<ReplicaState> currentVoters,
        List<ReplicaState> observers) {}

    /**
     * The state of one voter or observer, as the leader knows it.
     *
     * @param logEndOffset the replica's position, or -1 if it is unknown
     * @param lastFetchTimestamp when the leader last heard from the replica, or -1
     * @param lastCaughtUpTimestamp when the replica last had all of the leader's records, or -1
     */
    public record ReplicaState(
        int replicaId,
        @Since(2) Uuid replicaDirectoryId,
        long logEndOffset,
        @Since(1) @Ignorable @Default("-1") long lastFetchTimestamp,
        @Since(1) @Ignorable @Default("-1") long lastCaughtUpTimestamp) {}

    /** A voter and its controller listeners. */
    public record Node(int nodeId, List<Listener> listeners) {}

    /** The address of a controller listener. */
    public record Listener(String name, String host, @Uint16 int port) {}
  }
}
