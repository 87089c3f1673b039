package io.castellan.server.simulation.files;

import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A channel to a file of a {@link FaultyDisk}. */
final class FaultyFileChannel extends FileChannel {
  private static final int TRANSFER_BYTES = 64 * 1024;

  private final FaultyDisk disk;
  private final Path path;
  private final int file;
  private final FileChannel real;

  /**
   * Creates a file channel on a simulated disk.
   *
   * @param path the file's path when it was opened
   * @param file the file's inode-like number, which stays the same if the file is renamed
   */
  FaultyFileChannel(FaultyDisk disk, Path path, int file, FileChannel real) {
    this.disk = disk;
    this.path = path;
    this.file = file;
    this.real = real;
  }

  /**
   * Returns the path against which injected faults are matched: the file's current path, or its
   * original path if it has been deleted.
   */
  private Path currentPath() {
    Path current = disk.journal().pathOf(file);
    return current == null ? path : current;
  }

  @Override
  public int read(ByteBuffer dst) throws IOException {
    disk.onOperation(Kind.READ, currentPath(), dst.remaining());
    return real.read(dst);
  }

  @Override
  public long read(ByteBuffer[] dsts, int offset, int length) throws IOException {
    disk.onOperation(Kind.READ, currentPath(), 0);
    return real.read(dsts, offset, length);
  }

  @Override
  public int read(ByteBuffer dst, long position) throws IOException {
    disk.onOperation(Kind.READ, currentPath(), dst.remaining());
    return real.read(dst, position);
  }

  @Override
  public synchronized int write(ByteBuffer src) throws IOException {
    int written = write(src, real.position());
    real.position(real.position() + written);
    return written;
  }

  @Override
  public synchronized long write(ByteBuffer[] srcs, int offset, int length) throws IOException {
    long written = 0;
    for (int i = offset; i < offset + length; i++) {
      int remaining = srcs[i].remaining();
      if (remaining > 0) {
        int count = write(srcs[i]);
        written += count;
        if (count < remaining) {
          break;
        }
      }
    }
    return written;
  }

  @Override
  public synchronized int write(ByteBuffer src, long position) throws IOException {
    int requested = src.remaining();
    disk.onOperation(Kind.WRITE, currentPath(), requested);
    long growth = Math.max(0, position + requested - real.size());
    int fits = requested - (int) Math.min(requested, growth - disk.allocateSpace(growth));
    if (fits == 0 && requested > 0) {
      throw new IOException(FaultyDisk.NO_SPACE);
    }
    byte[] bytes = new byte[fits];
    src.get(bytes);
    ByteBuffer copy = ByteBuffer.wrap(bytes);
    while (copy.hasRemaining()) {
      real.write(copy, position + copy.position());
    }
    disk.journal().onWrite(file, position, bytes);
    return fits;
  }

  @Override
  public synchronized FileChannel truncate(long size) throws IOException {
    disk.onOperation(Kind.TRUNCATE, currentPath(), size);
    long before = real.size();
    real.truncate(size);
    if (size < before) {
      disk.releaseSpace(before - size);
      disk.journal().onTruncate(file, size);
    }
    return this;
  }

  @Override
  public synchronized void force(boolean metaData) throws IOException {
    try {
      disk.onOperation(Kind.FSYNC, currentPath(), 0);
    } catch (IOException e) {
      disk.journal().onFailedFsync(file);
      throw e;
    }
    disk.journal().onFsync(file);
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    disk.onOperation(Kind.READ, currentPath(), count);
    return real.transferTo(position, count, target);
  }

  @Override
  public long transferFrom(ReadableByteChannel src, long position, long count) throws IOException {
    long transferred = 0;
    while (transferred < count) {
      ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(TRANSFER_BYTES, count - transferred));
      if (src.read(buffer) <= 0) {
        break;
      }
      buffer.flip();
      while (buffer.hasRemaining()) {
        transferred += write(buffer, position + transferred);
      }
    }
    return transferred;
  }

  @Override
  public long position() throws IOException {
    return real.position();
  }

  @Override
  public FileChannel position(long newPosition) throws IOException {
    real.position(newPosition);
    return this;
  }

  @Override
  public long size() throws IOException {
    disk.onOperation(Kind.STAT, currentPath(), 0);
    return real.size();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
    if (mode.equals(MapMode.READ_ONLY)) {
      return real.map(mode, position, size);
    }
    throw new UnsupportedOperationException(
        "A writable mapping is not supported, because its writes would bypass the journal");
  }

  @Override
  public FileLock lock(long position, long size, boolean shared) throws IOException {
    return real.lock(position, size, shared);
  }

  @Override
  public @Nullable FileLock tryLock(long position, long size, boolean shared) throws IOException {
    return real.tryLock(position, size, shared);
  }

  @Override
  protected void implCloseChannel() throws IOException {
    real.close();
  }
}
