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
 * cache. Owned by the lane that reads them.
 *
 * <p>If no caught-up consumers share the event loop, throughput comes first. The next range of the
 * log is read ahead while this response is in flight, so that the disk is not idle while the client
 * processes the response.
 *
 * <p>Otherwise the latency of the caught-up consumers comes first, and {@link
 * CatchUpFetchThrottler} rate-limits the response. Nothing is read ahead then, because under a CPU
 * quota the extra CPU time would get the whole process throttled.
 */
final class CatchUpFetchPayloadFactory implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(CatchUpFetchPayloadFactory.class);

  /**
   * A response slice up to this size is sent at once instead of in rate-limited chunks, because
   * sending it takes less time than waiting for the scheduler.
   */
  private static final int MIN_PACED_BYTES = 16 * 1024;

  private final @Nullable Executor scheduler;
  private final boolean readsAhead;
  private final List<LogSegmentSlice> retained = new ArrayList<>();

  private CatchUpFetchPayloadFactory(@Nullable Executor scheduler, boolean readsAhead) {
    this.scheduler = scheduler;
    this.readsAhead = readsAhead;
  }

  /**
   * Creates a factory for a fetch that reads old data from disk. If caught-up consumers share the
   * event loop, the response is rate-limited to protect their latency; otherwise the log is read
   * ahead. Must be called on that event loop.
   *
   * @param forFollower whether the fetch is from a follower. Followers are never rate-limited here,
   *     because producers wait for replication and the replication quota already applies.
   */
  static CatchUpFetchPayloadFactory create(CatchUpFetchThrottler scheduler, boolean forFollower) {
    boolean paced = scheduler.isThrottling();
    return new CatchUpFetchPayloadFactory(paced && !forFollower ? scheduler : null, !paced);
  }

  /** Wraps a slice that was just read from disk in a payload, which takes ownership of it. */
  RecordsPayload toPayload(LogSegmentSlice slice) {
    if (readsAhead) {
      retained.add(slice.retainedSubSlice(0, slice.sizeInBytes()));
    }
    return scheduler != null && slice.sizeInBytes() > MIN_PACED_BYTES
        ? ChunkedLogSliceStream.paced(slice, scheduler)
        : new ZeroCopyFetchRecords(slice);
  }

  /**
   * Reads ahead: loads the log data that follows each fetched slice into the page cache. Blocks on
   * disk I/O.
   */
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
