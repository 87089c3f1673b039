package io.castellan.server.kafka.tier.metadata;

import io.castellan.server.lane.Failures;
import io.castellan.server.lane.Lane;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** The failures and the backoff of one repeated request. Owned by a lane. */
final class RequestRetry {
  static final long BACKOFF_MS = 100;

  /** A failure that ends sooner, as during a leader election, is not worth a report. */
  private static final long GRACE_MS = 3_000;

  private static final long MAX_BACKOFF_MS = 2_000;

  private final Lane lane;
  private @Nullable String cause;
  private long firstFailureMs;
  private long dueMs = Long.MIN_VALUE;
  private int sentTo = -1;
  private @Nullable Long offset;

  RequestRetry(Lane lane) {
    this.lane = lane;
  }

  /**
   * Sends a request for an offset if it is due, and returns the offset once it is known. A request
   * in flight is not waited for if the partition has a new leader.
   */
  @Nullable Long poll(int leader, IntFunction<CompletableFuture<Long>> send) {
    if (offset != null || !isDue()) {
      return offset;
    }
    if (leader < 0) {
      sentTo = -1;
      failed("the partition has no leader");
    } else if (leader != sentTo) {
      sentTo = leader;
      var _ =
          send.apply(leader)
              .whenCompleteAsync((result, failure) -> onResponse(leader, result, failure), lane);
    }
    return null;
  }

  private void onResponse(int leader, @Nullable Long result, @Nullable Throwable failure) {
    if (offset != null) {
      return;
    }
    if (failure == null) {
      offset = result;
      succeeded();
    } else if (leader == sentTo) {
      sentTo = -1;
      failed(Failures.message(failure));
    }
  }

  boolean isDue() {
    return lane.clock().monotonicMs() >= dueMs;
  }

  /** Also ends the backoff, because no timer runs without a cause. */
  void succeeded() {
    cause = null;
    dueMs = Long.MIN_VALUE;
  }

  /** Delays the next attempt, by more the longer the failures have lasted. */
  void failed(String reason) {
    long nowMs = lane.clock().monotonicMs();
    if (cause == null) {
      firstFailureMs = nowMs;
    }
    cause = reason;
    dueMs = nowMs + Math.min(MAX_BACKOFF_MS, BACKOFF_MS + (nowMs - firstFailureMs) / 4);
  }

  /** Returns why the last attempt failed, or null. */
  @Nullable String cause() {
    return cause;
  }

  /** Like {@link #cause}, but null until the failures have lasted for a while. */
  @Nullable String lastingCause() {
    return lane.clock().monotonicMs() - firstFailureMs >= GRACE_MS ? cause : null;
  }
}
