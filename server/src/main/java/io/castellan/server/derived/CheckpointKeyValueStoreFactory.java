package io.castellan.server.derived;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens and deletes {@link CheckpointKeyValueStore} files. */
public final class CheckpointKeyValueStoreFactory {
  private static final Logger log = LoggerFactory.getLogger(CheckpointKeyValueStoreFactory.class);

  private CheckpointKeyValueStoreFactory() {}

  /** Returns whether the store's file exists, even if it is unreadable. */
  public static boolean exists(Path file) {
    return Files.exists(file);
  }

  /**
   * Opens or creates a store. An unreadable store is deleted and recreated empty.
   *
   * @throws UncheckedIOException if the store cannot be created
   */
  public static CheckpointKeyValueStore open(Path file) {
    Path directory = file.toAbsolutePath().getParent();
    if (directory == null || !Files.isDirectory(directory)) {
      throw new UncheckedIOException(new NoSuchFileException(String.valueOf(directory)));
    }
    try {
      return MapDbKeyValueStore.open(file);
    } catch (MapDbKeyValueStore.UnreadableException e) {
      log.warn(
          "Deleting the corrupt cache file {}; its contents are rebuilt from the Kafka logs, so no"
              + " data is lost",
          file);
      log.debug("Failed to open derived state file {}", file, e);
    }
    delete(file);
    try {
      return MapDbKeyValueStore.open(file);
    } catch (MapDbKeyValueStore.UnreadableException e) {
      throw new UncheckedIOException(new IOException(file + ": " + e.getMessage(), e));
    }
  }

  /**
   * Deletes a closed store and its companion files.
   *
   * @throws UncheckedIOException if a file cannot be deleted
   */
  public static void delete(Path file) {
    Path directory = file.toAbsolutePath().getParent();
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(directory, file.getFileName() + "*")) {
      for (Path storeFile : files) {
        Files.delete(storeFile);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
