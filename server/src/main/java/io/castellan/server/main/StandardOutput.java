package io.castellan.server.main;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The process's standard output. It keeps the first failure, which a PrintStream would discard. */
final class StandardOutput extends OutputStream {
  private static final int TYPE_MASK = 0xf000;
  private static final int FIFO = 0x1000;

  private final OutputStream out = new FileOutputStream(FileDescriptor.out);
  private volatile @Nullable IOException failure;

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    if (failure != null) {
      throw failure; // A later write might succeed, and leave a hole or a repetition.
    }
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  /**
   * Returns why output was lost, or null. A reader that has had enough, such as head, loses none.
   */
  @Nullable IOException loss() {
    return failure == null || "Broken pipe".equals(failure.getMessage()) || isPipe()
        ? null
        : failure;
  }

  /** The failure's message may be in the user's language. */
  private static boolean isPipe() {
    try {
      return ((int) Files.getAttribute(Path.of("/dev/stdout"), "unix:mode") & TYPE_MASK) == FIFO;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }
}
