package io.castellan.server.kafka.tier.layout;

import io.castellan.kafka.protocol.Uuid;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Downloaded files, bounded in size and number. Thread-safe, and does no I/O under its lock.
 *
 * <p>The least recently used file is evicted first. A file that is open or being downloaded is
 * never evicted. Read-ahead may take half of the cache, and until it is read or abandoned only a
 * reader that finds no other room evicts it. While the disk is nearly full, the cache shrinks and
 * does not read ahead.
 */
final class DiskCache {
  /** Bounds the heap if the files are small. */
  private static final int MAX_FILES = 32_768;

  private static final int MAX_OPEN_FILES = 4096;

  /** This many files may be in use whatever their size, so that a tiny cache still works. */
  private static final int MIN_FILES = 32;

  private static final long ABANDONED_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** Identifies a file by its segment, and a block number or an index type. */
  record Key(Uuid segment, Object part) {}

  /** Fills an empty file. */
  interface Loader {
    void load(FileChannel file) throws IOException;
  }

  private final CacheDirectory directory;
  private final BooleanSupplier isDiskFull;
  private final Executor downloads;
  private final String sizeKey;
  private final Map<Key, Entry> entries = new HashMap<>();

  /** The files that nobody uses or is about to use, least recently used first. */
  private final Set<Entry> idle = new LinkedHashSet<>();

  /** The read-ahead that has not been read, oldest first. */
  private final Set<Entry> ahead = new LinkedHashSet<>();

  private final ConcurrentLinkedQueue<Path> garbage = new ConcurrentLinkedQueue<>();
  private long capacity;
  private long usedBytes;
  private long aheadBytes;
  private int openFiles;
  private volatile boolean closed;

  /** As of the latest download. */
  private volatile boolean wasDiskFull;

  /** Creates a cache whose capacity is set by the config key {@code sizeKey}. */
  DiskCache(
      CacheDirectory directory,
      BooleanSupplier isDiskFull,
      Executor downloads,
      String sizeKey,
      long capacity) {
    this.directory = directory;
    this.isDiskFull = isDiskFull;
    this.downloads = downloads;
    this.sizeKey = sizeKey;
    this.capacity = capacity;
  }

  /** Opens a file, and downloads it or waits for its download if necessary. */
  Handle open(Key key, int size, Loader loader) throws IOException {
    try {
      return openOnce(key, size, loader);
    } catch (NoSuchFileException deletedByOperator) {
      return openOnce(key, size, loader);
    }
  }

  private Handle openOnce(Key key, int size, Loader loader) throws IOException {
    Entry entry = acquire(key, size, loader);
    try {
      deleteGarbage();
      Path path = entry.download.await();
      return new Handle(
          entry, path, FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE));
    } catch (IOException e) {
      drop(entry);
      release(entry, 1);
      throw e;
    }
  }

  private synchronized Entry acquire(Key key, int size, Loader loader) throws IOException {
    checkOpen();
    if (openFiles >= MAX_OPEN_FILES) {
      throw new IOException(MAX_OPEN_FILES + " remote reads are still waiting to be sent");
    }
    Entry entry = entries.get(key);
    if (entry == null) {
      expireReadAhead();
      if (!evict(idle, size) && !evict(ahead, size) && entries.size() >= MIN_FILES) {
        throw new IOException("All files of the remote read cache are in use. Raise " + sizeKey);
      }
      entry = add(key, size, loader);
    }
    dequeue(entry);
    entry.users++;
    openFiles++;
    return entry;
  }

  /** Starts a download in the background unless the file is there. Returns false if out of room. */
  boolean prefetch(Key key, int size, Loader loader) {
    Entry entry;
    synchronized (this) {
      if (entries.containsKey(key)) {
        return true;
      }
      expireReadAhead();
      if (closed
          || wasDiskFull
          || aheadBytes + size > capacity / 2
          || ahead.size() >= MAX_FILES / 2
          || !evict(idle, size)) {
        return false;
      }
      entry = add(key, size, loader);
      entry.users++;
      ahead.add(entry);
      aheadBytes += size;
    }
    downloads.execute(() -> {
      try {
        deleteGarbage();
        entry.download.await();
      } catch (IOException e) {
        // The reader that needs the file tries again, and reports the failure.
        drop(entry);
      } finally {
        release(entry, 0);
      }
    });
    return true;
  }

  /** Forgets a file. It is deleted once nobody has it open. */
  void discard(Key key) {
    synchronized (this) {
      Entry entry = entries.get(key);
      if (entry != null) {
        drop(entry);
      }
    }
    deleteGarbage();
  }

  void setCapacity(long bytes) {
    synchronized (this) {
      capacity = bytes;
      if (!evict(idle, 0)) {
        evict(ahead, 0);
      }
    }
    deleteGarbage();
  }

  void close() {
    synchronized (this) {
      closed = true;
      // Open files go now too, so that the directory does not change after the broker has stopped.
      entries.values().stream()
          .map(entry -> entry.path)
          .filter(Objects::nonNull)
          .forEach(garbage::add);
      List.copyOf(entries.values()).forEach(this::drop);
    }
    deleteGarbage();
  }

  private void checkOpen() throws IOException {
    if (closed) {
      throw new IOException("Remote storage is closed");
    }
  }

  private Entry add(Key key, int size, Loader loader) {
    Entry entry = new Entry(key, size, loader);
    entries.put(key, entry);
    usedBytes += size;
    return entry;
  }

  private void expireReadAhead() {
    long now = System.nanoTime();
    while (!ahead.isEmpty()) {
      Entry oldest = ahead.iterator().next();
      if (oldest.users > 0 || now - oldest.createdNanos < ABANDONED_NANOS) {
        return;
      }
      dequeue(oldest);
      idle.add(oldest);
    }
  }

  /** Evicts from a queue until there is room for a file, and returns whether there is. */
  private boolean evict(Set<Entry> queue, long size) {
    while (usedBytes > capacity - size || entries.size() >= MAX_FILES) {
      Entry victim = queue.stream().filter(entry -> entry.users == 0).findFirst().orElse(null);
      if (victim == null) {
        return false;
      }
      drop(victim);
    }
    return true;
  }

  private void shrink(long bytes) {
    synchronized (this) {
      long room = capacity - usedBytes;
      long wanted = room + Math.min(bytes, usedBytes);
      if (!evict(idle, wanted)) {
        evict(ahead, wanted);
      }
    }
    deleteGarbage();
  }

  private void dequeue(Entry entry) {
    idle.remove(entry);
    if (ahead.remove(entry)) {
      aheadBytes -= entry.size;
    }
  }

  private synchronized void drop(Entry entry) {
    if (entries.remove(entry.key, entry)) {
      dequeue(entry);
      if (entry.users == 0) {
        free(entry);
      }
    }
  }

  private void free(Entry entry) {
    usedBytes -= entry.size;
    Path path = entry.path;
    if (path != null) {
      garbage.add(path);
    }
  }

  private void release(Entry entry, int closedFiles) {
    boolean hasGarbage;
    synchronized (this) {
      long usedBefore = usedBytes;
      openFiles -= closedFiles;
      if (--entry.users > 0) {
        return;
      }
      if (!entry.equals(entries.get(entry.key))) {
        free(entry);
      } else if (!ahead.contains(entry)) {
        idle.add(entry);
        evict(idle, 0);
      }
      hasGarbage = usedBytes < usedBefore || closed;
    }
    // An event loop may be the caller, so it is spared the other threads' deletions.
    if (hasGarbage) {
      deleteGarbage();
    }
  }

  private void deleteGarbage() {
    for (Path file = garbage.poll(); file != null; file = garbage.poll()) {
      CacheDirectory.delete(file);
    }
  }

  private final class Entry {
    final Key key;
    final SharedDownload<Path> download;
    final long createdNanos = System.nanoTime();

    /** The open handles, the readers that wait, and a background download. */
    int users;

    /** Changed under the cache's lock. */
    volatile int size;

    volatile @Nullable Path path;

    Entry(Key key, int size, Loader loader) {
      this.key = key;
      this.size = size;
      this.download = new SharedDownload<>(() -> load(loader));
    }

    private Path load(Loader loader) throws IOException {
      checkOpen();
      wasDiskFull = isDiskFull.getAsBoolean();
      if (wasDiskFull) {
        shrink(2L * size);
      }
      Path created = directory.createFile();
      path = created;
      try (FileChannel file =
          FileChannel.open(created, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
        loader.load(file);
      }
      return created;
    }
  }

  /** An open file. Each handle has its own channel, so an interrupt harms no other reader. */
  final class Handle implements AutoCloseable {
    private final Entry entry;
    private final Path path;
    private final FileChannel channel;

    private Handle(Entry entry, Path path, FileChannel channel) {
      this.entry = entry;
      this.path = path;
      this.channel = channel;
    }

    Path path() {
      return path;
    }

    FileChannel channel() {
      return channel;
    }

    int size() {
      return entry.size;
    }

    ByteBuffer read(int position, int length) throws IOException {
      return ByteBuffer.wrap(FileRanges.read(channel, position, length));
    }

    /**
     * Grows the file to a size with bytes of another file, unless another reader already has.
     *
     * @param shift the position in this file at which the other file's content begins
     */
    void extend(int newSize, Handle source, int shift) throws IOException {
      synchronized (entry) {
        channel.position(entry.size);
        while (entry.size < newSize) {
          int count =
              (int) source.channel.transferTo(entry.size - shift, newSize - entry.size, channel);
          if (count <= 0) {
            throw new EOFException("The cached file " + source.path + " is too short");
          }
          synchronized (DiskCache.this) {
            entry.size += count;
            usedBytes += count;
          }
        }
      }
    }

    @Override
    public void close() {
      try {
        channel.close();
      } catch (IOException e) {
        drop(entry);
      }
      release(entry, 1);
    }
  }
}
