package io.castellan.server.storage;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A read-only file accessed by position. It has no cursor, so any thread may read at any time.
 *
 * <p>{@link #readFully} never returns a short read: a region that a crash has truncated is an error
 * that names the position.
 */
public final class PositionalFileReader implements AutoCloseable {
  private final Path path;
  private final FileChannel channel;

  private PositionalFileReader(Path path, FileChannel channel) {
    this.path = path;
    this.channel = channel;
  }

  /** Opens a file for reading. */
  public static PositionalFileReader open(Path path) {
    try {
      return new PositionalFileReader(path, FileChannel.open(path, StandardOpenOption.READ));
    } catch (IOException e) {
      throw StorageException.failed("open", path, e);
    }
  }

  /** Returns the file's path. */
  public Path path() {
    return path;
  }

  /** Returns the file's size in bytes. */
  public long size() {
    try {
      return channel.size();
    } catch (IOException e) {
      throw StorageException.failed("read the size of", path, e);
    }
  }

  /**
   * Fills the remainder of a buffer, starting at a file position.
   *
   * @throws StorageException if the file ends before the buffer is full
   */
  public void readFully(ByteBuffer into, long position) {
    long end = position + into.remaining();
    int read = read(into, position);
    if (into.hasRemaining()) {
      throw StorageException.failed(
          "read",
          path,
          new EOFException(
              "unexpected end of file at position "
                  + (position + read)
                  + " (needed to read up to "
                  + end
                  + ")"));
    }
  }

  /**
   * Reads from a file position until the buffer is full or the file ends.
   *
   * @return the number of bytes read; 0 at or after the end of the file
   */
  public int read(ByteBuffer into, long position) {
    int total = 0;
    try {
      while (into.hasRemaining()) {
        int read = channel.read(into, position + total);
        if (read < 0) {
          break;
        }
        total += read;
      }
    } catch (IOException e) {
      throw StorageException.failed("read at position " + (position + total), path, e);
    }
    return total;
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      throw StorageException.failed("close", path, e);
    }
  }
}
