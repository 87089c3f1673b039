package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.network.KafkaRequestResourceLimits;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the {@link KafkaRequestResourceLimits} on the changes that one request makes in
 * ZooKeeper. Each instance belongs to one request.
 */
public final class AdminRequestZkWriteLimiter {
  private long newPartitions;

  /**
   * Returns the error for every entry of a request that changes this many resources, or null if
   * that is within the limit.
   */
  public static @Nullable KafkaAdminApiError checkResources(int count) {
    String limitViolation = KafkaRequestResourceLimits.get().checkChanges(count);
    return limitViolation == null
        ? null
        : new KafkaAdminApiError(ErrorCode.POLICY_VIOLATION, limitViolation);
  }

  /**
   * Returns the error for the config resource at an index of the request, or null if it may be
   * altered.
   */
  public static @Nullable KafkaAdminApiError checkConfigResource(
      RequestEntryDeduplicator<?> resources, int index) {
    return resources.isRepeated(index)
        ? new KafkaAdminApiError(
            ErrorCode.INVALID_REQUEST, "Each resource must appear at most once.")
        : checkResources(resources.distinct().size());
  }

  /**
   * Counts new partitions before their replicas are placed, since placement uses memory for each.
   *
   * @throws InvalidAdminRequestException if the request would then create too many partitions
   */
  public void addPartitions(long count) throws InvalidAdminRequestException {
    long sum = newPartitions + Math.max(0, count);
    String limitViolation = KafkaRequestResourceLimits.get().checkNewPartitions(sum);
    if (limitViolation != null) {
      throw new InvalidAdminRequestException(ErrorCode.INVALID_PARTITIONS, limitViolation);
    }
    newPartitions = sum;
  }
}
