package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Uint16;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a piece of a snapshot of the metadata log (KIP-630).
 *
 * <p>API key 59, versions 0 to 1, flexible since version 0. Sent by brokers and voters to the
 * leader.
 */
public final class FetchSnapshot {

  private FetchSnapshot() {}

  /**
   * The FetchSnapshot request.
   *
   * @param replicaId the sender's node id
   */
  @Api(ApiKey.FETCH_SNAPSHOT)
  public record Request(
      @Tag(0) @Default("null") @Nullable String clusterId,
      @Default("-1") int replicaId,
      @Default("0x7fffffff") int maxBytes,
      List<TopicSnapshot> topics) {

    /** The per-topic data of the FetchSnapshot request. */
    public record TopicSnapshot(String name, List<PartitionSnapshot> partitions) {}

    /**
     * The per-partition data of the FetchSnapshot request.
     *
     * @param position the position in the snapshot file, in bytes
     */
    public record PartitionSnapshot(
        int partition,
        int currentLeaderEpoch,
        SnapshotId snapshotId,
        long position,
        @Since(1) @Tag(0) @Ignorable Uuid replicaDirectoryId) {}

    /** A snapshot's end offset, exclusive, and the epoch of its last record. */
    public record SnapshotId(long endOffset, int epoch) {}
  }

  /**
   * The FetchSnapshot response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.FETCH_SNAPSHOT)
  public record Response(
      @Ignorable int throttleTimeMs,
      short errorCode,
      List<TopicSnapshot> topics,
      @Since(1) @Tag(0) List<NodeEndpoint> nodeEndpoints) {

    /** The per-topic data of the FetchSnapshot response. */
    public record TopicSnapshot(String name, List<PartitionSnapshot> partitions) {}

    /** The address of the leader. */
    public record NodeEndpoint(int nodeId, String host, @Uint16 int port) {}

    /**
     * The per-partition data of the FetchSnapshot response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param size the size of the whole snapshot, in bytes
     * @param position the position in the snapshot file, in bytes
     * @param unalignedRecords a piece of the file, which may start and end inside a batch
     */
    public record PartitionSnapshot(
        int index,
        short errorCode,
        SnapshotId snapshotId,
        @Tag(0) LeaderIdAndEpoch currentLeader,
        long size,
        long position,
        RecordsPayload unalignedRecords) {}

    /** A snapshot's end offset, exclusive, and the epoch of its last record. */
    public record SnapshotId(long endOffset, int epoch) {}

    /** The leader that the responder knows. */
    public record LeaderIdAndEpoch(int leaderId, int leaderEpoch) {}
  }
}
