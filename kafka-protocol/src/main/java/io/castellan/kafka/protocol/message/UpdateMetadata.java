package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Updates a broker's metadata cache.
 *
 * <p>API key 6, versions 0 to 8, flexible since version 6. Sent by the controller to brokers.
 */
public final class UpdateMetadata {

  private UpdateMetadata() {}

  /**
   * The UpdateMetadata request.
   *
   * @param controllerId the id of the controller, or -1
   * @param isKRaftController whether the sender is a KRaft controller
   * @param type 0 unknown, 1 incremental, 2 full
   * @param controllerEpoch the controller epoch, which fences earlier controllers
   * @param brokerEpoch the broker epoch (the zxid of its ZooKeeper registration), or -1
   * @param ungroupedPartitionStates the partitions as a flat list, used by older versions
   * @param liveBrokers the live brokers
   */
  @Api(ApiKey.UPDATE_METADATA)
  public record Request(
      int controllerId,
      @Since(8) boolean isKRaftController,
      @Since(8) @Tag(0) byte type,
      int controllerEpoch,
      @Since(5) @Ignorable @Default("-1") long brokerEpoch,
      @Until(5) List<PartitionState> ungroupedPartitionStates,
      @Since(5) List<TopicState> topicStates,
      List<Broker> liveBrokers) {

    /**
     * The per-partition data of the UpdateMetadata request.
     *
     * @param controllerEpoch the controller epoch, which fences earlier controllers
     * @param leader the leader's broker id, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     * @param isr the in-sync replicas
     * @param zkVersion the version of the partition's state znode
     * @param replicas the assigned replicas, preferred leader first
     * @param offlineReplicas the replicas whose broker or log directory is down
     */
    public record PartitionState(
        @Until(5) @Ignorable String topicName,
        int partitionIndex,
        int controllerEpoch,
        int leader,
        int leaderEpoch,
        List<Integer> isr,
        int zkVersion,
        List<Integer> replicas,
        @Since(4) @Ignorable List<Integer> offlineReplicas) {}

    /**
     * The per-topic data of the UpdateMetadata request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record TopicState(
        String topicName,
        @Since(7) @Ignorable Uuid topicId,
        List<PartitionState> partitionStates) {}

    /**
     * A live broker and its endpoints.
     *
     * @param endpoints the broker's listener endpoints
     * @param rack the broker's rack, or null
     */
    public record Broker(
        int id,
        @Until(1) @Ignorable String v0Host,
        @Until(1) @Ignorable int v0Port,
        @Since(1) @Ignorable List<Endpoint> endpoints,
        @Since(2) @Ignorable @Nullable String rack) {}

    /**
     * One listener endpoint of a broker.
     *
     * @param listener the listener's name
     * @param securityProtocol 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL
     */
    public record Endpoint(
        int port, String host, @Since(3) @Ignorable String listener, short securityProtocol) {}
  }

  /**
   * The UpdateMetadata response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.UPDATE_METADATA)
  public record Response(short errorCode) {}
}
