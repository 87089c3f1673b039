package io.castellan.server.kafka.log;

import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.storage.CheckpointFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code castellan.txnindexes} file, which lists the base offsets of the segments that have a
 * {@code .txnindex}, one per line. Without it, a lost index would look like a segment without
 * aborted transactions, and {@code read_committed} consumers would receive aborted records.
 *
 * <p>The list is only a hint and is never fsynced; a stale entry costs one unnecessary rebuild. A
 * log without aborted transactions has no such file. Owned by the log's lane.
 */
final class SegmentsWithTxnIndexFile {
  private static final Logger log = LoggerFactory.getLogger(SegmentsWithTxnIndexFile.class);

  static final String FILE = "castellan.txnindexes";

  private final Path file;
  private Set<String> listed;
  private boolean writeFailed;

  private SegmentsWithTxnIndexFile(Path file, Set<String> listed) {
    this.file = file;
    this.listed = listed;
  }

  /** Returns the list of segments with aborted transactions for a new log, which is empty. */
  static SegmentsWithTxnIndexFile empty(Path directory) {
    return new SegmentsWithTxnIndexFile(directory.resolve(FILE), Set.of());
  }

  static SegmentsWithTxnIndexFile read(Path directory) {
    Path file = directory.resolve(FILE);
    String text = Files.exists(file) ? new CheckpointFile(file).read() : null;
    return new SegmentsWithTxnIndexFile(
        file, text == null ? Set.of() : Set.copyOf(text.lines().toList()));
  }

  /**
   * Returns true if the segment's transaction index has been lost: the segment is on the list of
   * those with aborted transactions, but its loaded index is empty.
   */
  boolean isIndexLost(LogSegment segment) {
    return segment.txnIndex().all().isEmpty()
        && listed.contains(Long.toString(segment.baseOffset()));
  }

  /**
   * Updates the file that lists the segments with aborted transactions, if the list has changed.
   */
  void update(LogSegment[] segments) {
    Set<String> current = new LinkedHashSet<>();
    for (LogSegment segment : segments) {
      if (!segment.txnIndex().all().isEmpty()) {
        current.add(Long.toString(segment.baseOffset()));
      }
    }
    writeFailed = false;
    if (current.equals(listed)) {
      return;
    }
    try {
      if (current.isEmpty()) {
        Files.deleteIfExists(file);
      } else {
        Files.write(file, current);
      }
      listed = current;
    } catch (IOException e) {
      writeFailed = true;
      log.debug("Failed to write the list of transaction indexes; will retry file={}", file, e);
    }
  }

  /** Returns true if the last {@link #update} could not write the file and must be repeated. */
  boolean hasWriteFailed() {
    return writeFailed;
  }
}
