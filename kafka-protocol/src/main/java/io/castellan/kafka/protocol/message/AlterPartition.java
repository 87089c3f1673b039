package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;

/**
 * Proposes a new ISR on behalf of a partition leader. Named AlterIsr in Kafka 2.7.
 *
 * <p>API key 56, versions 0 to 3, flexible since version 0. Sent by brokers to the controller.
 */
public final class AlterPartition {

  private AlterPartition() {}

  /**
   * The AlterPartition request.
   *
   * @param brokerEpoch the broker epoch (the zxid of its ZooKeeper registration), or -1
   */
  @Api(ApiKey.ALTER_PARTITION)
  public record Request(int brokerId, @Default("-1") long brokerEpoch, List<TopicData> topics) {

    /**
     * The per-topic data of the AlterPartition request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record TopicData(
        @Until(2) @Ignorable String topicName,
        @Since(2) @Ignorable Uuid topicId,
        List<PartitionData> partitions) {}

    /**
     * The per-partition data of the AlterPartition request.
     *
     * @param leaderEpoch the leader epoch, or -1 if unknown
     * @param newIsr the in-sync replicas
     * @param newIsrWithEpochs the in-sync replicas with their broker epochs (KIP-903)
     * @param leaderRecoveryState 1 while the leader is recovering from an unclean election,
     *     otherwise 0
     * @param partitionEpoch the partition epoch, which in ZooKeeper mode is the version of the
     *     partition state znode
     */
    public record PartitionData(
        int partitionIndex,
        int leaderEpoch,
        @Until(3) List<Integer> newIsr,
        @Since(3) List<BrokerState> newIsrWithEpochs,
        @Since(1) byte leaderRecoveryState,
        int partitionEpoch) {}

    /**
     * An ISR member and its broker epoch.
     *
     * @param brokerEpoch the broker epoch (the zxid of its ZooKeeper registration), or -1
     */
    public record BrokerState(int brokerId, @Default("-1") long brokerEpoch) {}
  }

  /**
   * The AlterPartition response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.ALTER_PARTITION)
  public record Response(int throttleTimeMs, short errorCode, List<TopicData> topics) {

    /**
     * The per-topic data of the AlterPartition response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record TopicData(
        @Until(2) @Ignorable String topicName,
        @Since(2) @Ignorable Uuid topicId,
        List<PartitionData> partitions) {}

    /**
     * The per-partition data of the AlterPartition response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param leaderId the leader's broker id, or -1
     * @param leaderEpoch the leader epoch, or -1 if unknown
     * @param isr the in-sync replicas
     * @param leaderRecoveryState 1 while the leader is recovering from an unclean election,
     *     otherwise 0
     * @param partitionEpoch the partition epoch, which in ZooKeeper mode is the version of the
     *     partition state znode
     */
    public record PartitionData(
        int partitionIndex,
        short errorCode,
        int leaderId,
        int leaderEpoch,
        List<Integer> isr,
        @Since(1) @Ignorable byte leaderRecoveryState,
        int partitionEpoch) {}
  }
}
