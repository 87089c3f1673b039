package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.quota.ClientQuotaType;

/** Throttles clients that create or delete many partitions (KIP-599). */
final class ControllerMutationQuota {
  private static final ClientQuotaType KEY = ClientQuotaType.CONTROLLER_MUTATION_RATE;

  private ControllerMutationQuota() {}

  /**
   * Counts partition creations or deletions against the client's controller mutation quota.
   *
   * @param firstWithQuotaError the first API version that supports THROTTLING_QUOTA_EXCEEDED; older
   *     requests are served and then throttled
   * @throws InvalidAdminRequestException if the client is already over its quota
   */
  static void charge(RequestContext context, int partitions, int firstWithQuotaError)
      throws InvalidAdminRequestException {
    if (!context.quotas().hasQuota(KEY)) {
      return;
    }
    if (context.version() < firstWithQuotaError) {
      context.recordQuotaUsage(KEY, partitions);
      return;
    }
    if (context.recordQuotaUsage(KEY, 0) > 0) {
      throw new InvalidAdminRequestException(
          ErrorCode.THROTTLING_QUOTA_EXCEEDED, "The throttling quota has been exceeded.");
    }
    context
        .quotas()
        .recordAndGetThrottleMs(KEY, context.principal().name(), context.clientId(), partitions);
  }
}
