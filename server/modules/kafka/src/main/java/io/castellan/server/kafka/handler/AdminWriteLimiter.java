package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.network.KafkaResourceLimits;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the {@link KafkaResourceLimits} on the changes that one request makes in the metadata.
 * Each instance belongs to one request.
 */
public final class AdminWriteLimiter {
  private static final String TOO_MANY_PARTITIONS =
      "Excessively large number of partitions per request.";

  /** Apache Kafka's limit. Below it the cause is a limit of this node, which the message names. */
  private static final int APACHE_MAX_PARTITIONS = 10_000;

  private final boolean kraft;
  private long newPartitions;

  /** Creates the limiter of a request for new partitions, whose errors depend on the mode. */
  public AdminWriteLimiter(boolean kraft) {
    this.kraft = kraft;
  }

  /** Like {@link #checkResources}, for new topics. */
  public @Nullable KafkaAdminApiError checkTopics(int count) {
    KafkaAdminApiError error = checkResources(count);
    return error != null && kraft && count > APACHE_MAX_PARTITIONS
        ? new KafkaAdminApiError(error.code(), TOO_MANY_PARTITIONS)
        : error;
  }

  /**
   * Checks that an admin request does not change too many resources at once. Returns the error to
   * report for every entry of the request, or null if the count is within the limit.
   */
  public static @Nullable KafkaAdminApiError checkResources(int count) {
    String limitViolation = KafkaResourceLimits.get().checkChanges(count);
    return limitViolation == null
        ? null
        : new KafkaAdminApiError(ErrorCode.POLICY_VIOLATION, limitViolation);
  }

  /**
   * Checks the config resource at the given index of a request. Returns an error if the resource is
   * listed twice or the request changes too many resources, and null otherwise.
   */
  public static @Nullable KafkaAdminApiError checkConfigResource(
      RequestDeduplicator<?> resources, int index) {
    return resources.isRepeated(index)
        ? new KafkaAdminApiError(
            ErrorCode.INVALID_REQUEST, "Each resource must appear at most once.")
        : checkResources(resources.distinct().size());
  }

  /**
   * Adds to the number of partitions that the request creates. Call this before assigning replicas,
   * because the assignment allocates memory for each partition.
   *
   * @throws InvalidAdminRequestException if the request would then create too many partitions
   */
  public void addPartitions(long count) throws InvalidAdminRequestException {
    long sum = newPartitions + Math.max(0, count);
    String limitViolation = KafkaResourceLimits.get().checkNewPartitions(sum);
    if (limitViolation != null) {
      throw kraft
          ? new InvalidAdminRequestException(
              ErrorCode.POLICY_VIOLATION,
              sum > APACHE_MAX_PARTITIONS ? TOO_MANY_PARTITIONS : limitViolation)
          : new InvalidAdminRequestException(ErrorCode.INVALID_PARTITIONS, limitViolation);
    }
    newPartitions = sum;
  }
}
