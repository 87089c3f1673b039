package io.castellan.testkit;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** A cluster's directory, which is deleted on close, or else when the JVM exits. */
final class TemporaryDirectory {
  private final Path path;
  private final Thread shutdownHook;

  TemporaryDirectory() {
    try {
      path = Files.createTempDirectory("castellan-testkit-");
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Cannot create a directory in "
              + System.getProperty("java.io.tmpdir")
              + ". Set java.io.tmpdir to a writable directory",
          e);
    }
    shutdownHook = new Thread(() -> deleteOnExit(path.toFile()), "castellan-testkit-cleanup");
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  Path path() {
    return path;
  }

  /**
   * Has the JVM delete the files after all shutdown hooks have finished. Until then the servers
   * keep running, because another hook, such as Spring's, may still be closing their clients.
   */
  private static void deleteOnExit(File file) {
    file.deleteOnExit();
    File[] children = Files.isSymbolicLink(file.toPath()) ? null : file.listFiles();
    if (children != null) {
      for (File child : children) {
        deleteOnExit(child);
      }
    }
  }

  void delete() {
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException jvmIsExiting) {
      // The hook is running, and it does no harm.
    }
    if (!Files.exists(path)) {
      return;
    }
    try (Stream<Path> files = Files.walk(path)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot delete " + path, e);
    }
  }
}
