package io.castellan.server.kafka.tier.layout;

import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Whole, verified batches in a file of the cache, for zero-copy transfer. The file stays readable
 * until the last {@link #release}, which any thread may call.
 */
public final class RemoteSlice {
  private final DiskCache.Handle file;
  private final int position;
  private final int size;
  private final AtomicInteger references = new AtomicInteger(1);

  RemoteSlice(DiskCache.Handle file, int position, int size) {
    this.file = file;
    this.position = position;
    this.size = size;
  }

  /** Returns the file's channel, for positional reads and sendfile only. */
  public FileChannel channel() {
    return file.channel();
  }

  public Path path() {
    return file.path();
  }

  /** Returns the position of the first batch in the file. */
  public int position() {
    return position;
  }

  public int sizeInBytes() {
    return size;
  }

  /** Adds a reference. The caller must hold one already. */
  public void retain() {
    references.incrementAndGet();
  }

  public void release() {
    if (references.decrementAndGet() == 0) {
      file.close();
    }
  }
}
