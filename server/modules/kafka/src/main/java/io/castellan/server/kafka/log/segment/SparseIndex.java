package io.castellan.server.kafka.log.segment;

import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Base class of the offset and time indexes: a file of fixed-size entries in ascending order.
 *
 * <p>New entries are buffered in memory and written when 512 have accumulated or on {@link
 * #writeEntries}. A crash loses the buffered entries, but recovery scans that segment anyway and
 * rebuilds them. An idle partition therefore has no open index file or memory mapping, and a busy
 * one does an index write every few megabytes.
 *
 * <p>Only the partition's lane appends, truncates and writes. Any thread that holds a reference to
 * the segment may do lookups. Entries are published with one volatile write and then change only by
 * truncation, which affects no offset that a reader may see.
 */
public abstract class SparseIndex {
  /** The number of entries buffered in memory before they are written. */
  private static final int MAX_BUFFERED_ENTRIES = 512;

  private static final int INITIAL_BUFFER_ENTRIES = 8;

  /** The number of entries that a search reads from the file at a time. */
  private static final int BLOCK_ENTRIES = 512;

  private static final int MAX_ENTRY_BYTES = 16;

  private static final ThreadLocal<ByteBuffer> BLOCK =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(BLOCK_ENTRIES * MAX_ENTRY_BYTES));
  private static final ThreadLocal<ByteBuffer> SCRATCH =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(MAX_ENTRY_BYTES));

  /**
   * A snapshot of the index entries that readers can see.
   *
   * @param inFile the number of entries in the file
   * @param tail the buffered entries that follow them, in file format
   * @param inTail the number of valid entries in {@code tail}
   */
  private record Entries(int inFile, byte[] tail, int inTail) {
    int count() {
      return inFile + inTail;
    }
  }

  private static final Entries NONE = new Entries(0, new byte[0], 0);

  protected final long baseOffset;
  private final int entryBytes;
  private final Runnable onOpen;
  private final AtomicReference<@Nullable FileChannel> channel = new AtomicReference<>();
  private volatile Entries entries = NONE;
  private volatile Path path;

  /** The entry at which the last search ended. It is only a hint, so data races are harmless. */
  private int lastFound;

  /**
   * Creates an empty index.
   *
   * @param onOpen called when the file is opened
   */
  SparseIndex(Path path, long baseOffset, int entryBytes, Runnable onOpen) {
    this.onOpen = onOpen;
    this.path = path;
    this.baseOffset = baseOffset;
    this.entryBytes = entryBytes;
  }

  /**
   * Sets the entry count from the file's size.
   *
   * @return false if the file is missing or its size is not a multiple of the entry size
   */
  final boolean load() {
    try {
      long size = Files.size(path);
      if (size % entryBytes != 0 || size > Integer.MAX_VALUE) {
        return false;
      }
      entries = new Entries((int) (size / entryBytes), NONE.tail, 0);
      // Startup looks up the end of every segment, and should not search a cold file for it.
      lastFound = Math.max(0, entries.inFile - 1);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      throw StorageException.failed("read the size of", path, e);
    }
  }

  /** Returns true if the file is missing although entries were written to it. */
  final boolean isFileMissing() {
    return entries.inFile > 0 && Files.notExists(path);
  }

  /**
   * Returns true if a lookup needs no disk access, because all entries are buffered or the file is
   * open and in the page cache.
   */
  final boolean isResident() {
    int inFile = entries.inFile;
    return inFile == 0
        || (channel.get() != null
            && PageCacheResidencyChecker.isResident(path, 0, (long) inFile * entryBytes));
  }

  /** Loads the whole file into the page cache, if possible. May block on disk. */
  final void loadIntoPageCache() {
    try {
      PageCacheEstimator.readAhead(openExisting(), 0, entries.inFile * entryBytes);
    } catch (IOException | SegmentFileMissingException e) {
      return; // Ignore the error. The next index lookup will hit it again and report it.
    }
  }

  /** Returns all entries in the file's format. May block on disk. */
  public final byte[] toBytes() {
    Entries snapshot = entries;
    int fileBytes = snapshot.inFile * entryBytes;
    byte[] bytes = new byte[snapshot.count() * entryBytes];
    for (int from = 0; from < snapshot.inFile; from += BLOCK_ENTRIES) {
      int length = Math.min(BLOCK_ENTRIES, snapshot.inFile - from) * entryBytes;
      read(BLOCK.get().clear().limit(length), from).get(bytes, from * entryBytes, length);
    }
    System.arraycopy(snapshot.tail, 0, bytes, fileBytes, bytes.length - fileBytes);
    return bytes;
  }

  /** Returns the number of entries. */
  public final int count() {
    return entries.count();
  }

  /** Returns the path of the file, which need not exist yet. */
  final Path path() {
    return path;
  }

  /** Reads an entry into a thread-local buffer, which is valid until the thread's next call. */
  final ByteBuffer entry(int index) {
    return entry(entries, index);
  }

  private ByteBuffer entry(Entries from, int index) {
    ByteBuffer scratch = SCRATCH.get().clear().limit(entryBytes);
    if (index >= from.inFile) {
      return scratch.put(from.tail, (index - from.inFile) * entryBytes, entryBytes).flip();
    }
    return read(scratch, index);
  }

  /** Fills a buffer with entries from the file, starting at an entry index. */
  private ByteBuffer read(ByteBuffer target, int index) {
    long position = (long) index * entryBytes;
    try {
      FileChannel file = openExisting();
      while (target.hasRemaining()) {
        if (file.read(target, position + target.position()) < 0) {
          throw new EOFException("unexpected end of file before index entry " + index);
        }
      }
      return target.flip();
    } catch (IOException e) {
      throw StorageException.failed("read at position " + position, path, e);
    }
  }

  /** Compares an index entry with the search target. */
  interface SearchKey {
    /** Tests the entry that starts at byte {@code start} of a block of entries. */
    boolean isAtOrBefore(ByteBuffer block, int start);
  }

  /**
   * Returns the number of the last index entry whose key is at or below the search key, or -1 if
   * there is none.
   */
  final int floor(SearchKey target) {
    Entries snapshot = entries;
    // Most readers follow the end of the log, so search the index entries in memory first. Read the
    // index file only if all of them are greater than the search key.
    int inTail = floor(ByteBuffer.wrap(snapshot.tail), snapshot.inTail, target);
    return inTail >= 0 ? snapshot.inFile + inTail : floorInFile(snapshot.inFile, target);
  }

  /**
   * Binary-searches the index file, reading a block of entries per step because that costs no more
   * than reading one entry. The search starts where the previous one ended, because readers move
   * sequentially.
   */
  private int floorInFile(int count, SearchKey target) {
    int found = -1;
    int low = 0;
    int high = count - 1;
    int from = Math.min(lastFound, high);
    while (low <= high) {
      int until = Math.min(from + BLOCK_ENTRIES, high + 1);
      ByteBuffer block = BLOCK.get().clear().limit((until - from) * entryBytes);
      int inBlock = floor(read(block, from), until - from, target);
      if (inBlock < 0) {
        high = from - 1;
      } else {
        found = from + inBlock;
        if (found < until - 1) {
          // The block just read also contains an entry greater than the search key, so no later
          // block can hold a better match.
          break;
        }
        low = until;
      }
      from = (low + high) >>> 1;
    }
    lastFound = Math.max(found, 0);
    return found;
  }

  /**
   * Searches the first {@code count} index entries in a buffer, and returns the number of the last
   * entry whose key is at or below the search key.
   */
  private int floor(ByteBuffer block, int count, SearchKey target) {
    int low = 0;
    int high = count - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (target.isAtOrBefore(block, middle * entryBytes)) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  /**
   * Returns a buffer in which to write the next index entry. Must be followed by {@link #publish}.
   */
  final ByteBuffer reserve() {
    Entries snapshot = entries;
    if (snapshot.inTail == MAX_BUFFERED_ENTRIES) {
      writeEntries();
      snapshot = entries;
    }
    if ((snapshot.inTail + 1) * entryBytes > snapshot.tail.length) {
      int capacity =
          Math.min(MAX_BUFFERED_ENTRIES, Math.max(INITIAL_BUFFER_ENTRIES, snapshot.inTail * 2));
      snapshot =
          new Entries(
              snapshot.inFile,
              Arrays.copyOf(snapshot.tail, capacity * entryBytes),
              snapshot.inTail);
      entries = snapshot;
    }
    return ByteBuffer.wrap(snapshot.tail, snapshot.inTail * entryBytes, entryBytes);
  }

  /**
   * Makes the new index entry visible to readers, after the caller has written it to the buffer
   * returned by {@link #reserve}.
   */
  final void publish() {
    Entries snapshot = entries;
    entries = new Entries(snapshot.inFile, snapshot.tail, snapshot.inTail + 1);
  }

  /** Writes the buffered entries to the file, creating it if necessary. */
  final void writeEntries() {
    Entries snapshot = entries;
    try {
      FileChannel file = open(StandardOpenOption.CREATE);
      ByteBuffer bytes = ByteBuffer.wrap(snapshot.tail, 0, snapshot.inTail * entryBytes);
      long position = (long) snapshot.inFile * entryBytes;
      while (bytes.hasRemaining()) {
        position += file.write(bytes, position);
      }
      // Truncate the index file after its last entry. It may have extra bytes from preallocation,
      // or stale entries from before a truncation of the segment.
      if (file.size() > position) {
        file.truncate(position);
      }
    } catch (IOException e) {
      throw StorageException.failed("write", path, e);
    }
    entries = new Entries(snapshot.count(), NONE.tail, 0);
  }

  /** Truncates the index to its first {@code count} entries. */
  final void truncateTo(int count) {
    Entries snapshot = entries;
    if (count >= snapshot.count()) {
      return;
    }
    if (count >= snapshot.inFile) {
      // Copy the array of buffered index entries. Readers may still be using the old array, which
      // later appends would overwrite.
      entries = new Entries(snapshot.inFile, snapshot.tail.clone(), count - snapshot.inFile);
      return;
    }
    entries = new Entries(count, NONE.tail, 0);
    try {
      open(StandardOpenOption.CREATE).truncate((long) count * entryBytes);
    } catch (IOException e) {
      throw StorageException.failed("truncate", path, e);
    }
  }

  /** Fsyncs the file. Buffered entries must have been written first. */
  final void fsync() {
    try {
      DurableFileOps.fsync(open(StandardOpenOption.READ), true);
    } catch (NoSuchFileException e) {
      return; // The file was renamed for deletion, so there is nothing to fsync.
    } catch (IOException e) {
      throw StorageException.unrecoverable("fsync", path, e);
    }
  }

  /** Removes all entries and deletes the file. No thread may be reading. */
  void delete() {
    close();
    SegmentFiles.delete(path);
    entries = NONE;
  }

  /** Updates the path after the file has been renamed. */
  final void setPath(Path to) {
    path = to;
  }

  /** Closes the file, which reopens on demand. No thread may be reading. */
  final void close() {
    FileChannel open = channel.getAndSet(null);
    if (open != null) {
      try {
        open.close();
      } catch (IOException e) {
        throw StorageException.failed("close", path, e);
      }
    }
  }

  /** Opens the file for a reader, without recreating it if it has been deleted. */
  private FileChannel openExisting() throws IOException {
    Path attemptedPath = path;
    try {
      return open(StandardOpenOption.READ);
    } catch (NoSuchFileException e) {
      if (!attemptedPath.equals(path)) {
        // Another thread renamed the file while it was being opened, so retry with the new path.
        return openExisting();
      }
      throw new SegmentFileMissingException(path);
    }
  }

  private FileChannel open(StandardOpenOption option) throws IOException {
    FileChannel open = channel.get();
    if (open != null) {
      return open;
    }
    FileChannel opened =
        FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE, option);
    // If another reader opened the file first, close this channel and use that reader's channel.
    FileChannel existing = channel.compareAndExchange(null, opened);
    if (existing == null) {
      onOpen.run();
      return opened;
    }
    opened.close();
    return existing;
  }
}
