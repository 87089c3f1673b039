package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.RequestLimits;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.admin.RefusedException;
import org.jspecify.annotations.Nullable;

/** Applies the {@link RequestLimits} on what one request changes in ZooKeeper. Of one request. */
final class ChangeBudget {
  private long newPartitions;

  /** The error for every entry of a request that changes so many resources; null if it may. */
  static @Nullable AdminError checkResources(int count) {
    String excess = RequestLimits.get().checkChanges(count);
    return excess == null ? null : new AdminError(ErrorCode.POLICY_VIOLATION, excess);
  }

  /** Why the config resource at an index of a request is not altered; null if it may be. */
  static @Nullable AdminError checkConfigResource(Repeats<?> resources, int index) {
    return resources.isRepeated(index)
        ? new AdminError(ErrorCode.INVALID_REQUEST, "Each resource must appear at most once.")
        : checkResources(resources.distinct().size());
  }

  /**
   * Counts partitions before their replicas are placed, which costs memory for each.
   *
   * @throws RefusedException if the request would create too many with these
   */
  void addPartitions(long count) throws RefusedException {
    long sum = newPartitions + Math.max(0, count);
    String excess = RequestLimits.get().checkNewPartitions(sum);
    if (excess != null) {
      throw new RefusedException(ErrorCode.INVALID_PARTITIONS, excess);
    }
    newPartitions = sum;
  }
}
