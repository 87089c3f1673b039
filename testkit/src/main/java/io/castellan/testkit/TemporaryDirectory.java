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
   * Marks the files for deletion after all shutdown hooks have finished. The servers keep running
   * until then, because another hook, such as Spring's, may still be closing clients that are
   * connected to them.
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
      // The hook can no longer be removed. It only marks these same files for deletion, so it may
      // run.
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
