package io.castellan.server.amqp.shovel;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.client.AmqpLink;
import io.castellan.server.amqp.client.RefusedException;
import io.castellan.server.amqp.config.AmqpUri;
import io.castellan.server.amqp.config.ShovelConfig;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.lane.BoundedWorkerPool;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One run of a shovel: a thread that connects, moves batches, and connects again. Thread-safe. */
final class Shovel {
  private static final Logger log = LoggerFactory.getLogger(Shovel.class);

  /** The heap of its two links, besides the batch. */
  private static final int HEAP_BYTES = 256 << 10;

  /** How often a shovel without messages looks at its destination. */
  private static final int IDLE_MS = 1000;

  /** How long a stopping shovel may wait for confirms, without which its batch comes twice. */
  private static final int GRACE_MS = 3000;

  private final ShovelConfig config;
  private final ShovelConnector connector;
  private final AmqpBroker broker;
  private final ShovelIntake intake;
  private final OfferSchedule schedule;
  private final BoundedWorkerPool worker = new BoundedWorkerPool("amqp-shovel", 1, 1);
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  private String lastFailure = "";
  private boolean publishing;
  private volatile @Nullable Thread thread;
  private volatile boolean stopping;
  private volatile boolean rejected;
  private volatile @Nullable String stuckReason;
  private volatile @Nullable AmqpLink target;
  private volatile ShovelStatus status;

  Shovel(ShovelConfig config, ShovelConnector connector) {
    this.config = config;
    this.connector = connector;
    broker = connector.broker();
    intake = new ShovelIntake(config, connector);
    schedule = intake.schedule();
    status = status(ShovelStatus.STARTING, Map.of());
  }

  void start() {
    worker.tryExecute(this::run);
  }

  /** Begins to stop. No further batch is published. */
  synchronized void stop() {
    if (stopping) {
      return;
    }
    stopping = true;
    Thread running = thread;
    if (running == null) {
      return; // It sees the flag before it connects.
    } else if (publishing) {
      CompletableFuture.delayedExecutor(GRACE_MS, TimeUnit.MILLISECONDS, Runnable::run)
          .execute(running::interrupt);
    } else {
      running.interrupt();
    }
  }

  boolean isStopping() {
    return stopping;
  }

  /** Completes once the links are closed, with whether all that was to be moved has been. */
  CompletableFuture<Boolean> ended() {
    return ended;
  }

  private void run() {
    thread = Thread.currentThread();
    boolean complete = false;
    try (StateBudget.Account heap = broker.budget().open(StateKind.SESSIONS)) {
      while (!complete && !stopping) {
        try {
          if (heap.bytes() == 0 && !heap.admitsNew(HEAP_BYTES)) {
            throw new IOException("the node's heap has no room for another shovel");
          }
          heap.set(HEAP_BYTES);
          transfer();
          complete = true;
        } catch (IOException | AmqpException e) {
          if (stopping || !recover(e)) {
            break;
          }
        }
      }
    } catch (InterruptedIOException e) {
      // It was stopped while it waited to reconnect.
    } catch (RuntimeException e) {
      log.error("A shovel failed unexpectedly name={} vhost={}", config.name(), config.vhost(), e);
      terminate(e.toString());
    } finally {
      intake.close();
      if (complete) {
        log.info(
            "A shovel has moved all its messages name={} vhost={} forwarded={}",
            config.name(),
            config.vhost(),
            intake.forwarded());
      }
      worker.shutdown();
      ended.complete(complete);
    }
  }

  /** Reports a failure, and returns true when it is time to try again. */
  private boolean recover(Exception failure) throws InterruptedIOException {
    // Each new attempt at such a message would count towards its delivery limit.
    boolean tooLarge =
        failure instanceof RefusedException refusal && refusal.is(ReplyCode.CONTENT_TOO_LARGE);
    boolean retries = config.reconnectDelayMs() > 0 && !tooLarge;
    String reason =
        failure.getMessage()
            + (tooLarge ? ". Give this node more memory, and restart the shovel" : "");
    terminate(reason);
    if (!reason.equals(lastFailure)) {
      lastFailure = reason;
      log.warn(
          "A shovel failed, and {} name={} vhost={} reason={}",
          retries ? "keeps trying to reconnect" : "stays stopped until it is restarted",
          config.name(),
          config.vhost(),
          reason);
    }
    if (retries) {
      pause(config.reconnectDelayMs());
    }
    return retries;
  }

  /** Returns when {@code delete-after} is reached. */
  private void transfer() throws IOException {
    AmqpUri from = intake.connect();
    ShovelConnector.Connected to;
    try {
      to = connector.open(config, config.destination().side(), "the destination");
    } catch (IOException e) {
      intake.releaseOnce();
      throw e;
    }
    try (AmqpLink link = to.link()) {
      ShovelRewriter rewriter =
          new ShovelRewriter(config, broker.clusterName(), from, to.uri(), broker.clock());
      ShovelPublisher publisher =
          new ShovelPublisher(config, link, intake, rewriter, broker.clock());
      link.waitWhileAlive();
      target = link;
      publishDue(publisher);
      intake.subscribe();
      setRunning(from, to.uri());
      while (intake.remaining() > 0) {
        IOException failure = fillBatch();
        try {
          link.poll(0); // Throws if the destination has gone.
          // A refusal leaves the link open, so that what came before can still be acknowledged.
          if (failure == null || failure instanceof RefusedException) {
            publishDue(publisher);
          }
        } finally {
          if (failure != null) {
            intake.disconnect();
          }
        }
        if (failure != null) {
          throw failure;
        }
        intake.subscribe();
      }
    } finally {
      target = null;
    }
  }

  /**
   * Takes what arrives before a retry is due, and returns the source's failure, if there was one.
   */
  private @Nullable IOException fillBatch() throws InterruptedIOException {
    int waitMs = (int) Math.min(IDLE_MS, schedule.retryInMs(broker.clock().monotonicMs()));
    try {
      if (!intake.hasRoom()) {
        pause(waitMs);
        return null;
      }
      // A lone message goes on at once. A second one suggests that more are on their way.
      while (intake.take(waitMs) && intake.hasRoom()) {
        waitMs = schedule.readyCount() > 1 ? 1 : 0;
      }
      return null;
    } catch (InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      return e;
    }
  }

  /** Offers the batch, after at most one retry, so that retries never keep it from the source. */
  private void publishDue(ShovelPublisher publisher) throws IOException {
    setPublishing(true);
    try {
      List<Long> retry = schedule.nextRetry(broker.clock().monotonicMs());
      for (List<Long> ids = retry.isEmpty() ? schedule.nextReady() : retry;
          !ids.isEmpty() && !stopping;
          ids = schedule.nextReady()) {
        publisher.offer(ids);
      }
    } finally {
      setPublishing(false);
    }
    rejected = schedule.hasRefused();
    String reason = intake.stuckReason();
    stuckReason = reason;
    if (reason != null && !reason.equals(lastFailure)) {
      lastFailure = reason;
      log.warn(
          "A shovel cannot pass some messages on, and keeps offering them name={} vhost={} reason={}",
          config.name(),
          config.vhost(),
          reason);
    }
  }

  private synchronized void setPublishing(boolean now) throws InterruptedIOException {
    publishing = now;
    if (stopping) {
      throw new InterruptedIOException();
    }
  }

  private static void pause(long ms) throws InterruptedIOException {
    try {
      TimeUnit.MILLISECONDS.sleep(ms);
    } catch (InterruptedException e) {
      throw new InterruptedIOException();
    }
  }

  private void setRunning(AmqpUri from, AmqpUri to) {
    log.info(
        "A shovel is running name={} vhost={} source={} destination={}",
        config.name(),
        config.vhost(),
        from,
        to);
    lastFailure = "";
    Map<String, FieldValue> details = new LinkedHashMap<>();
    describe(details, "src", config.source().side(), from);
    describe(details, "dest", config.destination().side(), to);
    status = status(ShovelStatus.RUNNING, details);
  }

  private static void describe(
      Map<String, FieldValue> details, String prefix, ShovelConfig.Side side, AmqpUri uri) {
    details.put(prefix + "_uri", FieldValue.of(side.local() ? "" : uri.display()));
    details.put(prefix + "_protocol", FieldValue.of(side.protocol()));
    side.labels().entries().forEach((name, value) -> details.put(name.replace('-', '_'), value));
  }

  private void terminate(String reason) {
    status = status(ShovelStatus.TERMINATED, Map.of("reason", FieldValue.of(reason)));
  }

  private ShovelStatus status(String state, Map<String, FieldValue> details) {
    return new ShovelStatus(
        config.vhost(), config.name(), state, broker.clock().wallClockMs(), FieldTable.of(details));
  }

  ShovelStatus status() {
    ShovelStatus last = status;
    if (!last.state().equals(ShovelStatus.RUNNING)) {
      return last;
    }
    AmqpLink link = target;
    String flow = link != null && link.isBlocked() ? "blocked" : rejected ? "flow" : "running";
    int pending = intake.pending();
    long remaining = intake.remaining();
    boolean unlimited = remaining == ShovelConfig.NEVER;
    FieldValue noLimit = FieldValue.of("unlimited");
    FieldTable details =
        last.details()
            .with("blocked_status", FieldValue.of(flow))
            .with("forwarded", FieldValue.of(intake.forwarded()))
            .with("pending", FieldValue.of(pending))
            .with("remaining", unlimited ? noLimit : FieldValue.of(remaining))
            .with(
                "remaining_unacked",
                unlimited ? noLimit : FieldValue.of(Math.max(0, remaining - pending)));
    String reason = stuckReason;
    if (reason != null) {
      details = details.with("stuck_reason", FieldValue.of(reason));
    }
    return new ShovelStatus(last.vhost(), last.name(), last.state(), last.changedAtMs(), details);
  }
}
