package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.admin.AdminValidationException;
import io.castellan.server.kafka.network.RequestLimits;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the {@link RequestLimits} on the changes that one request makes in ZooKeeper. Each
 * instance belongs to one request.
 */
public final class AdminChangeLimiter {
  private long newPartitions;

  /**
   * Returns the error for every entry of a request that changes this many resources, or null if
   * that is within the limit.
   */
  public static @Nullable AdminError checkResources(int count) {
    String limitViolation = RequestLimits.get().checkChanges(count);
    return limitViolation == null
        ? null
        : new AdminError(ErrorCode.POLICY_VIOLATION, limitViolation);
  }

  /**
   * Returns the error for the config resource at an index of the request, or null if it may be
   * altered.
   */
  public static @Nullable AdminError checkConfigResource(
      RequestDeduplicator<?> resources, int index) {
    return resources.isRepeated(index)
        ? new AdminError(ErrorCode.INVALID_REQUEST, "Each resource must appear at most once.")
        : checkResources(resources.distinct().size());
  }

  /**
   * Counts new partitions before their replicas are placed, since placement uses memory for each.
   *
   * @throws AdminValidationException if the request would then create too many partitions
   */
  public void addPartitions(long count) throws AdminValidationException {
    long sum = newPartitions + Math.max(0, count);
    String limitViolation = RequestLimits.get().checkNewPartitions(sum);
    if (limitViolation != null) {
      throw new AdminValidationException(ErrorCode.INVALID_PARTITIONS, limitViolation);
    }
    newPartitions = sum;
  }
}
