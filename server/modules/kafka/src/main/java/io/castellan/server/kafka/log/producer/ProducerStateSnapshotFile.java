package io.castellan.server.kafka.log.producer;

import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes {@code <offset>.snapshot} files, which hold the producer state of the log below
 * that offset.
 *
 * <pre>
 * version int16 = 1, crc uint32 (CRC-32C over what follows), count int32, then per producer 46 bytes:
 * producerId int64, epoch int16, lastSequence int32, lastOffset int64, offsetDelta int32, timestamp int64,
 * coordinatorEpoch int32, txnFirstOffset int64 (-1 none)
 * </pre>
 *
 * <p>Only the last of a producer's five cached batches is stored.
 */
public final class ProducerStateSnapshotFile {
  private static final short VERSION = 1;
  private static final int HEADER_BYTES = 10;
  private static final int CRC_OFFSET = 2;
  static final int ENTRY_BYTES = 46;

  private ProducerStateSnapshotFile() {}

  /**
   * Writes the snapshot for an offset, optionally with an fsync. A crash during the write leaves a
   * file that fails its CRC check and is skipped.
   */
  public static Path write(
      Path directory, long offset, ProducerStateManager producers, boolean fsync) {
    return write(
        SegmentFiles.path(directory, offset, SegmentFiles.SNAPSHOT), encode(producers), fsync);
  }

  /** Returns the content of a snapshot without producers. */
  public static byte[] empty() {
    return encode(new ProducerStateManager("")).array();
  }

  private static ByteBuffer encode(ProducerStateManager producers) {
    ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + ENTRY_BYTES * producers.all().size());
    bytes.putShort(VERSION).putInt(0).putInt(producers.all().size());
    for (ProducerStateEntry producer : producers.all()) {
      ProducerStateEntry.BatchMetadata last = producer.lastBatch();
      bytes
          .putLong(producer.producerId)
          .putShort(producer.epoch)
          .putInt(producer.lastSequence())
          .putLong(last == null ? -1 : last.lastOffset())
          .putInt(last == null ? 0 : last.offsetDelta())
          .putLong(producer.lastTimestamp)
          .putInt(producer.coordinatorEpoch)
          .putLong(producer.txnFirstOffset);
    }
    return bytes.putInt(CRC_OFFSET, checksum(bytes)).flip();
  }

  /** Writes and fsyncs a snapshot that another log has taken, and returns its state. */
  public static ProducerStateManager install(Path directory, long offset, byte[] content) {
    Path path = SegmentFiles.path(directory, offset, SegmentFiles.SNAPSHOT);
    ProducerStateManager producers =
        new ProducerStateManager(String.valueOf(directory.getFileName()));
    String problem = parse(ByteBuffer.wrap(content), producers);
    if (problem != null) {
      throw StorageException.corrupt(path, problem);
    }
    write(path, ByteBuffer.wrap(content), true);
    return producers;
  }

  /** Returns the content of the snapshot at an offset, or null if it is missing or damaged. */
  public static byte @Nullable [] content(Path directory, long offset) {
    Path path = SegmentFiles.path(directory, offset, SegmentFiles.SNAPSHOT);
    try {
      byte[] content = Files.readAllBytes(path);
      return check(ByteBuffer.wrap(content)) == null ? content : null;
    } catch (java.nio.file.NoSuchFileException e) {
      return null;
    } catch (IOException e) {
      throw StorageException.failed("read", path, e);
    }
  }

  private static Path write(Path path, ByteBuffer bytes, boolean fsync) {
    try (FileChannel file =
        FileChannel.open(
            path,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      while (bytes.hasRemaining()) {
        file.write(bytes);
      }
      if (fsync) {
        DurableFileOps.fsync(file, true);
      }
    } catch (IOException e) {
      throw StorageException.failed("write", path, e);
    }
    return path;
  }

  /** Fsyncs a snapshot if it still exists. */
  public static void fsync(Path path) {
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
      DurableFileOps.fsync(file, true);
    } catch (java.nio.file.NoSuchFileException e) {
      // The snapshot was deleted with its segment before the flush ran.
      return;
    } catch (IOException e) {
      throw StorageException.unrecoverable("fsync", path, e);
    }
  }

  /**
   * Loads a snapshot into an empty producer state.
   *
   * @return a description of the corruption, or null if the file is valid
   */
  public static @Nullable String read(Path path, ProducerStateManager producers) {
    ByteBuffer bytes;
    try {
      bytes = ByteBuffer.wrap(ProducerBudget.read(path));
    } catch (IOException e) {
      throw StorageException.failed("read", path, e);
    }
    return parse(bytes, producers);
  }

  private static @Nullable String parse(ByteBuffer bytes, ProducerStateManager producers) {
    String problem = check(bytes);
    while (problem == null && bytes.hasRemaining()) {
      producers.restore(readProducer(bytes));
    }
    return problem;
  }

  /** Reads a snapshot's header, and returns a description of any corruption or null. */
  public static @Nullable String check(ByteBuffer bytes) {
    if (bytes.remaining() < HEADER_BYTES) {
      return "size: " + bytes.remaining() + " (expected: >= " + HEADER_BYTES + ")";
    }
    short version = bytes.getShort();
    if (version != VERSION) {
      return "version: " + version + " (expected: " + VERSION + ")";
    }
    int crc = bytes.getInt();
    int computed = checksum(bytes.duplicate().position(bytes.limit()));
    if (crc != computed) {
      return String.format("CRC-32C: %08x (expected: %08x as computed)", crc, computed);
    }
    int count = bytes.getInt();
    if (count < 0
        || count != bytes.remaining() / ENTRY_BYTES
        || bytes.remaining() % ENTRY_BYTES != 0) {
      return "producer count: "
          + count
          + " (expected: the number of entries in "
          + bytes.remaining()
          + " bytes)";
    }

    return null;
  }

  private static ProducerStateEntry readProducer(ByteBuffer bytes) {
    ProducerStateEntry producer = new ProducerStateEntry(bytes.getLong());
    producer.epoch = bytes.getShort();
    int lastSequence = bytes.getInt();
    long lastOffset = bytes.getLong();
    int offsetDelta = bytes.getInt();
    long timestamp = bytes.getLong();
    if (lastOffset >= 0) {
      producer.add(
          new ProducerStateEntry.BatchMetadata(lastSequence, lastOffset, offsetDelta, timestamp));
    }
    producer.lastTimestamp = timestamp;
    producer.coordinatorEpoch = bytes.getInt();
    producer.txnFirstOffset = bytes.getLong();
    return producer;
  }

  /**
   * Returns the CRC of a producer snapshot, which covers the bytes after the CRC field up to the
   * buffer's position.
   */
  private static int checksum(ByteBuffer written) {
    CRC32C crc = new CRC32C();
    crc.update(written.duplicate().flip().position(CRC_OFFSET + 4));
    return (int) crc.getValue();
  }

  /** Returns a directory's snapshot files by offset. */
  public static NavigableMap<Long, Path> list(Path directory) {
    NavigableMap<Long, Path> snapshots = new TreeMap<>();
    // A glob would compile a regular expression for each partition.
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        Long offset = name.endsWith(SegmentFiles.SNAPSHOT) ? SegmentFiles.offsetOf(name) : null;
        if (offset != null) {
          snapshots.put(offset, file);
        }
      }
    } catch (IOException e) {
      throw StorageException.failed("list", directory, e);
    }
    return snapshots;
  }

  public static boolean exists(Path directory, long offset) {
    return Files.exists(SegmentFiles.path(directory, offset, SegmentFiles.SNAPSHOT));
  }

  /**
   * Deletes obsolete producer snapshots: those above the log end offset, and those written at
   * earlier shutdowns. It keeps the newest valid snapshot and every snapshot at a segment's base
   * offset.
   */
  public static void deleteStray(Path directory, List<LogSegment> segments, long endOffset) {
    NavigableMap<Long, Path> all = list(directory);
    all.tailMap(endOffset, false).values().forEach(ProducerStateSnapshotFile::delete);
    NavigableMap<Long, Path> valid = all.headMap(endOffset, true);
    Set<Long> bases = segments.stream().map(LogSegment::baseOffset).collect(Collectors.toSet());
    for (Map.Entry<Long, Path> snapshot : valid.entrySet()) {
      if (!bases.contains(snapshot.getKey()) && !snapshot.getKey().equals(valid.lastKey())) {
        delete(snapshot.getValue());
      }
    }
  }

  /** Deletes the snapshots below an offset. */
  public static void deleteBelow(Path directory, long offset) {
    list(directory).headMap(offset, false).values().forEach(ProducerStateSnapshotFile::delete);
  }

  /** Deletes the snapshots above an offset. */
  public static void deleteAbove(Path directory, long offset) {
    list(directory).tailMap(offset, false).values().forEach(ProducerStateSnapshotFile::delete);
  }

  /** Deletes the snapshot at an offset, if it exists. */
  public static void delete(Path directory, long offset) {
    delete(SegmentFiles.path(directory, offset, SegmentFiles.SNAPSHOT));
  }

  public static void delete(Path path) {
    SegmentFiles.delete(path);
  }
}
