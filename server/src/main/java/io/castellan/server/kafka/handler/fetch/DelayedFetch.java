package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.handler.BrokerTopicStats;
import io.castellan.server.kafka.handler.RequestedPartitionResolver;
import io.castellan.server.kafka.network.KafkaResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.DelayedFetchTrigger;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Fetch request in progress: reads its partitions and, if too few bytes are available, waits and
 * reads again. Owned by the connection's event loop, which hands it to a reader lane for work that
 * may block on disk.
 */
final class DelayedFetch {
  private static final Logger log = LoggerFactory.getLogger(DelayedFetch.class);

  private static final ClientQuotaType QUOTA_KEY = ClientQuotaType.CONSUMER_BYTE_RATE;

  private final RequestedPartitionResolver partitions;
  private final RequestContext context;
  private final FetchContext fetchContext;
  private final KafkaResponder<Fetch.Response> responder;
  private final Executor readExecutor;
  private final ColdFetchScheduler backfillScheduler;
  private final int maxBytes;
  private final BrokerTopicStats topicStats;
  private final int minBytes;
  private final FetchParams params;
  private long deadlineNanos;
  private @Nullable DelayedFetchTrigger wait;
  private @Nullable ScheduledFuture<?> timer;
  private final Runnable onClosed = this::cancel;
  private final Runnable onInputClosed = this::expire;

  DelayedFetch(
      FetchHandler handler,
      RequestContext context,
      Fetch.Request request,
      FetchContext fetchContext,
      KafkaResponder<Fetch.Response> responder) {
    this.partitions = handler.partitions();
    this.context = context;
    this.fetchContext = fetchContext;
    this.responder = responder;
    this.readExecutor = handler.readExecutor();
    this.backfillScheduler = handler.backfillScheduler(context.eventLoop());
    this.topicStats = handler.topicStats();
    this.params = FetchParams.of(request, context.version(), handler.throttle());
    this.maxBytes =
        Math.min(
            Math.max(request.maxBytes(), 0),
            params.replica() == null
                ? (int) Math.min(handler.maxBytes(), maxBytesInQuotaWindow(context))
                : Integer.MAX_VALUE);
    // A minimum above the maximum could never be reached.
    this.minBytes = Math.min(Math.max(request.minBytes(), 0), this.maxBytes);
    this.deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(request.maxWaitMs());
  }

  void start() {
    // Release the request frame now: the decoded request does not refer to it, and a fetch may wait
    // for minutes.
    context.releaseFrame();
    tryComplete();
  }

  private void tryComplete() {
    FetchReadAttempt pass =
        new FetchReadAttempt(partitions, context, fetchContext, params, minBytes, maxBytes);
    try {
      pass.read();
    } catch (RuntimeException e) {
      fail(pass, e);
      return;
    }
    if (pass.isFullyRead() && !canComplete(pass)) {
      pass.discard();
      delay(pass);
      return;
    }
    context.closeHooks().remove(onClosed);
    context.closeHooks().removeInputClosedHook(onInputClosed);
    if (!pass.isFullyRead() || !pass.isInPageCache() || needsConversion(pass)) {
      ColdFetchSlices backfill =
          ColdFetchSlices.create(backfillScheduler, params.replica() != null);
      readExecutor.execute(() -> continueOffEventLoop(pass, backfill));
      return;
    }
    if (pass.readRecentData()) {
      backfillScheduler.onTailRead();
    }
    send(pass);
  }

  /**
   * Closes the connection after an unexpected error. After a delay or on another thread there is no
   * caller to catch it, and the connection would hang.
   */
  private void fail(FetchReadAttempt pass, RuntimeException e) {
    log.error("Unexpected error while handling a fetch request=[{}]", context, e);
    pass.discard();
    responder.close("unexpected error while handling a fetch");
  }

  private boolean canComplete(FetchReadAttempt pass) {
    return pass.mustRespond() || pass.hasEnoughBytes() || remainingNanos() <= 0;
  }

  private boolean needsConversion(FetchReadAttempt pass) {
    return pass.bytes() > 0 && context.version() < FetchReadAttempt.FIRST_WITH_BATCHES;
  }

  private static long maxBytesInQuotaWindow(RequestContext context) {
    return context.quotas().maxBurst(QUOTA_KEY, context.principal().name(), context.clientId());
  }

  /**
   * Sends the response. As in Apache Kafka, a consumer over its quota gets an empty response and
   * fetches again after the throttle time.
   */
  private void send(FetchReadAttempt pass) {
    if (params.replica() == null
        && context.recordQuotaUsage(QUOTA_KEY, (double) pass.bytes()) > 0) {
      context
          .quotas()
          .unrecord(
              QUOTA_KEY, context.principal().name(), context.clientId(), (double) pass.bytes());
      pass.discard();
      responder.send(FetchHandler.errorResponse(ErrorCode.NONE, fetchContext.sessionId()));
    } else {
      responder.send(pass.response(topicStats));
    }
  }

  private long remainingNanos() {
    return deadlineNanos - System.nanoTime();
  }

  /**
   * Continues on a reader lane, so that a consumer reading old data does not block the other
   * connections of its event loop.
   */
  private void continueOffEventLoop(FetchReadAttempt pass, ColdFetchSlices backfill) {
    try (backfill) {
      completeOrDelay(pass, backfill);
      backfill.readAhead();
    }
  }

  private void completeOrDelay(FetchReadAttempt pass, ColdFetchSlices backfill) {
    boolean ready;
    try {
      pass.readDeferred();
      ready = canComplete(pass) && prepare(pass, backfill);
    } catch (RuntimeException e) {
      fail(pass, e);
      return;
    }
    if (ready) {
      send(pass);
      return;
    }
    pass.discard();
    try {
      context.eventLoop().execute(() -> delay(pass));
    } catch (RejectedExecutionException eventLoopShutDown) {
      responder.sendNoResponse();
    }
  }

  /**
   * Loads the fetched data into the page cache, or down-converts it for an old client.
   *
   * @return false if down-conversion left no data and the fetch can keep waiting
   */
  private boolean prepare(FetchReadAttempt pass, ColdFetchSlices backfill) {
    if (!needsConversion(pass)) {
      pass.loadIntoPageCache(backfill);
      return true;
    }
    pass.convert(readExecutor);
    return pass.bytes() > 0 || pass.mustRespond() || remainingNanos() <= 0;
  }

  private void delay(FetchReadAttempt pass) {
    DelayedFetchTrigger next =
        new DelayedFetchTrigger(
            Math.max(1, pass.missingBytes()),
            pass.watches(),
            () -> context.eventLoop().execute(this::onWoken));
    wait = next;
    timer = context.eventLoop().schedule(next::wake, remainingNanos(), TimeUnit.NANOSECONDS);
    context.closeHooks().add(onClosed);
    fetchContext.onWakeup(next::wake);
    if (!next.isDone()) {
      next.start();
    }
    context.closeHooks().addInputClosedHook(onInputClosed);
  }

  /** Ends the delay early because the client has half-closed the connection and may be gone. */
  private void expire() {
    deadlineNanos = System.nanoTime();
    if (wait != null) {
      wait.wake();
    }
  }

  private void onWoken() {
    stopTimer();
    if (wait != null) {
      wait = null;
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
    if (wait != null) {
      wait.cancel();
      wait = null;
    }
    responder.sendNoResponse();
  }
}
