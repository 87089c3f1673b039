package io.castellan.server.kafka.tier.layout;

import io.castellan.kafka.protocol.Uuid;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The directory of the cached and temporary files. It is created on first use. Thread-safe. */
final class CacheDirectory {
  private static final Logger log = LoggerFactory.getLogger(CacheDirectory.class);

  /**
   * The directory may be Apache Kafka's index cache. Apache Kafka fails to start if a name there
   * does not begin with an offset and a segment id.
   */
  private static final String PREFIX = "0_" + Uuid.ZERO + ".";

  private static final String SUFFIX = ".remote-cache.tmp";
  private static final long RESERVED_BYTES = 256 << 20;

  private final Supplier<List<Path>> candidates;

  /** Uses the first of the candidates, which drop out when their disks fail. */
  CacheDirectory(Supplier<List<Path>> candidates) {
    this.candidates = candidates;
  }

  /** Returns whether the disk, which the logs may share, has little space left. */
  boolean isNearlyFull() {
    return candidates.get().stream()
        .limit(1)
        .map(Path::toFile)
        .anyMatch(
            file -> file.getUsableSpace() < Math.min(RESERVED_BYTES, file.getTotalSpace() / 10));
  }

  /** Creates an empty file that only this user can read, because it may hold decrypted records. */
  Path createFile() throws IOException {
    Path path =
        candidates.get().stream()
            .findFirst()
            .orElseThrow(() -> new IOException("All log directories are offline"));
    try {
      if (!Files.isDirectory(path)) {
        Files.createDirectories(path);
      }
      return Files.createTempFile(path, PREFIX, SUFFIX);
    } catch (IOException e) {
      throw new IOException("Cannot create a file in the remote read cache " + path + ": " + e, e);
    }
  }

  /** Deletes the files of an earlier run, and nothing else. */
  void clear() {
    candidates.get().forEach(CacheDirectory::clear);
  }

  private static void clear(Path path) {
    if (!Files.isDirectory(path)) {
      return;
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path, "*" + SUFFIX)) {
      files.forEach(CacheDirectory::delete);
    } catch (IOException | DirectoryIteratorException e) {
      log.warn("Cannot empty the remote read cache directory={} cause={}", path, e.toString());
    }
  }

  static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      log.warn("Cannot delete from the remote read cache file={} cause={}", file, e.toString());
    }
  }
}
