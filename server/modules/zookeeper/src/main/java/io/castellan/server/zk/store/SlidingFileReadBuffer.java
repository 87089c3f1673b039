package io.castellan.server.zk.store;

import io.castellan.server.storage.PositionalFileReader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A sliding read buffer over a file, which turns many small reads into few system calls. Not
 * thread-safe.
 */
final class SlidingFileReadBuffer implements AutoCloseable {
  private static final int WINDOW_BYTES = 1 << 18;

  private final PositionalFileReader file;
  private final long size;
  private ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES);
  private ByteBuf view = Unpooled.EMPTY_BUFFER;
  private long windowPosition;
  private int windowBytes;

  SlidingFileReadBuffer(Path path) {
    this.file = PositionalFileReader.open(path);
    this.size = file.size();
  }

  Path path() {
    return file.path();
  }

  long size() {
    return size;
  }

  /**
   * Returns the bytes in a range of the file, or null if the range extends past the end of the
   * file.
   *
   * @param length the number of bytes; the caller must validate it first, because a buffer of this
   *     size may be allocated
   * @return a buffer that is valid until the next call and need not be released
   */
  @Nullable ByteBuf slice(long position, int length) {
    if (position + length > size) {
      return null;
    }
    if (position < windowPosition || position + length > windowPosition + windowBytes) {
      fill(position, length);
    }
    return view.slice((int) (position - windowPosition), length);
  }

  private void fill(long position, int length) {
    if (window.capacity() < length) {
      window = ByteBuffer.allocate(length);
    }
    window.clear();
    window.limit((int) Math.min(window.capacity(), size - position));
    file.readFully(window, position);
    windowPosition = position;
    windowBytes = window.position();
    view = Unpooled.wrappedBuffer(window.array(), 0, windowBytes);
  }

  @Override
  public void close() {
    file.close();
  }
}
