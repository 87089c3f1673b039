package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;

/**
 * Moves replicas between the log directories of one broker.
 *
 * <p>API key 34, versions 0 to 2, flexible since version 2. Sent by admin clients.
 */
public final class AlterReplicaLogDirs {

  private AlterReplicaLogDirs() {}

  /**
   * The AlterReplicaLogDirs request.
   *
   * @param dirs the destination log directories
   */
  @Api(ApiKey.ALTER_REPLICA_LOG_DIRS)
  public record Request(List<AlterReplicaLogDir> dirs) {

    /**
     * A destination log directory and the replicas to move to it.
     *
     * @param path the directory's absolute path
     */
    public record AlterReplicaLogDir(String path, List<AlterReplicaLogDirTopic> topics) {}

    /**
     * The per-topic data of the AlterReplicaLogDirs request.
     *
     * @param partitions the partition indexes
     */
    public record AlterReplicaLogDirTopic(String name, List<Integer> partitions) {}
  }

  /**
   * The AlterReplicaLogDirs response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param results one result per requested item
   */
  @Api(ApiKey.ALTER_REPLICA_LOG_DIRS)
  public record Response(int throttleTimeMs, List<AlterReplicaLogDirTopicResult> results) {

    /** The per-topic data of the AlterReplicaLogDirs response. */
    public record AlterReplicaLogDirTopicResult(
        String topicName, List<AlterReplicaLogDirPartitionResult> partitions) {}

    /**
     * The per-partition data of the AlterReplicaLogDirs response.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     */
    public record AlterReplicaLogDirPartitionResult(int partitionIndex, short errorCode) {}
  }
}
