package io.castellan.server.objectstore.s3;

import io.castellan.server.objectstore.UploadThrottle;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** The content of an object to upload: a range of a file, or an array. Offsets are the object's. */
record UploadBody(Source source, long length) {
  interface Source {
    /** Reads at least one byte, and at most the buffer's remainder. */
    void read(long offset, ByteBuffer into) throws IOException;
  }

  static UploadBody of(byte[] bytes) {
    return new UploadBody(
        (offset, into) -> into.put(bytes, (int) offset, into.remaining()), bytes.length);
  }

  static UploadBody of(FileChannel file, long position, long length) {
    return new UploadBody(
        (offset, into) -> {
          int count;
          try {
            count = file.read(into, position + offset);
          } catch (IOException e) {
            throw S3Failure.permanent(
                file.isOpen()
                    ? "cannot read the local file (" + e + ")"
                    : "the local file was closed");
          }
          if (count < 0) {
            throw S3Failure.permanent(
                "the local file is shorter than " + (position + length) + " bytes");
          }
        },
        length);
  }

  /** Returns a stream of a range, which asks a throttle for each block that it reads. */
  InputStream open(long from, long to, UploadThrottle throttle) {
    return new InputStream() {
      private final ByteBuffer block =
          ByteBuffer.allocate((int) Math.min(UploadThrottle.BLOCK_BYTES, to - from)).limit(0);
      private long next = from;

      @Override
      public int read() throws IOException {
        return fill() ? block.get() & 0xff : -1;
      }

      @Override
      public int read(byte[] bytes, int offset, int wanted) throws IOException {
        if (wanted > 0 && !fill()) {
          return -1;
        }
        int count = Math.min(wanted, block.remaining());
        block.get(bytes, offset, count);
        return count;
      }

      private boolean fill() throws IOException {
        if (!block.hasRemaining() && next < to) {
          source.read(next, block.clear().limit((int) Math.min(block.capacity(), to - next)));
          next += block.flip().remaining();
          throttle.acquire(block.remaining());
        }
        return block.hasRemaining();
      }
    };
  }
}
