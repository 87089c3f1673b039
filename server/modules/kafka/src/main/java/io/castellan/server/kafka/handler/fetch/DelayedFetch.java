package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.BrokerTopicStats;
import io.castellan.server.kafka.partition.DelayedFetchTrigger;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A Fetch request in progress: reads its partitions and, if too few bytes are available, waits and
 * reads again. Owned by the connection's event loop, which hands it to disk read threads for work
 * that may block on disk.
 */
final class DelayedFetch {

  private static final ClientQuotaType QUOTA_KEY = ClientQuotaType.CONSUMER_BYTE_RATE;

  private final LocalPartitionLookup partitions;
  private final RequestContext context;
  private final FetchContext fetchContext;
  private final KafkaRequestResponder<Fetch.Response> responder;
  private final CatchUpFetchThrottler backfillScheduler;
  private final int maxBytes;
  private final LongAdder localCount;
  private final BrokerTopicStats stats;

  /** The count that includes this fetch while it waits. */
  private LongAdder delayedCount;

  private final int minBytes;
  private final FetchParams params;
  private long deadlineNanos;

  /** Whether a read from tiered storage can no longer change the deadline. */
  private boolean isDeadlineFinal;

  private @Nullable DelayedFetchTrigger trigger;
  private @Nullable ScheduledFuture<?> timer;
  private final Runnable onClosed = this::cancel;
  private final Runnable onInputClosed = this::expire;

  DelayedFetch(
      FetchHandler handler,
      RequestContext context,
      Fetch.Request request,
      FetchContext fetchContext,
      KafkaRequestResponder<Fetch.Response> responder) {
    this.partitions = handler.partitions();
    this.context = context;
    this.fetchContext = fetchContext;
    this.responder = responder;
    this.backfillScheduler = handler.backfillScheduler(context.eventLoop());
    this.localCount = handler.delayedCount();
    this.stats = handler.stats();
    this.delayedCount = localCount;
    this.params = FetchParams.of(request, context.version(), handler.throttle());
    this.maxBytes =
        Math.min(
            Math.max(request.maxBytes(), 0),
            params.replica() == null
                ? (int) Math.min(handler.maxBytes(), maxBytesInQuotaWindow(context))
                : Integer.MAX_VALUE);
    // Cap the fetch's minBytes at its maxBytes, because a larger minimum could never be reached.
    this.minBytes = Math.min(Math.max(request.minBytes(), 0), this.maxBytes);
    this.deadlineNanos =
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(fetchContext.maxWaitMs());
  }

  void start() {
    // Release the request frame now: the decoded request does not refer to it, and a fetch may wait
    // for minutes.
    context.releaseFrame();
    tryComplete();
  }

  private void tryComplete() {
    FetchRequestLogReader attempt =
        new FetchRequestLogReader(partitions, context, fetchContext, params, minBytes, maxBytes);
    try {
      attempt.read();
    } catch (RuntimeException e) {
      fail(attempt, e);
      return;
    }
    boolean isFullyRead = attempt.deferredReads().isEmpty();
    if (isFullyRead && !canComplete(attempt)) {
      attempt.discard();
      delay(attempt);
      return;
    }
    context.closeHooks().remove(onClosed);
    context.closeHooks().removeInputClosedHook(onInputClosed);
    if (!isFullyRead) {
      readFromDisk(attempt);
      return;
    }
    if (attempt.readRecentData()) {
      backfillScheduler.onTailRead();
    }
    send(attempt);
  }

  /**
   * Fails the fetch after an unexpected exception. When the fetch resumes after a delay or on
   * another thread, no caller would catch the exception, and the connection would hang.
   */
  private void fail(FetchRequestLogReader attempt, RuntimeException e) {
    attempt.discard();
    responder.fail(context, e);
  }

  private boolean canComplete(FetchRequestLogReader attempt) {
    LogReadResult.Pending downloads = attempt.pendingDownloads();
    if (downloads != null && !isDeadlineFinal) {
      // As in Apache Kafka, remote.fetch.max.wait.ms replaces the client's wait.
      isDeadlineFinal = true;
      deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(downloads.maxWaitMs());
    }
    return attempt.mustRespond()
        || (downloads == null && attempt.hasEnoughBytes())
        || remainingNanos() <= 0;
  }

  private static long maxBytesInQuotaWindow(RequestContext context) {
    return context.quotas().maxBurst(QUOTA_KEY, context.principal().name(), context.clientId());
  }

  /**
   * Sends the response. As in Apache Kafka, a consumer over its quota gets an empty response and
   * fetches again after the throttle time.
   */
  private void send(FetchRequestLogReader attempt) {
    if (attempt.pendingDownloads() != null && remainingNanos() <= 0) {
      stats.expiredRemoteFetches.increment();
    }
    if (params.replica() == null
        && context.recordQuotaUsage(QUOTA_KEY, (double) attempt.bytes()) > 0) {
      context
          .quotas()
          .unrecord(
              QUOTA_KEY, context.principal().name(), context.clientId(), (double) attempt.bytes());
      attempt.discard();
      responder.send(FetchHandler.errorResponse(ErrorCode.NONE, fetchContext.sessionId()));
    } else {
      responder.send(attempt.response());
    }
  }

  private long remainingNanos() {
    return deadlineNanos - System.nanoTime();
  }

  /**
   * Continues the fetch on disk read threads, so that a consumer reading old data does not block
   * the other connections of its event loop.
   */
  private void readFromDisk(FetchRequestLogReader attempt) {
    ColdFetchRecords backfill =
        ColdFetchRecords.create(backfillScheduler, params.replica() != null);
    attempt
        .deferredReads()
        .forEachAsync(
            read -> attempt.readDeferred(read, backfill),
            () -> {
              try {
                onReadFromDisk(attempt);
              } finally {
                backfill.startReadAhead();
              }
            },
            e -> {
              fail(attempt, e);
              backfill.startReadAhead();
            });
  }

  private void onReadFromDisk(FetchRequestLogReader attempt) {
    if (!canComplete(attempt)) {
      delayOnEventLoop(attempt);
    } else if (attempt.needsConversion() && attempt.bytes() > 0) {
      attempt
          .deferredReads()
          .forEachAsync(attempt::convert, () -> onConverted(attempt), e -> fail(attempt, e));
    } else {
      send(attempt);
    }
  }

  /** Sends the response, unless down-conversion left no data and the fetch can keep waiting. */
  private void onConverted(FetchRequestLogReader attempt) {
    if (attempt.bytes() > 0 || attempt.mustRespond() || remainingNanos() <= 0) {
      send(attempt);
    } else {
      delayOnEventLoop(attempt);
    }
  }

  private void delayOnEventLoop(FetchRequestLogReader attempt) {
    attempt.discard();
    try {
      context.eventLoop().execute(() -> delay(attempt));
    } catch (RejectedExecutionException eventLoopShutDown) {
      responder.sendNoResponse();
    }
  }

  private void delay(FetchRequestLogReader attempt) {
    context.endLocalTime();
    DelayedFetchTrigger newTrigger =
        new DelayedFetchTrigger(
            Math.max(1, attempt.missingBytes()),
            attempt.watches(),
            () -> context.eventLoop().execute(this::onWoken));
    trigger = newTrigger;
    LogReadResult.Pending downloads = attempt.pendingDownloads();
    delayedCount = downloads == null ? localCount : stats.remoteFetches;
    delayedCount.increment();
    timer = context.eventLoop().schedule(newTrigger::wake, remainingNanos(), TimeUnit.NANOSECONDS);
    context.closeHooks().add(onClosed);
    fetchContext.onWakeup(newTrigger::wake);
    if (!newTrigger.isDone()) {
      newTrigger.start();
    }
    context.closeHooks().addInputClosedHook(onInputClosed);
    if (downloads != null) {
      var _ = downloads.retry().thenRun(newTrigger::wake);
    }
  }

  /**
   * Makes the delayed fetch stop waiting for records, because the client has half-closed the
   * connection and may be gone.
   */
  private void expire() {
    isDeadlineFinal = true;
    deadlineNanos = System.nanoTime();
    if (trigger != null) {
      trigger.wake();
    }
  }

  private void onWoken() {
    stopTimer();
    if (trigger != null) {
      trigger = null;
      delayedCount.decrement();
      fetchContext.refresh();
      tryComplete();
    }
  }

  private void stopTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }

  /** Abandons the fetch because the connection has closed. */
  private void cancel() {
    stopTimer();
    if (trigger != null) {
      trigger.cancel();
      trigger = null;
      delayedCount.decrement();
    }
    responder.sendNoResponse();
  }
}
