package io.castellan.server.kafka.log;

import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentFileMissingException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fsyncs closed segments, which can take seconds. Call {@link #run} on a thread that may block,
 * then pass the task to {@link PartitionLog#onFlushed} on the log's lane, whether or not it
 * succeeded.
 */
public final class SegmentFlushTask implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentFlushTask.class);

  private final Path directory;
  private final List<LogSegment> segments;
  private final List<Path> snapshots;
  private volatile boolean done;

  /**
   * Creates a flush task. The caller must have retained each segment, and the task releases them.
   */
  SegmentFlushTask(Path directory, List<LogSegment> segments, List<Path> snapshots) {
    this.directory = directory;
    this.segments = segments;
    this.snapshots = snapshots;
  }

  /**
   * Fsyncs the segments, snapshots and directory. Stops early if a segment has been deleted.
   *
   * @throws io.castellan.server.storage.StorageException if a file cannot be fsynced
   */
  @Override
  public void run() {
    try {
      for (LogSegment segment : segments) {
        segment.fsyncWithIndexes();
      }
      for (Path snapshot : snapshots) {
        ProducerStateSnapshotFile.fsync(snapshot);
      }
      PartitionLogFlusher.fsyncDirectory(directory);
      done = true;
    } catch (SegmentFileMissingException deleted) {
      // A segment was deleted meanwhile. The next flush task fsyncs the remaining segments.
      LOG.debug("Segment was deleted before it could be flushed directory={}", directory, deleted);
    } finally {
      segments.forEach(LogSegment::release);
    }
  }

  /** Returns true if this task has fsynced all of its files. */
  public boolean isDone() {
    return done;
  }

  /** Returns the producer snapshots that this task fsyncs. */
  List<Path> snapshots() {
    return snapshots;
  }
}
