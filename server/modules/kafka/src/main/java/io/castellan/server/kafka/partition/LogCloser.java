package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Closes logs of one log directory, with the fsyncs of several in flight, because concurrent fsyncs
 * share the file system's commits and the disk's cache flushes. It is used within one task of the
 * logs' lane, which does nothing else with them meanwhile.
 *
 * <p>Invariant: a log is reported as closed only when its files, their names and its directory's
 * name are durable, as after {@link PartitionLog#close}. The checkpoints and the clean shutdown
 * file, which let the next start skip recovery, are written after all those reports.
 */
final class LogCloser implements AutoCloseable {
  private record Closing(
      PartitionLog log,
      CompletableFuture<Void> fsyncs,
      Consumer<@Nullable StorageException> done) {}

  private final int maxInFlight;
  private final List<Lane> threads = new ArrayList<>();
  private final Queue<Closing> inFlight = new ArrayDeque<>();
  private int started;
  private boolean logDirectorySynced;

  LogCloser(int maxInFlight) {
    this.maxInFlight = maxInFlight;
  }

  /**
   * Starts to close a log.
   *
   * @param done receives the failure or null, on this thread, at the latest in {@link #close}
   */
  void add(PartitionLog log, Consumer<@Nullable StorageException> done) {
    if (inFlight.size() == maxInFlight) {
      finish(inFlight.remove());
    }
    try {
      inFlight.add(new Closing(log, startFsyncs(log), done));
    } catch (StorageException e) {
      done.accept(e);
    }
  }

  private CompletableFuture<Void> startFsyncs(PartitionLog log) {
    Runnable fsyncs = log.isClosed() ? null : log.prepareClose();
    if (fsyncs == null) {
      return CompletableFuture.completedFuture(null);
    }
    if (!logDirectorySynced) {
      DurableFileOps.fsyncParent(log.directory());
      logDirectorySynced = true;
    }
    return CompletableFuture.runAsync(fsyncs, nextThread());
  }

  private Lane nextThread() {
    if (started < maxInFlight) {
      // A task reports its failure through its future.
      Lane thread = new Lane("log-close-" + started, 1, Clock.SYSTEM, (lane, error) -> {});
      // The watchdog must see the fsync, or it would take the waiting lane for deadlocked.
      thread.markVital();
      thread.start();
      threads.add(thread);
    }
    return threads.get(started++ % maxInFlight);
  }

  private static void finish(Closing closing) {
    StorageException failure = null;
    try {
      closing.fsyncs.join();
      closing.log.closeWithoutFlush();
    } catch (StorageException e) {
      failure = e;
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof StorageException cause)) {
        throw e;
      }
      failure = cause;
    }
    Lane.recordProgress();
    closing.done.accept(failure);
  }

  /** Waits for the logs that are still in flight. */
  @Override
  public void close() {
    try {
      while (!inFlight.isEmpty()) {
        finish(inFlight.remove());
      }
    } finally {
      threads.forEach(Lane::close);
    }
  }
}
