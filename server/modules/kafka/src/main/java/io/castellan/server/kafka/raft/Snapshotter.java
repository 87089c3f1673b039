package io.castellan.server.kafka.raft;

import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.QuorumMembership;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when to take a snapshot, and writes it on a thread of its own. Owned by the lane. */
final class Snapshotter {
  private static final Logger LOG = LoggerFactory.getLogger(Snapshotter.class);

  private final RaftConfig config;
  private final MetadataLog log;
  private final Clock clock;
  private final Executor owner;
  private final Lane writer;
  private long bytes;
  private long sinceMs;
  private long lastTimestampMs;
  private boolean writing;
  private volatile boolean closed;

  Snapshotter(RaftConfig config, MetadataLog log, Clock clock, Executor owner) {
    this.config = config;
    this.log = log;
    this.clock = clock;
    this.owner = owner;
    this.writer =
        new Lane(
            "metadata-snapshot",
            1,
            clock,
            (lane, cause) ->
                owner.execute(() -> {
                  throw new IllegalStateException("Cannot write a metadata snapshot", cause);
                }));
    writer.startOnDemand();
    restart();
  }

  /** Starts to count the bytes and the time until the next snapshot. */
  void restart() {
    bytes = 0;
    sinceMs = clock.monotonicMs();
  }

  void onBatch(int sizeInBytes, long timestampMs) {
    bytes += sizeInBytes;
    lastTimestampMs = timestampMs;
  }

  /** Starts a snapshot of what the listener has, if one is due. */
  void onDelivered(OffsetAndEpoch end, RaftListener listener) {
    boolean overdue =
        config.snapshotIntervalMs() > 0
            && clock.monotonicMs() - sinceMs >= config.snapshotIntervalMs();
    if (writing || bytes == 0 || (bytes < config.snapshotBytes() && !overdue)) {
      return;
    }
    Iterable<byte[]> values = listener.snapshot();
    if (values == null) {
      return;
    }
    // The snapshot takes the voters as of its own end. The latest ones may be uncommitted, and a
    // snapshot cannot be truncated.
    QuorumMembership membership = log.state().membershipAt(end.offset());
    SnapshotFile.Header header =
        new SnapshotFile.Header(lastTimestampMs, membership.kraftVersion(), membership.voters());
    writing = true;
    restart();
    writer.execute(() -> {
      boolean written = write(end, header, values);
      owner.execute(() -> {
        writing = false;
        if (written) {
          log.addSnapshot(end);
        }
      });
    });
  }

  private boolean write(OffsetAndEpoch end, SnapshotFile.Header header, Iterable<byte[]> values) {
    Path file = SnapshotFile.path(config.directory(), end);
    try {
      SnapshotFile.write(file, end.epoch(), header, () -> untilClosed(values.iterator()));
      LOG.info("Wrote a metadata snapshot file={}", file);
      return true;
    } catch (CancellationException e) {
      return false;
    } catch (RuntimeException e) {
      log.stats().applyErrors.increment();
      LOG.error(
          "Cannot write a metadata snapshot; the log grows until the next one file={}", file, e);
      return false;
    }
  }

  private Iterator<byte[]> untilClosed(Iterator<byte[]> values) {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        if (closed) {
          throw new CancellationException();
        }
        return values.hasNext();
      }

      @Override
      public byte[] next() {
        return values.next();
      }
    };
  }

  /** Abandons the snapshot that is being written, and waits for its thread. */
  void close() {
    closed = true;
    writer.close();
  }
}
