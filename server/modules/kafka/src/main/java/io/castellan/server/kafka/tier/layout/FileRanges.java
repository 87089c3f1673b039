package io.castellan.server.kafka.tier.layout;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * Copies between files and arrays in steps, because the JDK keeps a direct buffer as large as a
 * thread's largest copy.
 */
final class FileRanges {
  private static final int STEP_BYTES = 128 * 1024;

  private FileRanges() {}

  static byte[] read(FileChannel file, int position, int length) throws IOException {
    byte[] bytes = new byte[length];
    for (int done = 0; done < length; ) {
      ByteBuffer step = ByteBuffer.wrap(bytes, done, Math.min(STEP_BYTES, length - done));
      int count = file.read(step, (long) position + done);
      if (count < 0) {
        throw new EOFException("A local file ends before position " + (position + length));
      }
      done += count;
    }
    return bytes;
  }

  static void append(FileChannel file, byte[] bytes, int from, int length) throws IOException {
    for (int done = 0; done < length; ) {
      done += file.write(ByteBuffer.wrap(bytes, from + done, Math.min(STEP_BYTES, length - done)));
    }
  }
}
