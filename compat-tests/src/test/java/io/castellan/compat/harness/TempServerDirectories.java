package io.castellan.compat.harness;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Comparator;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A temporary directory with one subdirectory per server, deleted on close unless the {@code
 * castellan.keep} system property is set. In CI the servers' logs stay, to be uploaded after a
 * failure.
 */
public final class TempServerDirectories implements AutoCloseable {
  private final Path root;
  private final AtomicInteger count = new AtomicInteger();

  /**
   * Creates a temporary parent directory for the servers' files. Its file name includes {@code
   * name}, for easier identification.
   */
  public TempServerDirectories(String name) {
    this(Path.of(System.getProperty("java.io.tmpdir")), name);
  }

  /** Creates the temporary directory in {@code parent} instead of the default location. */
  public TempServerDirectories(Path parent, String name) {
    try {
      root = Files.createTempDirectory(parent, "castellan-" + name + "-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates and returns a new, empty subdirectory. */
  public Path directory(String name) {
    try {
      return Files.createDirectories(root.resolve(count.incrementAndGet() + "-" + name));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    if (System.getProperty("castellan.keep") != null) {
      System.err.println("Keeping test directory " + root);
      return;
    }
    try {
      if (System.getenv("CI") == null) {
        delete(root);
      } else {
        deleteAllButLogs(root);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static void deleteAllButLogs(Path directory) throws IOException {
    try (Stream<Path> paths = Files.walk(directory)) {
      // Deleting fails for the directories that hold a log.
      paths
          .filter(path -> !path.endsWith("server.log"))
          .sorted(Comparator.reverseOrder())
          .map(Path::toFile)
          .forEach(File::delete);
    }
  }

  /** Deletes {@code directory} recursively. */
  public static void delete(Path directory) throws IOException {
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.delete(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path dir, @Nullable IOException e)
              throws IOException {
            Files.delete(dir);
            return FileVisitResult.CONTINUE;
          }
        });
  }
}
