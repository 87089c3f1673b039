package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.log.LogSegmentSlice;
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
 * share the event loop, their latency matters: the data is paced by {@link ColdFetchScheduler} and
 * nothing is read ahead, because the extra CPU time would get a process with a CPU quota throttled.
 */
final class ColdFetchPayloadFactory implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ColdFetchPayloadFactory.class);

  /**
   * Reads up to this size are sent at once instead of in rate-limited chunks, because sending them
   * is faster than waiting for the scheduler.
   */
  private static final int MIN_PACED_BYTES = 16 * 1024;

  private final @Nullable Executor scheduler;
  private final boolean readsAhead;
  private final List<LogSegmentSlice> retained = new ArrayList<>();

  private ColdFetchPayloadFactory(@Nullable Executor scheduler, boolean readsAhead) {
    this.scheduler = scheduler;
    this.readsAhead = readsAhead;
  }

  /**
   * Decides whether to rate-limit the response or to read ahead, depending on whether caught-up
   * consumers share the event loop. Must be called on that loop.
   *
   * @param forFollower whether the fetch is from a follower, which is never rate-limited here:
   *     durability and waiting producers depend on it, and it has its own throttle
   */
  static ColdFetchPayloadFactory create(ColdFetchScheduler scheduler, boolean forFollower) {
    boolean paced = scheduler.isThrottling();
    return new ColdFetchPayloadFactory(paced && !forFollower ? scheduler : null, !paced);
  }

  /** Wraps a slice that was just read from disk in a payload, which takes ownership of it. */
  RecordsPayload toPayload(LogSegmentSlice slice) {
    if (readsAhead) {
      retained.add(slice.retainedSubSlice(0, slice.sizeInBytes()));
    }
    return scheduler != null && slice.sizeInBytes() > MIN_PACED_BYTES
        ? ChunkedLogSliceStream.paced(slice, scheduler)
        : new LogSliceFetchPayload(slice);
  }

  /** Reads the data after each slice into the page cache. Blocks on disk I/O. */
  void readAhead() {
    for (LogSegmentSlice slice : retained) {
      try {
        slice.readAhead();
      } catch (IOException | RuntimeException e) {
        // A failed read-ahead can be ignored: the fetch that needs this data will hit the same
        // error and report it.
        log.debug("Read-ahead failed afterSlice={} reason={}", slice, e.toString());
      }
    }
  }

  @Override
  public void close() {
    retained.forEach(LogSegmentSlice::release);
  }
}
