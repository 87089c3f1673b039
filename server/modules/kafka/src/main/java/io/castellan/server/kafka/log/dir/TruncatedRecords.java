package io.castellan.server.kafka.log.dir;

import static java.util.Objects.requireNonNull;

import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a copy of what a follower is about to truncate. The copies are plain files in the log
 * directory, which Apache Kafka ignores, whereas it takes every directory there for a log. Their
 * names begin and end as a segment's do, so that {@code kafka-dump-log.sh} reads them.
 */
public final class TruncatedRecords {
  private static final Logger LOG = LoggerFactory.getLogger(TruncatedRecords.class);
  private static final int MAX_TOPIC_LENGTH = 160;

  private TruncatedRecords() {}

  /**
   * Copies a log's records from an offset on, and returns a glob for the files. Whole segments are
   * linked, since a truncation only unlinks them. Runs on the log's lane.
   */
  public static Path keep(PartitionLog log, long fromOffset) throws IOException {
    String topic = log.topicPartition().topic();
    String suffix =
        ".%s-%d.%s.truncated.log"
            .formatted(
                topic.substring(0, Math.min(topic.length(), MAX_TOPIC_LENGTH)),
                log.topicPartition().partition(),
                UUID.randomUUID());
    Path directory = requireNonNull(log.directory().getParent());
    for (LogSegment segment : log.view().segments()) {
      int size = segment.sizeInBytes();
      SegmentBatchHeaderCursor first = segment.find(fromOffset, size);
      Path kept = SegmentFiles.path(directory, segment.baseOffset(), suffix);
      if (first != null && segment.baseOffset() > fromOffset) {
        try {
          Files.createLink(kept, segment.path());
        } catch (IOException | UnsupportedOperationException noLinks) {
          copy(segment.path(), 0, size, kept);
        }
      } else if (first != null) {
        copy(segment.path(), first.position(), size, kept);
      }
    }
    DurableFileOps.fsyncDirectory(directory);
    return directory.resolve("*" + suffix);
  }

  /** Deletes the files of a glob that {@link #keep} has returned. A failure is only logged. */
  public static void delete(Path glob) {
    Path directory = requireNonNull(glob.getParent());
    String suffix = glob.getFileName().toString().substring(1);
    try {
      LogDirectory.listNames(directory).stream()
          .filter(name -> name.endsWith(suffix))
          .forEach(name -> SegmentFiles.delete(directory.resolve(name)));
    } catch (StorageException e) {
      LOG.warn(
          "Cannot delete a copy that is no longer needed files={} reason={}", glob, e.getMessage());
    }
  }

  private static void copy(Path source, long start, long end, Path target) throws IOException {
    try (FileChannel from = FileChannel.open(source);
        FileChannel to =
            FileChannel.open(target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (long position = start; position < Math.min(end, from.size()); Lane.recordProgress()) {
        position += from.transferTo(position, Math.min(end - position, 8 << 20), to);
      }
      DurableFileOps.fsync(to, true);
    } catch (IOException e) {
      Files.deleteIfExists(target);
      throw e;
    }
  }
}
