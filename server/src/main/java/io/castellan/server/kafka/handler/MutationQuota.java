package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.admin.RefusedException;
import io.castellan.server.kafka.quota.QuotaKey;

/** Throttles clients that create or delete many partitions (KIP-599). */
final class MutationQuota {
  private static final QuotaKey KEY = QuotaKey.CONTROLLER_MUTATION_RATE;

  private MutationQuota() {}

  /**
   * Charges partitions that are about to be created or deleted to the client's quota.
   *
   * @param firstStrict the first version whose clients understand a quota error; older clients are
   *     served and then throttled
   * @throws RefusedException if the client is already over its quota
   */
  static void charge(RequestContext context, int partitions, int firstStrict)
      throws RefusedException {
    if (!context.quotas().limit(KEY)) {
      return;
    }
    if (context.version() < firstStrict) {
      context.charge(KEY, partitions);
      return;
    }
    if (context.charge(KEY, 0) > 0) {
      throw new RefusedException(
          ErrorCode.THROTTLING_QUOTA_EXCEEDED, "The throttling quota has been exceeded.");
    }
    context.quotas().use(KEY, context.principal().name(), context.clientId(), partitions);
  }
}
