package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Commits consumer offsets as part of a transaction.
 *
 * <p>API key 28, versions 0 to 6, flexible since version 3. Sent by clients.
 */
public final class TxnOffsetCommit {

  private TxnOffsetCommit() {}

  /**
   * The TxnOffsetCommit request.
   *
   * @param producerId the producer id, or -1
   * @param producerEpoch the producer epoch, which fences older instances of the producer, or -1
   * @param generationIdOrMemberEpoch the generation of a classic group or the epoch of the member;
   *     -1 outside a group
   * @param memberId the member id, or empty if none has been assigned yet
   * @param groupInstanceId the {@code group.instance.id} of a static member, or null
   */
  @Api(ApiKey.TXN_OFFSET_COMMIT)
  public record Request(
      String transactionalId,
      String groupId,
      long producerId,
      short producerEpoch,
      @Since(3) @Default("-1") int generationIdOrMemberEpoch,
      @Since(3) String memberId,
      @Since(3) @Default("null") @Nullable String groupInstanceId,
      List<Topic> topics) {

    /**
     * The per-topic data of the TxnOffsetCommit request.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record Topic(
        @Until(6) @Ignorable String name,
        @Since(6) @Ignorable Uuid topicId,
        List<Partition> partitions) {}

    /**
     * The per-partition data of the TxnOffsetCommit request.
     *
     * @param committedOffset the next offset that the group will read
     * @param committedLeaderEpoch the leader epoch of the last record that was read, or -1
     * @param committedMetadata the client's metadata for the offset, or null
     */
    public record Partition(
        int partitionIndex,
        long committedOffset,
        @Since(2) @Ignorable @Default("-1") int committedLeaderEpoch,
        @Nullable String committedMetadata) {}
  }

  /**
   * The TxnOffsetCommit response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.TXN_OFFSET_COMMIT)
  public record Response(int throttleTimeMs, List<Topic> topics) {

    /**
     * The per-topic data of the TxnOffsetCommit response.
     *
     * @param topicId the topic id, or zero if there is none
     */
    public record Topic(
        @Until(6) @Ignorable String name,
        @Since(6) @Ignorable Uuid topicId,
        List<Partition> partitions) {}

    /**
     * The per-partition data of the TxnOffsetCommit response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record Partition(int partitionIndex, short errorCode) {}
  }
}
