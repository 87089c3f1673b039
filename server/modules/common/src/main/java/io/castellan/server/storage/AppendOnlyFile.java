package io.castellan.server.storage;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An append-only file. Owned by one lane; any thread may read from {@link #channel} and call {@link
 * #fsyncWritten}.
 *
 * <p>After a failed write, fsync or truncation, the contents are unknown, although data that was
 * fsynced earlier is safe. Every later call except {@link #close} then rethrows the first error.
 * Only an append that ran out of disk space is recoverable: {@link #discardStaged} truncates the
 * partial write and makes the file usable again.
 *
 * <p>{@link #stage} buffers data in memory. The next {@link #write} writes all buffered data with
 * one system call. So does any other call that changes or depends on the contents.
 */
public final class AppendOnlyFile implements AutoCloseable {
  private static final int ZEROS_BYTES = 1 << 16;

  private final Path path;
  private final FileChannel channel;
  private final List<ByteBuf> staged = new ArrayList<>();
  private long position;
  private @Nullable StorageException failure;
  private volatile @Nullable StorageException fsyncFailure;
  private boolean appendFailed;

  private AppendOnlyFile(Path path, FileChannel channel, long position) {
    this.path = path;
    this.channel = channel;
    this.position = position;
  }

  /**
   * Creates an empty file and fsyncs its directory.
   *
   * @throws StorageException if the file already exists
   */
  public static AppendOnlyFile create(Path path) {
    AppendOnlyFile file = open(path, 0, StandardOpenOption.CREATE_NEW);
    try {
      DurableFileOps.fsyncParent(path);
    } catch (StorageException e) {
      file.close();
      throw e;
    }
    return file;
  }

  /**
   * Durably renames an existing file and opens it to be overwritten from the start.
   *
   * @throws StorageException if the new name already exists
   */
  public static AppendOnlyFile recycle(Path existing, Path path) {
    if (Files.exists(path)) {
      throw StorageException.invalidState(path, "the file already exists");
    }
    DurableFileOps.rename(existing, path);
    return open(path, 0);
  }

  /**
   * Opens an existing file for appending at a position that need not be its end. Bytes after that
   * position remain until they are overwritten.
   *
   * @param position the byte position of the next append
   */
  public static AppendOnlyFile open(Path path, long position) {
    return open(path, position, StandardOpenOption.WRITE);
  }

  private static AppendOnlyFile open(Path path, long position, StandardOpenOption option) {
    FileChannel channel = null;
    try {
      channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE, option);
      channel.position(position);
      return new AppendOnlyFile(path, channel, position);
    } catch (IOException e) {
      closeQuietly(channel, e);
      throw StorageException.failed("open", path, e);
    }
  }

  /** Returns the file's path. */
  public Path path() {
    return path;
  }

  /**
   * Returns the position of the next append. Everything before it has been written, but not
   * necessarily fsynced.
   */
  public long position() {
    return position;
  }

  /**
   * Returns the underlying FileChannel. Callers may use it only for positional reads and sendfile.
   */
  public FileChannel channel() {
    return channel;
  }

  /** Returns the file's size in bytes, including preallocated space. */
  public long size() {
    write();
    try {
      return channel.size();
    } catch (IOException e) {
      throw fail("read the size of", e);
    }
  }

  /**
   * Buffers bytes in memory until the next {@link #write}. They must not be modified until then.
   *
   * @param buf the readable bytes to append; the buffer is retained until they are written, and its
   *     indices are not changed
   */
  public void stage(ByteBuf buf) {
    checkUsable();
    staged.add(buf.retainedSlice());
  }

  /**
   * Appends all bytes that are buffered in memory to the file, with as few system calls as
   * possible.
   */
  public void write() {
    checkUsable();
    if (staged.isEmpty()) {
      return;
    }
    try {
      ByteBuf only = staged.get(0);
      if (staged.size() == 1 && only.nioBufferCount() == 1) {
        write(only.nioBuffer());
      } else {
        List<ByteBuffer> parts = new ArrayList<>(staged.size());
        for (ByteBuf buf : staged) {
          Collections.addAll(parts, buf.nioBuffers());
        }
        write(parts.toArray(ByteBuffer[]::new));
      }
    } finally {
      releaseStaged();
    }
  }

  /**
   * Discards the bytes that are buffered in memory. If an append failed for lack of disk space, the
   * partial write is truncated and the file becomes usable again.
   *
   * @throws StorageException if the file has failed in another way
   */
  public void discardStaged() {
    releaseStaged();
    if (failure != null && failure.isFull() && appendFailed) {
      try {
        channel.truncate(position);
        channel.position(position);
      } catch (IOException e) {
        throw failUnrecoverably("truncate", e);
      }
      failure = null;
      appendFailed = false;
    }
    checkUsable();
  }

  /**
   * Returns whether the file can safely be closed and reopened. That requires that no bytes are
   * buffered and that no write or fsync has failed.
   */
  public boolean isIdle() {
    return staged.isEmpty() && failure == null && fsyncFailure == null;
  }

  private void releaseStaged() {
    staged.forEach(ByteBuf::release);
    staged.clear();
  }

  /**
   * Appends the readable bytes of a possibly composite buffer without copying, and advances its
   * reader index.
   */
  public void append(ByteBuf buf) {
    if (buf.nioBufferCount() == 1) {
      append(buf.nioBuffer());
    } else {
      append(buf.nioBuffers());
    }
    buf.skipBytes(buf.readableBytes());
  }

  /** Appends the remaining bytes of a buffer. */
  public void append(ByteBuffer buffer) {
    write();
    write(buffer);
  }

  private void write(ByteBuffer buffer) {
    checkUsable();
    int bytes = buffer.remaining();
    try {
      while (buffer.hasRemaining()) {
        channel.write(buffer);
      }
    } catch (IOException e) {
      throw failAppend(e);
    }
    position += bytes;
  }

  /**
   * Appends the remaining bytes of several buffers in order, with as few system calls as possible.
   */
  public void append(ByteBuffer... buffers) {
    write();
    write(buffers);
  }

  private void write(ByteBuffer... buffers) {
    checkUsable();
    long bytes = 0;
    for (ByteBuffer buffer : buffers) {
      bytes += buffer.remaining();
    }
    try {
      long left = bytes;
      while (left > 0) {
        left -= channel.write(buffers);
      }
    } catch (IOException e) {
      throw failAppend(e);
    }
    position += bytes;
  }

  /**
   * Extends the file with zeros to at least this size. Later appends within that size do not change
   * the file's length, which makes fsync cheaper.
   */
  public void preallocate(long size) {
    write();
    try {
      if (channel.size() < size) {
        channel.write(ByteBuffer.allocate(1), size - 1);
      }
    } catch (IOException e) {
      throw fail("extend", e);
    }
  }

  /**
   * Writes zeros to part of the space reserved by {@link #preallocate}, which may be sparse. This
   * allocates the disk blocks in advance, so a later fsync of appended data needs one device write
   * instead of two or three.
   *
   * @param from the start position, at or after {@link #position}
   */
  public void zeroFill(long from, long until) {
    write();
    try {
      ByteBuffer zeros = ByteBuffer.allocateDirect((int) Math.min(ZEROS_BYTES, until - from));
      for (long at = from; at < until; ) {
        zeros.position(0).limit((int) Math.min(zeros.capacity(), until - at));
        at += channel.write(zeros, at);
      }
    } catch (IOException e) {
      throw fail("zero", e);
    }
  }

  /**
   * Writes the bytes that are buffered in memory and fsyncs the file.
   *
   * @param metadata whether to also sync metadata such as timestamps; the file size is synced
   *     either way if it is needed to read the data
   */
  public void fsync(boolean metadata) {
    write();
    fsyncWritten(metadata);
  }

  /**
   * Like {@link #fsync}, but does not first write the bytes that are buffered in memory. May be
   * called on any thread while the owning thread keeps writing. If the fsync fails, the owning
   * thread's next operation fails too.
   */
  public void fsyncWritten(boolean metadata) {
    checkNoFsyncFailure();
    try {
      DurableFileOps.fsync(channel, metadata);
    } catch (IOException e) {
      StorageException error = StorageException.unrecoverable("fsync", path, e);
      fsyncFailure = error;
      throw error;
    }
  }

  /**
   * Truncates the file to this size and continues appending there. The truncation is not fsynced.
   */
  public void truncate(long size) {
    write();
    try {
      channel.truncate(size);
      channel.position(size);
    } catch (IOException e) {
      throw failUnrecoverably("truncate", e);
    }
    position = size;
  }

  /** Closes the file without fsyncing it. Bytes that are still buffered in memory are discarded. */
  @Override
  public void close() {
    releaseStaged();
    try {
      channel.close();
    } catch (IOException e) {
      throw StorageException.failed("close", path, e);
    }
  }

  private void checkNoFsyncFailure() {
    StorageException failed = fsyncFailure;
    if (failed != null) {
      throw failed;
    }
  }

  private void checkUsable() {
    checkNoFsyncFailure();
    if (failure != null) {
      throw failure;
    }
  }

  private StorageException failAppend(IOException cause) {
    appendFailed = true;
    return fail("append to", cause);
  }

  private StorageException fail(String action, IOException cause) {
    failure = StorageException.failed(action, path, cause);
    return failure;
  }

  private StorageException failUnrecoverably(String action, IOException cause) {
    failure = StorageException.unrecoverable(action, path, cause);
    return failure;
  }

  private static void closeQuietly(@Nullable FileChannel channel, IOException cause) {
    if (channel != null) {
      try {
        channel.close();
      } catch (IOException e) {
        cause.addSuppressed(e);
      }
    }
  }
}
