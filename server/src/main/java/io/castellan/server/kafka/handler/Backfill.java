package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.fetch.BackfillTurns;
import io.castellan.server.kafka.log.LogSlice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The slices of one fetch response that were read from disk rather than the page cache. Owned by
 * the lane that reads them.
 *
 * <p>When no caught-up consumers compete, throughput matters. A client sends its next fetch only
 * after processing a response, so disk, network and client would otherwise work one after another;
 * the next range is therefore read ahead while this response is in flight. When caught-up consumers
 * share the event loop, their latency matters: the data is paced by {@link BackfillTurns} and
 * nothing is read ahead, because the extra CPU time would get a process with a CPU quota throttled.
 */
final class Backfill implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Backfill.class);

  /**
   * Slices up to this size are sent unpaced, because sending them is faster than waiting for the
   * scheduler.
   */
  private static final int LITTLE_BYTES = 16 * 1024;

  private final @Nullable Executor turns;
  private final boolean readsAhead;
  private final List<LogSlice> held = new ArrayList<>();

  private Backfill(@Nullable Executor turns, boolean readsAhead) {
    this.turns = turns;
    this.readsAhead = readsAhead;
  }

  /**
   * Chooses pacing or read-ahead from the event loop's current load. Must be called on that loop.
   *
   * @param forFollower whether the fetch is from a follower, which is never paced: durability and
   *     waiting producers depend on it, and it has its own throttle
   */
  static Backfill on(BackfillTurns turns, boolean forFollower) {
    boolean modest = turns.areTaken();
    return new Backfill(modest && !forFollower ? turns : null, !modest);
  }

  /** Wraps a slice that was just read from disk in a payload, which takes ownership of it. */
  RecordsPayload take(LogSlice slice) {
    if (readsAhead) {
      held.add(slice.retainedPart(0, slice.sizeInBytes()));
    }
    return turns != null && slice.sizeInBytes() > LITTLE_BYTES
        ? SliceStream.byTurns(slice, turns)
        : new SliceRecords(slice);
  }

  /** Reads the data after each slice into the page cache. Blocks on disk I/O. */
  void readAhead() {
    for (LogSlice slice : held) {
      try {
        slice.readAhead();
      } catch (IOException | RuntimeException e) {
        // The fetch that needs this data will hit the error and report it.
        log.debug("Read-ahead failed afterSlice={} reason={}", slice, e.toString());
      }
    }
  }

  @Override
  public void close() {
    held.forEach(LogSlice::release);
  }
}
