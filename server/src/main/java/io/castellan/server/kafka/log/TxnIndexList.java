package io.castellan.server.kafka.log;

import io.castellan.server.storage.Checkpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which segments of a log have a {@code .txnindex}: the file {@code castellan.txnindexes}, one base
 * offset per line. Without it a lost index looks like a segment without aborted transactions, and
 * {@code read_committed} consumers would get their records.
 *
 * <p>Only a hint, so it is never flushed: a stale entry costs one needless rebuild. A log that
 * never had an abort has no such file. Owned by the log's lane.
 */
final class TxnIndexList {
  private static final Logger log = LoggerFactory.getLogger(TxnIndexList.class);

  static final String FILE = "castellan.txnindexes";

  private final Path file;
  private Set<String> listed;

  private TxnIndexList(Path file, Set<String> listed) {
    this.file = file;
    this.listed = listed;
  }

  /** The list of a new log. */
  static TxnIndexList none(Path directory) {
    return new TxnIndexList(directory.resolve(FILE), Set.of());
  }

  static TxnIndexList read(Path directory) {
    Path file = directory.resolve(FILE);
    String text = Files.exists(file) ? new Checkpoint(file).read() : null;
    return new TxnIndexList(file, text == null ? Set.of() : Set.copyOf(text.lines().toList()));
  }

  /**
   * Returns whether a segment whose indexes are loaded should have aborted transactions, and has
   * none.
   */
  boolean isLost(Segment segment) {
    return segment.txnIndex().all().isEmpty()
        && listed.contains(Long.toString(segment.baseOffset()));
  }

  /** Writes the file if it is out of date. */
  void update(Segment[] segments) {
    Set<String> now = new LinkedHashSet<>();
    for (Segment segment : segments) {
      if (!segment.txnIndex().all().isEmpty()) {
        now.add(Long.toString(segment.baseOffset()));
      }
    }
    if (now.equals(listed)) {
      return;
    }
    try {
      if (now.isEmpty()) {
        Files.deleteIfExists(file);
      } else {
        Files.write(file, now);
      }
      listed = now;
    } catch (IOException e) {
      log.debug("Cannot write the list of transaction indexes; it is retried file={}", file, e);
    }
  }
}
