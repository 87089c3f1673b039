package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;

/**
 * Writes transaction commit or abort markers to partitions.
 *
 * <p>API key 27, versions 0 to 2, flexible since version 1. Sent by transaction coordinators to
 * brokers.
 */
public final class WriteTxnMarkers {

  private WriteTxnMarkers() {}

  /**
   * The WriteTxnMarkers request.
   *
   * @param markers one entry per transaction
   */
  @Api(ApiKey.WRITE_TXN_MARKERS)
  public record Request(List<WritableTxnMarker> markers) {

    /**
     * The commit or abort marker of one transaction.
     *
     * @param producerId the producer id, or -1
     * @param producerEpoch the producer epoch, which fences older instances of the producer, or -1
     * @param transactionResult true for a commit, false for an abort
     * @param transactionVersion the version of the transaction protocol (KIP-890)
     */
    public record WritableTxnMarker(
        long producerId,
        short producerEpoch,
        boolean transactionResult,
        List<WritableTxnMarkerTopic> topics,
        int coordinatorEpoch,
        @Since(2) @Ignorable byte transactionVersion) {}

    /**
     * The per-topic data of the WriteTxnMarkers request.
     *
     * @param partitionIndexes the partition indexes
     */
    public record WritableTxnMarkerTopic(String name, List<Integer> partitionIndexes) {}
  }

  /**
   * The WriteTxnMarkers response.
   *
   * @param markers one entry per transaction
   */
  @Api(ApiKey.WRITE_TXN_MARKERS)
  public record Response(List<WritableTxnMarkerResult> markers) {

    /**
     * The result of writing one transaction's markers.
     *
     * @param producerId the producer id, or -1
     */
    public record WritableTxnMarkerResult(
        long producerId, List<WritableTxnMarkerTopicResult> topics) {}

    /** The per-topic data of the WriteTxnMarkers response. */
    public record WritableTxnMarkerTopicResult(
        String name, List<WritableTxnMarkerPartitionResult> partitions) {}

    /**
     * The per-partition data of the WriteTxnMarkers response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record WritableTxnMarkerPartitionResult(int partitionIndex, short errorCode) {}
  }
}
