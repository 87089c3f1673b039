package io.castellan.server.service;

import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.service.BrokerService.Dependent;
import io.castellan.server.storage.StorageException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises a broker that shares its process with a ZooKeeper ensemble member. The ensemble needs
 * that member for its quorum. When all log directories fail, the broker therefore stops, but
 * ZooKeeper keeps serving.
 *
 * <p>Some disk failures are temporary, such as too many open files or a volume that is mounted
 * late. The supervisor therefore restarts the broker with backoff until a start succeeds.
 *
 * <p>One thread starts the supervisor. From then on, a lane owns it and stops and restarts the
 * broker. Any thread may close the supervisor.
 */
final class BrokerSupervisor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerSupervisor.class);
  private static final int QUEUE_CAPACITY = 16;
  private static final long MAX_BACKOFF_MS = 60_000;

  private final BrokerStarter brokerStarter;
  private final Supplier<@Nullable Dependent> dependent;
  private final RetryBackoff backoff;
  private final Lane lane;
  private int failures;
  private int attempt;

  private volatile @Nullable KafkaBroker broker;
  private volatile boolean failed;
  private volatile boolean closing;
  private volatile @Nullable Thread startingThread;

  /** Creates and starts a broker. */
  @FunctionalInterface
  interface BrokerStarter {
    /**
     * Starts a new broker.
     *
     * @param onAllLogDirsOffline called, on any thread, when all log directories are offline
     */
    KafkaBroker start(Runnable onAllLogDirsOffline) throws Exception;
  }

  /**
   * Creates a supervisor without starting the broker.
   *
   * @param brokerStarter creates a new broker for each attempt
   * @param dependent returns the server that stops and restarts with the broker, if there is one
   * @param initialBackoffMs delay before the first restart; it doubles after each failed attempt,
   *     up to one minute
   * @param onFailure called if the supervisor's lane fails unexpectedly
   */
  BrokerSupervisor(
      BrokerStarter brokerStarter,
      Supplier<@Nullable Dependent> dependent,
      long initialBackoffMs,
      BiConsumer<Lane, Throwable> onFailure) {
    this.brokerStarter = brokerStarter;
    this.dependent = dependent;
    this.backoff = new RetryBackoff(initialBackoffMs, MAX_BACKOFF_MS);
    this.lane = new Lane("broker-supervisor", QUEUE_CAPACITY, Clock.SYSTEM, onFailure);
  }

  /**
   * Starts the broker, or schedules a restart if its log directories have failed.
   *
   * @throws Exception if the broker cannot start for any other reason
   */
  void start() throws Exception {
    try {
      broker = brokerStarter.start(logDirFailureCallback(attempt));
    } catch (Exception e) {
      // Retry the broker's startup only after a disk failure: either all log directories are
      // offline, or a StorageException has a cause. A StorageException without a cause is a
      // permanent error, such as a directory that belongs to another broker.
      if (!failed && (!(e instanceof StorageException) || e.getCause() == null)) {
        throw e;
      }
      scheduleRestart(String.valueOf(e.getMessage()));
    }
    lane.start();
  }

  private Runnable logDirFailureCallback(int startAttempt) {
    return () -> {
      failed = true;
      lane.execute(() -> onAllLogDirsOffline(startAttempt));
    };
  }

  private void onAllLogDirsOffline(int failedAttempt) {
    if (failedAttempt == attempt && broker != null && !closing) {
      stopBroker();
      scheduleRestart("all directories in log.dirs are offline");
    }
  }

  private void stopBroker() {
    KafkaBroker running = broker;
    broker = null;
    if (running != null) {
      Dependent server = dependent.get();
      if (server != null) {
        server.onBrokerStopping();
      }
      running.close();
    }
  }

  /**
   * Schedules the next attempt to start the broker. Normally called on the supervisor's lane. If
   * the very first attempt fails, the lane is not running yet, and the thread that starts the
   * server calls this instead.
   */
  private void scheduleRestart(String reason) {
    failed = true;
    attempt++;
    long backoffMs = backoff.delayMs(++failures);
    LOG.error(
        "The broker is down, but the ZooKeeper server in this process keeps serving. Fix the disks"
            + " in log.dirs; the broker restarts by itself once one directory is usable reason=[{}]"
            + " retryInSeconds={}",
        reason,
        backoffMs / 1_000);
    lane.schedule(backoffMs, this::restart);
  }

  private void restart() {
    startingThread = Thread.currentThread();
    try {
      if (closing) {
        return;
      }
      broker = brokerStarter.start(logDirFailureCallback(attempt));
      Dependent server = dependent.get();
      if (server != null) {
        server.onBrokerRestarted();
      }
      failed = false;
      failures = 0;
      LOG.info("Restarted the broker, because a failed log directory is usable again");
    } catch (Exception e) {
      if (!closing) {
        stopBroker();
        scheduleRestart(String.valueOf(e.getMessage()));
      }
    } finally {
      startingThread = null;
    }
  }

  /** Returns the running broker, or null while it is down. Any thread may call this. */
  @Nullable KafkaBroker broker() {
    return broker;
  }

  /** Returns whether the broker is down because its log directories have failed. */
  boolean hasFailed() {
    return failed;
  }

  /** Stops the broker, interrupting a start attempt that is in progress. */
  @Override
  public void close() {
    closing = true;
    Thread starting = startingThread;
    if (starting != null) {
      starting.interrupt();
    }
    if (lane.hasFailed()) {
      stopBroker();
      return;
    }
    CompletableFuture<Void> closed = new CompletableFuture<>();
    lane.execute(() -> {
      try {
        stopBroker();
      } finally {
        closed.complete(null);
      }
    });
    closed.join();
    lane.close();
  }
}
