package io.castellan.server.lane;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Finds an event loop or a lane that no longer runs its tasks, by giving each an empty one.
 *
 * <p>It counts its own rounds and reads no clock, so a pause of the whole process blames no thread.
 * The workers are those of the process, because that is what a failed liveness probe restarts.
 * Owned by the thread that calls {@link #check}.
 */
public final class Watchdog {
  /** After this many seconds without progress, clients should go elsewhere. */
  static final int STALLED_SECONDS = 10;

  /** After this many, only a restart helps. */
  static final int STUCK_SECONDS = 30;

  /** The same for a worker that computes or waits for a disk. A restart would repeat that work. */
  static final int STUCK_WORKING_SECONDS = 600;

  private static final Set<Worker> WORKERS = ConcurrentHashMap.newKeySet();

  /** A single-threaded executor without which the node cannot serve. Thread-safe. */
  public interface Worker extends Executor {
    String name();

    /** Returns a number that changes while the worker gets through a long queue or a long task. */
    default long progress() {
      return 0;
    }

    /** Returns whether it is in a task that may take long, and waits for no other thread. */
    default boolean isWorking() {
      return false;
    }
  }

  /** A worker that makes no progress. It is stuck if it is not expected to resume. */
  public record Stall(String thread, int seconds, boolean isStuck) {
    public String reason() {
      return "thread " + thread + " has made no progress for " + seconds + " s";
    }
  }

  private static final class Ping implements Runnable {
    volatile boolean answered = true;
    long progress;
    int silentSeconds;
    int blockedSeconds;
    boolean isWorking;

    @Override
    public void run() {
      answered = true;
    }
  }

  private final Map<Worker, Ping> pings = new HashMap<>();

  /** Watches a worker, whose thread has started, until it is {@linkplain #remove removed}. */
  public static void add(Worker worker) {
    WORKERS.add(worker);
  }

  public static void remove(Worker worker) {
    WORKERS.remove(worker);
  }

  /** Returns the stalls, the worst first. Call it once a second. */
  public List<Stall> check() {
    pings.keySet().retainAll(WORKERS);
    WORKERS.forEach(worker -> update(worker, pings.computeIfAbsent(worker, added -> new Ping())));
    // While one worker waits for a disk, the others may be waiting for that one.
    boolean excused = pings.values().stream().anyMatch(ping -> ping.isWorking);
    List<Stall> stalls = new ArrayList<>();
    pings.forEach((worker, ping) -> {
      ping.blockedSeconds = ping.silentSeconds == 0 || excused ? 0 : ping.blockedSeconds + 1;
      if (ping.silentSeconds >= STALLED_SECONDS) {
        boolean isStuck =
            ping.blockedSeconds >= STUCK_SECONDS || ping.silentSeconds >= STUCK_WORKING_SECONDS;
        stalls.add(
            isStuck ? 0 : stalls.size(), new Stall(worker.name(), ping.silentSeconds, isStuck));
      }
    });
    return stalls;
  }

  private static void update(Worker worker, Ping ping) {
    long progress = worker.progress();
    boolean answered = ping.answered;
    boolean silent = !answered && progress == ping.progress;
    ping.progress = progress;
    ping.silentSeconds = silent ? ping.silentSeconds + 1 : 0;
    ping.isWorking = ping.silentSeconds >= STALLED_SECONDS && worker.isWorking();
    if (answered) {
      ping.answered = false;
      try {
        worker.execute(ping);
      } catch (RejectedExecutionException ended) {
        // Unless it is about to be removed, the worker has died, and its silence will show that.
      }
    }
  }
}
