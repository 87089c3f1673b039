package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.DelayedFetchTrigger;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.kafka.share.partition.AcknowledgementBatch;
import io.castellan.server.kafka.share.partition.ShareFetchAcquireParams;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.ShareFetchWaiter;
import io.castellan.server.kafka.share.runtime.SharePartitionFetchResult;
import io.castellan.server.kafka.share.runtime.SharePartitionManager;
import io.castellan.server.kafka.share.runtime.ShareSessionCache;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A ShareFetch request in progress. It applies the member's acknowledgements and then acquires
 * records from one partition after another. If no partition has records, it waits and tries again.
 * Owned by the connection's event loop.
 *
 * <p>Only one pass over the partitions runs at a time. If records arrive in an empty partition
 * while later partitions are still being read, the retry waits until that pass has finished.
 * Otherwise the retry could send a response while the first pass is still acquiring records.
 */
final class DelayedShareFetch {
  /**
   * The ShareFetch acquire mode in which the request's record limit is never exceeded (KIP-1206).
   */
  private static final byte RECORD_LIMIT_MODE = 1;

  private static final ClientQuotaType QUOTA_KEY = ClientQuotaType.CONSUMER_BYTE_RATE;

  private final SharePartitionManager sharePartitionManager;
  private final ShareSessionRequestProcessor member;
  private final RequestContext context;
  private final ShareFetch.Request request;
  private final List<SharePartitionKey> sessionPartitions;
  private final KafkaRequestResponder<ShareFetch.Response> responder;
  private final ShareFetchResponseBuilder responseBuilder;
  private final boolean committedOnly;
  private final long deadlineNanos;
  private final Runnable onClosed = this::cancel;
  private final Runnable onInputClosed = this::endWait;
  private final int maxBytes;
  private List<DelayedFetchTrigger.Watch> watches = new ArrayList<>();
  private @Nullable ShareFetchWaiter currentWaiter;
  private @Nullable DelayedFetchTrigger trigger;
  private @Nullable ScheduledFuture<?> timer;
  private boolean hasWaited;
  private boolean closed;

  /**
   * Creates the pending ShareFetch.
   *
   * @param sessionPartitions all partitions of the member's share session; empty if the request
   *     closes the session
   * @param brokerMaxBytes the broker's limit on the response size, which applies in addition to the
   *     request's limit and the client's quota
   */
  DelayedShareFetch(
      ShareSessionRequestProcessor member,
      ShareFetch.Request request,
      List<SharePartitionKey> sessionPartitions,
      KafkaRequestResponder<ShareFetch.Response> responder,
      int brokerMaxBytes) {
    this.sharePartitionManager = member.sharePartitionManager();
    this.member = member;
    this.context = member.context();
    this.request = request;
    this.sessionPartitions = sessionPartitions;
    this.responder = responder;
    this.committedOnly = sharePartitionManager.config(member.groupId()).readCommitted();
    this.responseBuilder =
        new ShareFetchResponseBuilder(
            member.newLeaderHints(),
            sharePartitionManager.config(member.groupId()).lockDurationMs());
    this.deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(request.maxWaitMs());
    long quotaBytes =
        context.quotas().maxBurst(QUOTA_KEY, context.principal().name(), context.clientId());
    this.maxBytes =
        (int) Math.min(Math.max(request.maxBytes(), 0), Math.min(brokerMaxBytes, quotaBytes));
  }

  /**
   * Starts processing the ShareFetch request.
   *
   * @param acknowledgements the member's acknowledgements, by partition
   */
  void start(Map<SharePartitionKey, List<AcknowledgementBatch>> acknowledgements) {
    context.closeHooks().add(onClosed);
    context.closeHooks().addInputClosedHook(onInputClosed);
    member.acknowledge(
        acknowledgements,
        request.isRenewAck(),
        outcomes -> {
          responseBuilder.setAcknowledgeResults(outcomes);
          if (request.shareSessionEpoch() == ShareSessionCache.INITIAL_EPOCH) {
            responseBuilder.includeAll(sessionPartitions);
          }
          if (request.shareSessionEpoch() < 0) {
            member.endSession();
            finish();
          } else if (request.isRenewAck()
              || sessionPartitions.isEmpty()
              || request.maxRecords() <= 0
              || request.maxBytes() <= 0) {
            finish();
          } else {
            sessionPartitions.forEach(key -> member.metrics(key).onShareFetch());
            tryComplete();
          }
        });
  }

  private void tryComplete() {
    watches = new ArrayList<>();
    currentWaiter = new ShareFetchWaiter(() -> context.eventLoop().execute(this::onWoken));
    int minBytes = Math.min(request.minBytes(), maxBytes);
    if (minBytes > 1 && mayWait()) {
      checkMinBytes(0, minBytes, currentWaiter);
    } else {
      acquire(currentWaiter);
    }
  }

  private boolean mayWait() {
    return !closed
        && request.minBytes() > 0
        && deadlineNanos - System.nanoTime() > 0
        && !context.closeHooks().isInputClosed();
  }

  /**
   * Checks whether the partitions can supply the request's minimum number of bytes. This happens
   * before any record is acquired, so that a waiting fetch holds no record locks.
   */
  private void checkMinBytes(int index, int missingBytes, ShareFetchWaiter waiter) {
    boolean belowMinBytes = missingBytes > 0 && mayWait();
    if (belowMinBytes && index == sessionPartitions.size()) {
      delay(missingBytes, waiter);
      return;
    }
    PartitionHandle partition =
        belowMinBytes ? member.resolve(sessionPartitions.get(index)).partition() : null;
    if (partition == null) {
      acquire(waiter);
      return;
    }
    watch(partition);
    sharePartitionManager.readyBytes(
        sessionPartitions.get(index),
        partition,
        missingBytes,
        readyBytes ->
            context
                .eventLoop()
                .execute(() -> checkMinBytes(index + 1, missingBytes - readyBytes, waiter)));
  }

  private void acquire(ShareFetchWaiter waiter) {
    watches.clear();
    // Choose the partition to start with from the session epoch, so that successive fetches serve
    // the partitions fairly.
    acquireFrom(
        0, Math.floorMod(request.shareSessionEpoch(), sessionPartitions.size()), false, waiter);
  }

  /**
   * Acquires records from the share session's partitions in round-robin order, until the request's
   * record limit or byte limit is reached.
   *
   * @param isRetry whether the next partition's records have just been loaded from disk
   */
  private void acquireFrom(int visitedCount, int first, boolean isRetry, ShareFetchWaiter waiter) {
    for (int i = visitedCount; i < sessionPartitions.size(); i++) {
      long recordsLeft = request.maxRecords() - responseBuilder.records();
      long bytesLeft = maxBytes - responseBuilder.bytes();
      if (closed || recordsLeft <= 0 || (responseBuilder.bytes() > 0 && bytesLeft <= 0)) {
        break;
      }
      SharePartitionKey key = sessionPartitions.get((first + i) % sessionPartitions.size());
      ShareSessionRequestProcessor.ResolvedPartition resolved = member.resolve(key);
      PartitionHandle partition = resolved.partition();
      if (partition == null) {
        responseBuilder.add(
            key, resolved.topic(), SharePartitionFetchResult.empty(resolved.error()));
        continue;
      }
      watch(partition);
      int current = i;
      sharePartitionManager.fetch(
          key,
          partition,
          new ShareFetchAcquireParams(
              member.memberId(),
              (int) recordsLeft,
              Math.max(1, request.batchSize()),
              request.shareAcquireMode() == RECORD_LIMIT_MODE),
          (int) Math.max(0, bytesLeft),
          isRetry && i == visitedCount,
          waiter,
          result ->
              context
                  .eventLoop()
                  .execute(() -> {
                    if (result.needsRetry()) {
                      acquireFrom(current, first, true, waiter);
                    } else {
                      responseBuilder.add(key, resolved.topic(), result);
                      acquireFrom(current + 1, first, false, waiter);
                    }
                  }));
      return;
    }
    completeOrDelay();
  }

  /**
   * Registers this fetch to be woken when the partition gets new records. The partition's byte
   * count is saved before the log is read, so that an append during the read also wakes the fetch;
   * see {@link DelayedFetchTrigger}.
   */
  private void watch(PartitionHandle partition) {
    long bytesBefore = partition.readableBytes();
    LogView view = partition.view();
    watches.add(
        new DelayedFetchTrigger.Watch(
            partition,
            bytesBefore,
            false,
            committedOnly ? view.lastStableOffset() : -1,
            view.lastStableOffset() < view.highWatermark()));
  }

  private void completeOrDelay() {
    if (responseBuilder.hasResults() || !mayWait()) {
      if (hasWaited && !closed && !responseBuilder.hasResults()) {
        member.partitions().stats().expiredShareFetches.increment();
      }
      finish();
      return;
    }
    ShareFetchWaiter waiter = currentWaiter;
    if (waiter == null || waiter.isDone()) {
      // Records may have become available in one partition while the later ones were being read, so
      // try again.
      tryComplete();
    } else {
      delay(1, waiter);
    }
  }

  private void delay(int missingBytes, ShareFetchWaiter waiter) {
    DelayedFetchTrigger newTrigger = new DelayedFetchTrigger(missingBytes, watches, waiter::wake);
    trigger = newTrigger;
    hasWaited = true;
    member.partitions().stats().shareFetches.increment();
    timer =
        context
            .eventLoop()
            .schedule(waiter::wake, deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    newTrigger.start();
  }

  private void onWoken() {
    if (trigger != null) {
      // Retry only if the ShareFetch is waiting for records. A ShareFetch that is still reading
      // partitions checks for new records itself when the reads finish.
      stopWaiting();
      tryComplete();
    }
  }

  private void stopWaiting() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
    if (trigger != null) {
      trigger.cancel();
      trigger = null;
      member.partitions().stats().shareFetches.decrement();
    }
    if (currentWaiter != null) {
      currentWaiter.cancel();
      currentWaiter = null;
    }
  }

  private void finish() {
    stopWaiting();
    context.closeHooks().remove(onClosed);
    context.closeHooks().removeInputClosedHook(onInputClosed);
    responseBuilder.recordMetrics(member.partitions());
    // A member that is over its quota still gets this response, because the records are already
    // locked for that member. Throttling starts after the response.
    context.recordQuotaUsage(QUOTA_KEY, (double) responseBuilder.bytes());
    responder.send(responseBuilder.response());
  }

  /**
   * Ends the delay without acquiring more records, because the client has half-closed the
   * connection and may be gone.
   */
  private void endWait() {
    if (trigger != null) {
      finish();
    }
  }

  /**
   * Abandons the fetch because the connection has closed. Records acquired meanwhile are released
   * with the session.
   */
  private void cancel() {
    closed = true;
    if (trigger != null) {
      stopWaiting();
      responder.sendNoResponse();
    }
  }
}
