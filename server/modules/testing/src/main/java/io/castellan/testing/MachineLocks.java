package io.castellan.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;

/**
 * Numbered locks that hold among all test JVMs of one user. Each is a byte of one file, so the
 * kernel releases it when its JVM ends.
 */
final class MachineLocks {
  private final FileChannel file;
  private final Map<Integer, FileLock> held = new HashMap<>();

  /** A JVM may have only one instance for a name: closing a file releases all its locks. */
  MachineLocks(String name) {
    String fileName = "castellan-" + System.getProperty("user.name") + "-" + name + ".lock";
    Path path = Path.of(System.getProperty("java.io.tmpdir"), fileName);
    try {
      file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Takes a lock, unless this JVM or another one has it. */
  synchronized boolean tryLock(int number) {
    try {
      FileLock lock = held.containsKey(number) ? null : file.tryLock(number, 1, false);
      if (lock != null) {
        held.put(number, lock);
      }
      return lock != null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  synchronized void unlock(int number) throws IOException {
    FileLock lock = held.remove(number);
    if (lock != null) {
      lock.release();
    }
  }
}
