package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.ReadFailures;
import io.castellan.server.lane.Clock;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.storage.StorageException;
import java.io.EOFException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystemException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the client and the operator of a failed read. Clients retry {@code KAFKA_STORAGE_ERROR}
 * silently and for ever, so damage that will stay is {@code CORRUPT_MESSAGE}, which consumers pass
 * to the application.
 */
public final class ReadErrors {
  private static final Logger log = LoggerFactory.getLogger(ReadErrors.class);

  private ReadErrors() {}

  /** Logs a failed read of a view, and returns the error for the client. Thread-safe. */
  public static ErrorCode report(TopicPartition partition, LogView view, StorageException failure) {
    return report(partition, view, failure, Clock.SYSTEM.monotonicMs());
  }

  static ErrorCode report(
      TopicPartition partition, LogView view, StorageException failure, long nowMs) {
    LogSegment[] segments = view.segments();
    int index = 0;
    while (index < segments.length && !segments[index].path().equals(failure.path())) {
      index++;
    }
    if (index < segments.length && view.mayHaveChanged(segments[index])) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    // A file that cannot be opened, or has been closed, may be sound, and the remedy would give it
    // up. The AMQP server's logs are salvaged without an operator.
    if (index == segments.length
        || failure.isRetriable()
        || failure.getCause() instanceof FileSystemException
        || failure.getCause() instanceof ClosedChannelException
        || LogCluster.isPrivate(partition.topic())) {
      log.error("Failed to read the log partition={}", partition, failure);
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    LogSegment segment = segments[index];
    ReadFailures failures = segment.onFailedRead(nowMs);
    boolean isMalformed = failure.getCause() == null || failure.getCause() instanceof EOFException;
    // The check that follows a crash removes damaged batches by itself.
    boolean isPermanent = failures.isLasting() || (isMalformed && segment.verification() == null);
    if (failures.isReportDue()) {
      log.error(
          "{} partition={} file={} fromOffset={} untilOffset={} reason={}",
          isPermanent ? Fault.SEGMENT_DAMAGED.text() : "Failed to read the log",
          partition,
          segment.path(),
          segment.baseOffset(),
          index + 1 < segments.length ? segments[index + 1].baseOffset() : view.logEndOffset(),
          failure.getMessage());
    }
    return isPermanent ? ErrorCode.CORRUPT_MESSAGE : ErrorCode.KAFKA_STORAGE_ERROR;
  }
}
