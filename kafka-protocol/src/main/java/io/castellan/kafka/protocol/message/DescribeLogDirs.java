package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Returns the size, offset lag and future-replica flag of the replicas in each log directory.
 *
 * <p>API key 35, versions 0 to 5, flexible since version 2. Sent by admin clients.
 */
public final class DescribeLogDirs {

  private DescribeLogDirs() {}

  /**
   * The DescribeLogDirs request.
   *
   * @param topics the partitions to describe, or null for all
   */
  @Api(ApiKey.DESCRIBE_LOG_DIRS)
  public record Request(@Nullable List<DescribableLogDirTopic> topics) {

    /**
     * The per-topic data of the DescribeLogDirs request.
     *
     * @param partitions the partition indexes
     */
    public record DescribableLogDirTopic(String topic, List<Integer> partitions) {}
  }

  /**
   * The DescribeLogDirs response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param results one result per requested item
   */
  @Api(ApiKey.DESCRIBE_LOG_DIRS)
  public record Response(
      int throttleTimeMs, @Since(3) @Ignorable short errorCode, List<Result> results) {

    /**
     * The description of one log directory.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param logDir the directory's absolute path
     * @param topics the topics in this directory
     * @param totalBytes the size of the volume in bytes, or -1
     * @param usableBytes the free bytes of the volume, or -1
     * @param isCordoned whether the directory is cordoned, so that no new replicas are placed in it
     */
    public record Result(
        short errorCode,
        String logDir,
        List<Topic> topics,
        @Since(4) @Ignorable @Default("-1") long totalBytes,
        @Since(4) @Ignorable @Default("-1") long usableBytes,
        @Since(5) @Ignorable boolean isCordoned) {}

    /** The per-topic data of the DescribeLogDirs response. */
    public record Topic(String name, List<Partition> partitions) {}

    /**
     * The per-partition data of the DescribeLogDirs response.
     *
     * @param partitionSize the total size of the replica's log segments in bytes
     * @param offsetLag how far the replica is behind, in offsets
     * @param isFutureKey whether this is a future replica, being moved from another log directory
     */
    public record Partition(
        int partitionIndex, long partitionSize, long offsetLag, boolean isFutureKey) {}
  }
}
