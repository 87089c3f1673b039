package io.castellan.server.kafka.log.segment;

import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A segment's {@code .txnindex} file: its aborted transactions in marker order. The file exists
 * only if there is at least one.
 *
 * <pre>
 * version int16 = 0, producerId int64, firstOffset int64, lastOffset int64, lastStableOffset int64
 * </pre>
 *
 * <p>All entries are kept in memory because aborts are rare. Owned by the partition's lane; any
 * thread may call {@link #all}, which returns an immutable list.
 */
public final class AbortedTxnIndex {
  static final int ENTRY_BYTES = 34;
  private static final short VERSION = 0;

  private volatile List<AbortedTxn> entries = List.of();
  private volatile Path path;

  /**
   * The array that backs the {@code entries} list. Readers share it, so an append may only write to
   * its unused slots.
   */
  private AbortedTxn[] backingArray = {};

  /** The running checksum of the first {@link #checksummed} entries. */
  private final CRC32C crc = new CRC32C();

  private int checksummed;

  AbortedTxnIndex(Path path) {
    this.path = path;
  }

  /**
   * Loads the entries from the file.
   *
   * @return false if the file is corrupt
   */
  boolean load() {
    try {
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path));
      List<AbortedTxn> loaded = decode(bytes);
      if (loaded == null) {
        return false;
      }
      entries = List.copyOf(loaded);
      resetChecksum();
      backingArray = new AbortedTxn[0];
      // An empty file is corrupt, because the file is only created when its first entry is written.
      return !bytes.hasRemaining() && !loaded.isEmpty();
    } catch (NoSuchFileException e) {
      return true;
    } catch (IOException e) {
      throw StorageException.failed("read", path, e);
    }
  }

  /** Reads the whole entries in the content of a file, or returns null if one is corrupt. */
  public static @Nullable List<AbortedTxn> decode(ByteBuffer bytes) {
    List<AbortedTxn> loaded = new ArrayList<>(bytes.remaining() / ENTRY_BYTES);
    while (bytes.remaining() >= ENTRY_BYTES) {
      short version = bytes.getShort();
      AbortedTxn txn =
          new AbortedTxn(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong());
      boolean ascending =
          loaded.isEmpty() || txn.lastOffset() > loaded.get(loaded.size() - 1).lastOffset();
      boolean zeroed = txn.lastOffset() == 0 && txn.lastStableOffset() == 0;
      if (version != VERSION || txn.firstOffset() > txn.lastOffset() || !ascending || zeroed) {
        return null;
      }
      loaded.add(txn);
    }
    return loaded;
  }

  /** Returns the aborted transactions in marker order. */
  public List<AbortedTxn> all() {
    return entries;
  }

  /**
   * Appends an aborted transaction to the file and to the in-memory list.
   *
   * @return true if this created the file
   */
  public boolean append(AbortedTxn txn) {
    int count = entries.size();
    ByteBuffer bytes = encode(txn);
    try (FileChannel file =
        FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      long position = (long) count * ENTRY_BYTES;
      while (bytes.hasRemaining()) {
        position += file.write(bytes, position);
      }
    } catch (IOException e) {
      throw StorageException.failed("append to", path, e);
    }
    if (count >= backingArray.length) {
      backingArray = entries.toArray(new AbortedTxn[2 * count + 1]);
    }
    backingArray[count] = txn;
    entries = Collections.unmodifiableList(Arrays.asList(backingArray).subList(0, count + 1));
    return count == 0;
  }

  /** Returns the entries in the file's format. */
  public byte[] toBytes() {
    List<AbortedTxn> all = entries;
    ByteBuffer bytes = ByteBuffer.allocate(all.size() * ENTRY_BYTES);
    all.forEach(txn -> bytes.put(encode(txn)));
    return bytes.array();
  }

  private static ByteBuffer encode(AbortedTxn txn) {
    return ByteBuffer.allocate(ENTRY_BYTES)
        .putShort(VERSION)
        .putLong(txn.producerId())
        .putLong(txn.firstOffset())
        .putLong(txn.lastOffset())
        .putLong(txn.lastStableOffset())
        .flip();
  }

  /** Returns the CRC-32C of the first entries, or of all if there are fewer. */
  public long checksum(int count) {
    List<AbortedTxn> covered = entries.subList(0, Math.min(count, entries.size()));
    if (covered.size() < checksummed) {
      resetChecksum();
    }
    covered.subList(checksummed, covered.size()).forEach(txn -> crc.update(encode(txn)));
    checksummed = covered.size();
    return crc.getValue();
  }

  private void resetChecksum() {
    crc.reset();
    checksummed = 0;
  }

  /** Removes the transactions whose abort markers are at or above the offset. */
  void truncateTo(long offset) {
    List<AbortedTxn> kept = entries.stream().filter(txn -> txn.lastOffset() < offset).toList();
    try {
      if (kept.isEmpty()) {
        Files.deleteIfExists(path);
      } else {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
          file.truncate((long) kept.size() * ENTRY_BYTES);
        }
      }
    } catch (IOException e) {
      throw StorageException.failed("truncate", path, e);
    }
    entries = kept;
    resetChecksum();
    backingArray = new AbortedTxn[0];
  }

  /** Fsyncs the file if it exists. */
  void fsync() {
    if (entries.isEmpty()) {
      return;
    }
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
      DurableFileOps.fsync(file, true);
    } catch (NoSuchFileException e) {
      // The file has been renamed for deletion in the meantime, so it needs no fsync.
      return;
    } catch (IOException e) {
      throw StorageException.unrecoverable("fsync", path, e);
    }
  }

  Path path() {
    return path;
  }

  void setPath(Path to) {
    path = to;
  }
}
