package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.message.ShareFetch;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.partition.FetchWait;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.quota.QuotaKey;
import io.castellan.server.kafka.share.Acknowledgement;
import io.castellan.server.kafka.share.AcquireWish;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.sharehost.ShareLeaders;
import io.castellan.server.kafka.sharehost.ShareReading;
import io.castellan.server.kafka.sharehost.ShareSessions;
import io.castellan.server.kafka.sharehost.ShareWake;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A ShareFetch request in progress: applies the member's acknowledgements, then acquires records
 * from one partition after another, and if none has any, waits and tries again. Owned by the
 * connection's event loop.
 *
 * <p>Only one pass over the partitions runs at a time. A partition that was empty may wake the
 * request while later ones are still being read; a second pass could then respond with what the
 * first has acquired. A wake-up is therefore handled only after the pass has finished.
 */
final class ShareFetchInFlight {
  /** The acquire mode with a strict record limit (KIP-1206). */
  private static final byte EXACT = 1;

  private static final QuotaKey LIMIT = QuotaKey.CONSUMER_BYTE_RATE;

  private final ShareLeaders leaders;
  private final ShareMember member;
  private final RequestContext context;
  private final ShareFetch.Request request;
  private final List<ShareKey> wanted;
  private final Answer<ShareFetch.Response> answer;
  private final ShareFetchAnswer found;
  private final boolean committedOnly;
  private final long deadlineNanos;
  private final Runnable onClosed = this::cancel;
  private final Runnable onInputClosed = this::endWait;
  private int maxBytes;
  private @Nullable Traffic traffic;
  private List<FetchWait.Watch> watches = new ArrayList<>();
  private @Nullable ShareWake wake;
  private @Nullable FetchWait wait;
  private @Nullable ScheduledFuture<?> timer;
  private boolean closed;

  /**
   * Creates the operation.
   *
   * @param wanted all partitions of the member's session, or none if the request closes it
   */
  ShareFetchInFlight(
      PartitionLookup partitions,
      ShareLeaders leaders,
      ShareMember member,
      RequestContext context,
      ShareFetch.Request request,
      List<ShareKey> wanted,
      Answer<ShareFetch.Response> answer) {
    this.leaders = leaders;
    this.member = member;
    this.context = context;
    this.request = request;
    this.wanted = wanted;
    this.answer = answer;
    this.committedOnly = leaders.settings(member.groupId()).committedOnly();
    this.found =
        new ShareFetchAnswer(
            new LeaderHints(partitions, context.listenerName(), true),
            leaders.settings(member.groupId()).lockMs());
    this.deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(request.maxWaitMs());
  }

  /**
   * Caps the response size at the broker's limit and the client's quota, and sets where metrics are
   * recorded.
   */
  ShareFetchInFlight limits(int mostBytes, Traffic counts) {
    long allowed =
        context.quotas().mostAtOnce(LIMIT, context.principal().name(), context.clientId());
    this.maxBytes = (int) Math.min(Math.max(request.maxBytes(), 0), Math.min(mostBytes, allowed));
    this.traffic = counts;
    return this;
  }

  /**
   * Starts processing the request.
   *
   * @param said the member's acknowledgements, by partition
   */
  void start(Map<ShareKey, List<Acknowledgement>> said) {
    context.closeHooks().add(onClosed);
    context.closeHooks().addWait(onInputClosed);
    member.acknowledge(
        said,
        request.isRenewAck(),
        outcomes -> {
          found.acknowledged(outcomes);
          if (request.shareSessionEpoch() == ShareSessions.FIRST) {
            found.tellAll(wanted);
          }
          if (request.shareSessionEpoch() < 0) {
            member.endSession();
            finish();
          } else if (request.isRenewAck()
              || wanted.isEmpty()
              || request.maxRecords() <= 0
              || request.maxBytes() <= 0) {
            finish();
          } else {
            attempt();
          }
        });
  }

  private void attempt() {
    watches = new ArrayList<>();
    wake = new ShareWake(() -> context.eventLoop().execute(this::onWoken));
    int minBytes = Math.min(request.minBytes(), maxBytes);
    if (minBytes > 1 && mayWait()) {
      measure(0, minBytes, wake);
    } else {
      acquire(wake);
    }
  }

  private boolean mayWait() {
    return !closed
        && request.minBytes() > 0
        && deadlineNanos - System.nanoTime() > 0
        && !context.closeHooks().isInputClosed();
  }

  /**
   * Checks whether the minimum number of bytes is available before any record is locked for the
   * member.
   */
  private void measure(int index, int missingBytes, ShareWake waker) {
    boolean tooFew = missingBytes > 0 && mayWait();
    if (tooFew && index == wanted.size()) {
      await(missingBytes, waker);
      return;
    }
    PartitionProxy partition = tooFew ? member.reach(wanted.get(index)).partition() : null;
    if (partition == null) {
      acquire(waker);
      return;
    }
    watch(partition);
    leaders.readyBytes(
        wanted.get(index),
        partition,
        missingBytes,
        ready ->
            context.eventLoop().execute(() -> measure(index + 1, missingBytes - ready, waker)));
  }

  private void acquire(ShareWake waker) {
    watches.clear();
    // Rotate the first partition with the session epoch, for fairness among the partitions.
    ask(0, Math.floorMod(request.shareSessionEpoch(), wanted.size()), waker);
  }

  /**
   * Acquires records from one partition after another, starting at an index, until a limit is
   * reached.
   */
  private void ask(int asked, int first, ShareWake waker) {
    for (int i = asked; i < wanted.size(); i++) {
      long recordsLeft = request.maxRecords() - found.records();
      long bytesLeft = maxBytes - found.bytes();
      if (closed || recordsLeft <= 0 || (found.bytes() > 0 && bytesLeft <= 0)) {
        break;
      }
      ShareKey key = wanted.get((first + i) % wanted.size());
      ShareMember.Reached reached = member.reach(key);
      PartitionProxy partition = reached.partition();
      if (partition == null) {
        found.add(key, reached.topic(), ShareReading.nothing(reached.error()));
        continue;
      }
      watch(partition);
      int next = i + 1;
      leaders.fetch(
          key,
          partition,
          new AcquireWish(
              member.memberId(),
              (int) recordsLeft,
              Math.max(1, request.batchSize()),
              request.shareAcquireMode() == EXACT),
          (int) Math.max(0, bytesLeft),
          waker,
          reading ->
              context
                  .eventLoop()
                  .execute(
                      () -> {
                        found.add(key, reached.topic(), reading);
                        ask(next, first, waker);
                      }));
      return;
    }
    decide();
  }

  /**
   * Adds a watch for the partition. Its counters are sampled before the log is read; see {@link
   * FetchWait}.
   */
  private void watch(PartitionProxy partition) {
    long bytesBefore = partition.readableBytes();
    LogView view = partition.view();
    watches.add(
        new FetchWait.Watch(
            partition,
            bytesBefore,
            false,
            committedOnly ? view.lastStableOffset() : -1,
            view.lastStableOffset() < view.highWatermark()));
  }

  private void decide() {
    if (found.isNews() || !mayWait()) {
      finish();
      return;
    }
    ShareWake waker = wake;
    if (waker == null || waker.isDone()) {
      attempt(); // woken while the later partitions were being read
    } else {
      await(1, waker);
    }
  }

  private void await(int missingBytes, ShareWake waker) {
    FetchWait next = new FetchWait(missingBytes, watches, waker::wake);
    wait = next;
    timer =
        context
            .eventLoop()
            .schedule(waker::wake, deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    next.start();
  }

  private void onWoken() {
    if (wait != null) {
      // otherwise a pass is running, and it checks for the wake-up when it ends
      stopWaiting();
      attempt();
    }
  }

  private void stopWaiting() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
    if (wait != null) {
      wait.cancel();
      wait = null;
    }
    if (wake != null) {
      wake.cancel();
      wake = null;
    }
  }

  private void finish() {
    stopWaiting();
    context.closeHooks().remove(onClosed);
    context.closeHooks().removeWait(onInputClosed);
    if (traffic != null) {
      traffic.onFetched(found.bytes());
    }
    // A member over its quota is throttled afterwards, because it has already acquired the records.
    context.charge(LIMIT, (double) found.bytes());
    answer.send(found.response());
  }

  /**
   * Ends the delay without acquiring more records, because the client has closed its output and may
   * be gone.
   */
  private void endWait() {
    if (wait != null) {
      finish();
    }
  }

  /**
   * Abandons the fetch because the connection has closed. Records acquired meanwhile are released
   * with the session.
   */
  private void cancel() {
    closed = true;
    if (wait != null) {
      stopWaiting();
      answer.none();
    }
  }
}
