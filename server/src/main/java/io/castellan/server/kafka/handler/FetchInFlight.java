package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.fetch.BackfillTurns;
import io.castellan.server.kafka.fetch.FetchScope;
import io.castellan.server.kafka.fetcher.ReplicationThrottle;
import io.castellan.server.kafka.partition.FetchWait;
import io.castellan.server.kafka.quota.QuotaKey;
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
final class FetchInFlight {
  private static final Logger log = LoggerFactory.getLogger(FetchInFlight.class);

  private static final QuotaKey LIMIT = QuotaKey.CONSUMER_BYTE_RATE;

  private final PartitionLookup partitions;
  private final RequestContext context;
  private final FetchScope scope;
  private final Answer<Fetch.Response> answer;
  private final Executor reads;
  private final BackfillTurns turns;
  private final int maxBytes;
  private final Traffic traffic;
  private final int minBytes;
  private final FetchReader reader;
  private long deadlineNanos;
  private @Nullable FetchWait wait;
  private @Nullable ScheduledFuture<?> timer;
  private final Runnable onClosed = this::cancel;
  private final Runnable onInputClosed = this::expire;

  FetchInFlight(
      PartitionLookup partitions,
      RequestContext context,
      Fetch.Request request,
      FetchScope scope,
      Answer<Fetch.Response> answer,
      Executor reads,
      BackfillTurns turns,
      int maxBytes,
      Traffic traffic,
      ReplicationThrottle throttle) {
    this.partitions = partitions;
    this.context = context;
    this.scope = scope;
    this.answer = answer;
    this.reads = reads;
    this.turns = turns;
    this.traffic = traffic;
    this.reader = FetchReader.of(request, context.version(), throttle);
    this.maxBytes =
        Math.min(
            Math.max(request.maxBytes(), 0),
            reader.replica() == null
                ? (int) Math.min(maxBytes, mostAtOnce(context))
                : Integer.MAX_VALUE);
    // A minimum above the maximum could never be reached.
    this.minBytes = Math.min(Math.max(request.minBytes(), 0), this.maxBytes);
    this.deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(request.maxWaitMs());
  }

  void start() {
    // the decoded request does not refer to the frame, and a fetch may wait for minutes
    context.releaseFrame();
    attempt();
  }

  private void attempt() {
    FetchRound round = new FetchRound(partitions, context, scope, reader, minBytes, maxBytes);
    try {
      round.read();
    } catch (RuntimeException bug) {
      fail(round, bug);
      return;
    }
    if (round.isRead() && !isDue(round)) {
      round.discard();
      await(round);
      return;
    }
    context.closeHooks().remove(onClosed);
    context.closeHooks().removeWait(onInputClosed);
    if (!round.isRead() || !round.isAtHand() || needsConversion(round)) {
      Backfill backfill = Backfill.on(turns, reader.replica() != null);
      reads.execute(() -> goOnAside(round, backfill));
      return;
    }
    if (round.keepsUp()) {
      turns.onKeptUp();
    }
    send(round);
  }

  /**
   * Closes the connection after an unexpected error. After a delay or on another thread there is no
   * caller to catch it, and the connection would hang.
   */
  private void fail(FetchRound round, RuntimeException bug) {
    log.error("Unexpected error while handling a fetch request=[{}]", context, bug);
    round.discard();
    answer.close("unexpected error while handling a fetch");
  }

  private boolean isDue(FetchRound round) {
    return round.mustAnswer() || round.isEnough() || leftNanos() <= 0;
  }

  private boolean needsConversion(FetchRound round) {
    return round.bytes() > 0 && context.version() < FetchRound.FIRST_WITH_BATCHES;
  }

  private static long mostAtOnce(RequestContext context) {
    return context.quotas().mostAtOnce(LIMIT, context.principal().name(), context.clientId());
  }

  /**
   * Sends the response. As in Apache Kafka, a consumer over its quota gets an empty response and
   * fetches again after the throttle time.
   */
  private void send(FetchRound round) {
    if (reader.replica() == null && context.charge(LIMIT, (double) round.bytes()) > 0) {
      context
          .quotas()
          .giveBack(LIMIT, context.principal().name(), context.clientId(), (double) round.bytes());
      round.discard();
      answer.send(FetchHandler.failed(ErrorCode.NONE, scope.sessionId()));
    } else {
      answer.send(round.response(traffic));
    }
  }

  private long leftNanos() {
    return deadlineNanos - System.nanoTime();
  }

  /**
   * Continues on a reader lane, so that a consumer reading old data does not block the other
   * connections of its event loop.
   */
  private void goOnAside(FetchRound round, Backfill backfill) {
    try (backfill) {
      answerOrAwait(round, backfill);
      backfill.readAhead();
    }
  }

  private void answerOrAwait(FetchRound round, Backfill backfill) {
    boolean ready;
    try {
      round.readPutOff();
      ready = isDue(round) && prepare(round, backfill);
    } catch (RuntimeException bug) {
      fail(round, bug);
      return;
    }
    if (ready) {
      send(round);
      return;
    }
    round.discard();
    try {
      context.eventLoop().execute(() -> await(round));
    } catch (RejectedExecutionException eventLoopEnded) {
      answer.none();
    }
  }

  /**
   * Loads the fetched data into the page cache, or down-converts it for an old client.
   *
   * @return false if down-conversion left no data and the fetch can keep waiting
   */
  private boolean prepare(FetchRound round, Backfill backfill) {
    if (!needsConversion(round)) {
      round.bring(backfill);
      return true;
    }
    round.convert(reads);
    return round.bytes() > 0 || round.mustAnswer() || leftNanos() <= 0;
  }

  private void await(FetchRound round) {
    FetchWait next =
        new FetchWait(
            Math.max(1, round.missingBytes()),
            round.watches(),
            () -> context.eventLoop().execute(this::onWoken));
    wait = next;
    timer = context.eventLoop().schedule(next::wake, leftNanos(), TimeUnit.NANOSECONDS);
    context.closeHooks().add(onClosed);
    scope.listen(next::wake);
    if (!next.isDone()) {
      next.start();
    }
    context.closeHooks().addWait(onInputClosed);
  }

  /** Ends the delay because the client has closed its output and may be gone. */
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
      scope.refresh();
      attempt();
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
    answer.none();
  }
}
