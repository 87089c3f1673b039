package io.castellan.compat.harness;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Builds a file once for all threads, test JVMs and runs. The file appears whole, by a rename, and
 * the lock ends with its process, so a killed run leaves nothing that misleads the next.
 */
final class BuildCache {
  /** Builds in an empty directory, and returns the resulting file. */
  interface Build {
    Path run(Path work) throws IOException;
  }

  private BuildCache() {}

  /** Returns the file, after building it if it is missing. */
  static Path get(Path file, Build build) throws IOException {
    if (!Files.exists(file)) {
      buildLocked(file, build);
    }
    return file;
  }

  /** A file lock excludes only other processes, so this is synchronized too. */
  private static synchronized void buildLocked(Path file, Build build) throws IOException {
    Files.createDirectories(file.resolveSibling(""));
    try (FileChannel lock = FileChannel.open(Path.of(file + ".lock"), CREATE, WRITE)) {
      lock.lock();
      if (Files.exists(file)) {
        return;
      }
      // A killed run's compiler may still write to its directory, so none is used twice.
      Path work = Files.createTempDirectory("castellan-build");
      try {
        Path unfinished = Path.of(file + ".tmp");
        Files.move(build.run(work), unfinished, REPLACE_EXISTING);
        try (FileChannel written = FileChannel.open(unfinished, WRITE)) {
          written.force(true);
        }
        Files.move(unfinished, file, ATOMIC_MOVE);
      } finally {
        TempServerDirectories.delete(work);
      }
    }
  }
}
