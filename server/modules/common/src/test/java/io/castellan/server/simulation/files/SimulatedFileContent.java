package io.castellan.server.simulation.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * The current and the fsynced content of a simulated file, by page. A missing page reads as zeros.
 */
final class SimulatedFileContent {
  private static final int PAGE_BYTES = 4096;
  private static final byte[] ZEROS = new byte[PAGE_BYTES];

  private final Map<Long, byte[]> pages = new HashMap<>();
  private final Map<Long, byte[]> syncedPages = new HashMap<>();
  private final Set<Long> dirty = new TreeSet<>();
  private long size;
  private long syncedSize;

  void write(long position, byte[] bytes) {
    int done = 0;
    while (done < bytes.length) {
      long page = (position + done) / PAGE_BYTES;
      int at = (int) ((position + done) % PAGE_BYTES);
      int length = Math.min(PAGE_BYTES - at, bytes.length - done);
      byte[] changed = pages.getOrDefault(page, ZEROS).clone();
      System.arraycopy(bytes, done, changed, at, length);
      pages.put(page, changed);
      dirty.add(page);
      done += length;
    }
    size = Math.max(size, position + bytes.length);
  }

  void truncate(long newSize) {
    long last = newSize / PAGE_BYTES;
    for (Long page : Set.copyOf(pages.keySet())) {
      if (page > last) {
        pages.remove(page);
        dirty.add(page);
      }
    }
    byte[] lastPage = pages.get(last);
    if (lastPage != null) {
      byte[] changed = new byte[PAGE_BYTES];
      System.arraycopy(lastPage, 0, changed, 0, (int) (newSize % PAGE_BYTES));
      pages.put(last, changed);
      dirty.add(last);
    }
    size = newSize;
  }

  void fsync() {
    for (Long page : dirty) {
      byte[] current = pages.get(page);
      if (current == null) {
        syncedPages.remove(page);
      } else {
        syncedPages.put(page, current);
      }
    }
    dirty.clear();
    syncedSize = size;
  }

  void failFsync() {
    dirty.clear();
  }

  /** Copies the current content of this simulated file, fsynced or not, to a real file. */
  void copyTo(Path target) throws IOException {
    write(target, pages, size);
  }

  /** Copies the fsynced part of this simulated file's content to a real file. */
  void copySyncedTo(Path target) throws IOException {
    write(target, syncedPages, syncedSize);
  }

  /**
   * Writes the file as a power loss might leave it: the fsynced content plus a random subset of the
   * dirty pages. The file's size is chosen at random between its fsynced size and its current size.
   */
  void copyTornTo(Path target, RandomGenerator random) throws IOException {
    long tornSize = size;
    if (size != syncedSize) {
      long minSize = Math.min(size, syncedSize);
      tornSize =
          switch (random.nextInt(4)) {
            case 0 -> syncedSize;
            case 1 -> minSize + random.nextLong(Math.abs(size - syncedSize));
            default -> size;
          };
    }
    Map<Long, byte[]> torn = new HashMap<>(syncedPages);
    // Choose the probability that a dirty page survives the power loss: 0, 1/3, 2/3 or 1.
    int keepThirds = random.nextInt(4);
    for (Long page : dirty) {
      if (random.nextInt(3) < keepThirds) {
        torn.put(page, pages.getOrDefault(page, ZEROS));
      }
    }
    write(target, torn, tornSize);
  }

  private static void write(Path target, Map<Long, byte[]> pages, long size) throws IOException {
    try (FileChannel channel =
        FileChannel.open(target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      long written = 0;
      for (Map.Entry<Long, byte[]> page : pages.entrySet()) {
        long position = page.getKey() * PAGE_BYTES;
        if (position < size) {
          int length = (int) Math.min(PAGE_BYTES, size - position);
          channel.write(ByteBuffer.wrap(page.getValue(), 0, length), position);
          written = Math.max(written, position + length);
        }
      }
      if (written < size) {
        channel.write(ByteBuffer.allocate(1), size - 1);
      }
    }
  }
}
