package io.castellan.server.kafka.log;

import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import io.castellan.server.storage.TextChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code castellan.txnindexes} file, which lists the base offsets of the segments that have a
 * {@code .txnindex}, one per line. Without it, a lost index would look like a segment without
 * aborted transactions, and {@code read_committed} consumers would receive aborted records.
 *
 * <p>The index has no checksum of its own, so each such line is followed by one with the base
 * offset, the number of entries and their CRC-32C. Entries that were appended later are not
 * covered.
 *
 * <p>The list is only a hint and is never fsynced; a stale entry costs one unnecessary rebuild. A
 * log without aborted transactions has no such file. Owned by the log's lane.
 */
final class SegmentsWithTxnIndexFile {
  private static final Logger log = LoggerFactory.getLogger(SegmentsWithTxnIndexFile.class);

  static final String FILE = "castellan.txnindexes";

  private final Path file;

  /** The number of entries that each checksum covered when the file was read, by base offset. */
  private final Map<Long, Integer> counts = new HashMap<>(0);

  private Set<String> listed;
  private boolean writeFailed;

  private SegmentsWithTxnIndexFile(Path file, Set<String> listed) {
    this.file = file;
    this.listed = listed;
    for (String line : listed) {
      if (line.matches("\\d{1,18} \\d{1,9} \\d+")) {
        String[] fields = line.split(" ", -1);
        counts.put(Long.parseLong(fields[0]), Integer.parseInt(fields[1]));
      }
    }
  }

  /** Returns the list of segments with aborted transactions for a new log, which is empty. */
  static SegmentsWithTxnIndexFile empty(Path directory) {
    return new SegmentsWithTxnIndexFile(directory.resolve(FILE), Set.of());
  }

  static SegmentsWithTxnIndexFile read(Path directory) {
    Path file = directory.resolve(FILE);
    String text = Files.exists(file) ? new CheckpointFile(file).read() : null;
    try {
      String lines = text == null ? "" : TextChecksum.verify(text, file);
      // Damage can take the checksum with it.
      if (!lines.matches("[0-9 \\n]*")) {
        throw StorageException.corrupt(file, "it is not a list of numbers");
      }
      return new SegmentsWithTxnIndexFile(file, Set.copyOf(lines.lines().toList()));
    } catch (StorageException e) {
      log.warn("The list of transaction indexes is damaged; writing it again file={}", file);
      SegmentFiles.delete(file);
      return empty(directory);
    }
  }

  /** Returns true if the segment's loaded transaction index lacks or has changed a listed entry. */
  boolean isIndexLost(LogSegment segment) {
    if (!listed.contains(Long.toString(segment.baseOffset()))) {
      return false;
    }
    Integer count = counts.get(segment.baseOffset());
    return segment.txnIndex().all().isEmpty()
        || (count != null && !listed.contains(checksumLine(segment, count)));
  }

  private static String checksumLine(LogSegment segment, int count) {
    return segment.baseOffset() + " " + count + " " + segment.txnIndex().checksum(count);
  }

  /**
   * Updates the file that lists the segments with aborted transactions, if the list has changed.
   */
  void update(LogSegment[] segments) {
    Set<String> current = new LinkedHashSet<>();
    for (LogSegment segment : segments) {
      if (!segment.txnIndex().all().isEmpty()) {
        current.add(Long.toString(segment.baseOffset()));
        current.add(checksumLine(segment, segment.txnIndex().all().size()));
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
        Files.writeString(file, TextChecksum.append(String.join("\n", current) + "\n"));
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
