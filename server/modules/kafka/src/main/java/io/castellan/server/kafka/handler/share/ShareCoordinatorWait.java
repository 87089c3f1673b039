package io.castellan.server.kafka.handler.share;

import io.castellan.server.kafka.group.share.ShareGroupStateClient;
import io.castellan.server.kafka.network.RequestContext;
import java.util.concurrent.TimeUnit;

/**
 * Lets an admin's request wait for share coordinators whose topic is being created or loaded. The
 * whole request is repeated, so that no late write follows a stale check of the group. Used by one
 * attempt at a time.
 */
final class ShareCoordinatorWait {
  static final String TIMED_OUT =
      "The share coordinator is not available. Check the partitions of __share_group_state.";

  private final RequestContext context;
  private final long deadlineNanos =
      System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ShareGroupStateClient.MAX_WAIT_MS);
  private int failures;

  ShareCoordinatorWait(RequestContext context) {
    this.context = context;
  }

  /** Schedules another attempt on the request's event loop, or returns false if the time is up. */
  boolean retry(Runnable attempt) {
    if (System.nanoTime() - deadlineNanos >= 0) {
      return false;
    }
    var _ =
        context
            .eventLoop()
            .schedule(
                attempt, ShareGroupStateClient.BACKOFF.delayMs(++failures), TimeUnit.MILLISECONDS);
    return true;
  }
}
