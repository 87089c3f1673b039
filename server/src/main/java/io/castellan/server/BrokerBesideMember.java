package io.castellan.server;

import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises a broker that shares its process with a ZooKeeper ensemble member. The whole cluster
 * depends on that member's vote, so when all log directories fail, only the broker stops (or fails
 * to start) and ZooKeeper keeps serving. Some failures are temporary, such as too many open files
 * or a volume that is mounted late, so the broker is restarted with backoff until it succeeds.
 *
 * <p>Started by one thread and then owned by a lane, which stops and restarts the broker. Any
 * thread may close it.
 */
final class BrokerBesideMember implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerBesideMember.class);
  private static final int CAPACITY = 16;
  private static final long LONGEST_PAUSE_MS = 60_000;

  private final Start start;
  private final long firstPauseMs;
  private final Lane lane;
  private long pauseMs;
  private int attempt;
  private @Nullable KafkaBroker broker;

  private volatile boolean failed;
  private volatile boolean closing;
  private volatile @Nullable Thread starter;

  /** Creates and starts a broker. */
  @FunctionalInterface
  interface Start {
    /**
     * Starts a new broker.
     *
     * @param onDisksLost called, on any thread, when all log directories are offline
     */
    KafkaBroker start(Runnable onDisksLost) throws Exception;
  }

  /**
   * Creates a supervisor without starting the broker.
   *
   * @param start creates a new broker for each attempt
   * @param firstPauseMs delay before the first restart; it doubles after each failed attempt, up to
   *     one minute
   * @param onFailure called if the supervisor's lane fails unexpectedly
   */
  BrokerBesideMember(Start start, long firstPauseMs, BiConsumer<Lane, Throwable> onFailure) {
    this.start = start;
    this.firstPauseMs = firstPauseMs;
    this.pauseMs = firstPauseMs;
    this.lane = new Lane("broker-supervisor", CAPACITY, Clock.SYSTEM, onFailure);
  }

  /**
   * Starts the broker, or schedules a restart if its log directories have failed.
   *
   * @throws Exception if the broker cannot start for any other reason
   */
  void start() throws Exception {
    try {
      broker = start.start(lostBy(attempt));
    } catch (Exception e) {
      // A StorageException without a cause is not a disk failure, for example a directory that
      // belongs to another broker. Once all log directories are offline, any exception is treated
      // as a consequence of that.
      if (!failed && (!(e instanceof StorageException) || e.getCause() == null)) {
        throw e;
      }
      rest(String.valueOf(e.getMessage()));
    }
    lane.start();
  }

  private Runnable lostBy(int which) {
    return () -> {
      failed = true;
      lane.execute(() -> onDisksLost(which));
    };
  }

  private void onDisksLost(int which) {
    if (which == attempt && broker != null && !closing) {
      endBroker();
      rest("all directories in log.dirs are offline");
    }
  }

  private void endBroker() {
    KafkaBroker last = broker;
    broker = null;
    if (last != null) {
      last.close();
    }
  }

  /** Schedules the next start attempt. Called on the lane, or before the lane has started. */
  private void rest(String why) {
    failed = true;
    attempt++;
    LOG.error(
        "The broker is down, but the ZooKeeper server in this process keeps serving. The broker"
            + " restarts once a directory in log.dirs is usable reason=[{}] retryInSeconds={}",
        why,
        pauseMs / 1_000);
    lane.schedule(pauseMs, this::again);
    pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
  }

  private void again() {
    starter = Thread.currentThread();
    try {
      if (closing) {
        return;
      }
      broker = start.start(lostBy(attempt));
      failed = false;
      pauseMs = firstPauseMs;
      LOG.info("The broker has restarted");
    } catch (Exception e) {
      if (!closing) {
        rest(String.valueOf(e.getMessage()));
      }
    } finally {
      starter = null;
    }
  }

  /** Returns whether the broker is down because its log directories have failed. */
  boolean hasFailed() {
    return failed;
  }

  /** Stops the broker, interrupting a start attempt that is in progress. */
  @Override
  public void close() {
    closing = true;
    Thread starting = starter;
    if (starting != null) {
      starting.interrupt();
    }
    CompletableFuture<Void> closed = new CompletableFuture<>();
    lane.execute(
        () -> {
          try {
            endBroker();
          } finally {
            closed.complete(null);
          }
        });
    closed.join();
    lane.close();
  }
}
