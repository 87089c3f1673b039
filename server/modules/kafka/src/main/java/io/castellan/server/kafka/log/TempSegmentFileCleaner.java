package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cleans up temporary files in a partition directory at startup, in the same order as Apache Kafka:
 * it finishes pending deletions, discards incomplete compactions and completes interrupted swaps.
 */
final class TempSegmentFileCleaner {
  private static final Logger LOG = LoggerFactory.getLogger(TempSegmentFileCleaner.class);

  private TempSegmentFileCleaner() {}

  /** Cleans up the directory and returns its {@code .log} files in offset order. */
  static List<Path> cleanUpAndListLogFiles(Path directory) {
    List<Path> files = list(directory);
    if (files.stream().noneMatch(TempSegmentFileCleaner::isLeftover)) {
      // Fast path: with no leftover temporary files, one directory listing is enough. This matters
      // because a broker loads thousands of logs before it can serve requests.
      return deleteOrphansAndListLogFiles(directory, files, files);
    }
    long lowestCleaned = Long.MAX_VALUE;
    for (Path file : files) {
      String name = file.getFileName().toString();
      if (name.endsWith(SegmentFiles.CLEANED)) {
        Long offset = SegmentFiles.offsetOf(name);
        lowestCleaned = offset == null ? lowestCleaned : Math.min(lowestCleaned, offset);
        SegmentFiles.delete(file);
      } else if (name.endsWith(SegmentFiles.DELETED)) {
        SegmentFiles.delete(file);
      }
    }
    // Compaction renames its new segments from .cleaned to .swap in descending offset order. If a
    // .cleaned file remains, the renaming did not finish and the original segments are still valid.
    // In that case delete the .swap files at or above that file's base offset.
    List<Path> swaps = new ArrayList<>();
    for (Path file : list(directory)) {
      String name = file.getFileName().toString();
      if (name.endsWith(SegmentFiles.SWAP)) {
        Long offset = SegmentFiles.offsetOf(name);
        if (offset == null
            || offset >= lowestCleaned
            || !name.endsWith(SegmentFiles.LOG + SegmentFiles.SWAP)) {
          // Index .swap files are deleted too, because indexes are rebuilt from the log file.
          SegmentFiles.delete(file);
        } else {
          swaps.add(file);
        }
      }
    }
    completeSwaps(directory, swaps);
    return deleteOrphansAndListLogFiles(directory, list(directory), files);
  }

  /** Returns a directory's {@code .log} files in offset order, without modifying anything. */
  static List<Path> logFiles(Path directory) {
    return list(directory).stream()
        .filter(file -> {
          String name = file.getFileName().toString();
          return name.endsWith(SegmentFiles.LOG) && SegmentFiles.offsetOf(name) != null;
        })
        .toList();
  }

  private static boolean isLeftover(Path file) {
    String name = file.getFileName().toString();
    return name.endsWith(SegmentFiles.CLEANED)
        || name.endsWith(SegmentFiles.DELETED)
        || name.endsWith(SegmentFiles.SWAP);
  }

  private static void completeSwaps(Path directory, List<Path> swaps) {
    if (swaps.isEmpty()) {
      return;
    }
    long from = Long.MAX_VALUE;
    long until = 0;
    for (Path swap : swaps) {
      Long base = SegmentFiles.offsetOf(swap.getFileName().toString());
      long baseOffset = base == null ? 0 : base;
      from = Math.min(from, baseOffset);
      until = Math.max(until, endOffsetOf(swap, baseOffset));
    }
    for (Path file : list(directory)) {
      String name = file.getFileName().toString();
      Long offset = SegmentFiles.offsetOf(name);
      if (offset != null && offset >= from && offset < until && isSegmentFile(name)) {
        SegmentFiles.delete(file);
      }
    }
    for (Path swap : swaps) {
      String name = swap.getFileName().toString();
      Path to = directory.resolve(name.substring(0, name.length() - SegmentFiles.SWAP.length()));
      LOG.info("Completing an interrupted swap of a compacted segment file={}", to);
      DurableFileOps.rename(swap, to);
    }
  }

  /** Returns the offset after the last batch in a file. */
  private static long endOffsetOf(Path file, long baseOffset) {
    LogSegment segment = LogSegment.open(file, baseOffset, 0);
    try {
      return segment.readEndOffset();
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(file, e.position(), String.valueOf(e.getMessage()));
    } finally {
      segment.release();
    }
  }

  private static List<Path> deleteOrphansAndListLogFiles(
      Path directory, List<Path> files, List<Path> filesAtStartup) {
    List<Path> logs = new ArrayList<>();
    List<Path> orphans = new ArrayList<>();
    for (Path file : files) {
      String name = file.getFileName().toString();
      Long offset = SegmentFiles.offsetOf(name);
      if (offset == null) {
        continue;
      }
      if (name.endsWith(SegmentFiles.LOG)) {
        logs.add(file);
      } else if (isSegmentFile(name)
          && !Files.exists(SegmentFiles.path(directory, offset, SegmentFiles.LOG))) {
        orphans.add(file);
      }
    }
    for (Path orphan : orphans) {
      long offset = Objects.requireNonNull(SegmentFiles.offsetOf(orphan.getFileName().toString()));
      // Retention and truncation remove segments only at the ends of a log. Compaction removes them
      // anywhere, and renames the log file before the indexes.
      if (!logs.isEmpty()
          && !filesAtStartup.contains(
              SegmentFiles.path(directory, offset, SegmentFiles.LOG + SegmentFiles.DELETED))
          && orphan.compareTo(logs.get(0)) > 0
          && orphan.compareTo(logs.get(logs.size() - 1)) < 0) {
        LOG.warn(
            "Segment was deleted, and its records are lost unless another replica is in sync index={}",
            orphan);
        ReplicaDataLossMarkerFile.lowerTo(directory, offset);
      } else {
        LOG.warn("Deleting an orphaned index file that has no log file file={}", orphan);
      }
      SegmentFiles.delete(orphan);
    }
    return logs;
  }

  private static boolean isSegmentFile(String name) {
    return name.endsWith(SegmentFiles.LOG)
        || name.endsWith(SegmentFiles.OFFSET_INDEX)
        || name.endsWith(SegmentFiles.TIME_INDEX)
        || name.endsWith(SegmentFiles.TXN_INDEX);
  }

  private static List<Path> list(Path directory) {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        if (Files.isRegularFile(entry)) {
          files.add(entry);
        }
      }
    } catch (IOException e) {
      throw StorageException.failed("list", directory, e);
    } catch (DirectoryIteratorException e) {
      throw StorageException.failed("list", directory, Objects.requireNonNull(e.getCause()));
    }
    Collections.sort(files);
    return files;
  }
}
