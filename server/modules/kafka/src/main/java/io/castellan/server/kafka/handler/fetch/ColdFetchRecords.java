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
 * Creates the payloads of a fetch response whose records were read from disk rather than the page
 * cache. Used by one thread at a time.
 *
 * <p>If no caught-up consumer shares the event loop, the following log data is prefetched while the
 * response is in flight. This keeps the disk busy while the client processes the response.
 *
 * <p>Otherwise {@link CatchUpFetchThrottler} rate-limits the response, to protect the latency of
 * the caught-up consumers. Prefetching is then disabled: it costs CPU time, which could get the
 * whole process throttled under a CPU quota.
 */
final class ColdFetchRecords {
  private record ReadAhead(LogSegmentSlice after, Executor executor) {}

  private static final Logger log = LoggerFactory.getLogger(ColdFetchRecords.class);

  /**
   * The size up to which a partition's fetched records are sent at once, without rate limiting.
   * Sending so few bytes is faster than queuing them in the rate limiter.
   */
  private static final int MIN_PACED_BYTES = 16 * 1024;

  private final @Nullable Executor scheduler;
  private final boolean readsAhead;
  private final List<ReadAhead> readAheads = new ArrayList<>();

  private ColdFetchRecords(@Nullable Executor scheduler, boolean readsAhead) {
    this.scheduler = scheduler;
    this.readsAhead = readsAhead;
  }

  /**
   * Creates a factory for the payloads of a fetch that reads old data from disk. Must be called on
   * the connection's event loop.
   *
   * <p>If that event loop also serves caught-up consumers, the response is rate-limited to protect
   * their latency. Otherwise the log data that follows the fetched records is prefetched into the
   * page cache.
   *
   * @param forFollower whether the fetch is from a follower. Followers are never rate-limited here,
   *     because producers wait for replication and the replication quota already applies.
   */
  static ColdFetchRecords create(CatchUpFetchThrottler scheduler, boolean forFollower) {
    boolean paced = scheduler.isThrottling();
    return new ColdFetchRecords(paced && !forFollower ? scheduler : null, !paced);
  }

  /**
   * Wraps a slice that was just read from disk in a payload, which takes ownership of it.
   *
   * @param executor the disk read threads of the slice's log directory
   */
  RecordsPayload toPayload(LogSegmentSlice slice, Executor executor) {
    if (readsAhead) {
      readAheads.add(new ReadAhead(slice.retainedSubSlice(0, slice.sizeInBytes()), executor));
    }
    return scheduler != null && slice.sizeInBytes() > MIN_PACED_BYTES
        ? ChunkedSegmentRangeSender.paced(slice, scheduler)
        : new ZeroCopyFetchRecords(slice);
  }

  /**
   * Starts loading the log data that follows each fetched slice into the page cache. Must be called
   * exactly once, after the last {@link #toPayload}, because it also releases the segments.
   */
  void startReadAhead() {
    for (ReadAhead pending : readAheads) {
      pending.executor.execute(() -> readAhead(pending.after));
    }
  }

  private static void readAhead(LogSegmentSlice slice) {
    try {
      slice.readAhead();
    } catch (IOException | RuntimeException e) {
      // A failed read-ahead can be ignored: the fetch that needs this data will hit the same error
      // and report it.
      log.debug("Read-ahead failed afterSlice={} reason={}", slice, e.toString());
    } finally {
      slice.release();
    }
  }
}
