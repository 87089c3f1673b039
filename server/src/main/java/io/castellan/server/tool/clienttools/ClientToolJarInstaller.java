package io.castellan.server.tool.clienttools;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Installs the jars that Apache's command-line tools need, as listed in a dependency lock file,
 * into a directory.
 *
 * <p>The launcher scripts trust any jar in that directory. Each jar is therefore verified and
 * fsynced first, and then atomically renamed to its final name. An interrupted installation leaves
 * only complete jars and a staging directory. The next installation removes the staging directory.
 */
final class ClientToolJarInstaller {
  private final Path directory;
  private final MavenClient maven;
  private final Consumer<String> progress;

  ClientToolJarInstaller(Path directory, MavenClient maven, Consumer<String> progress) {
    this.directory = directory;
    this.maven = maven;
    this.progress = progress;
  }

  /** Installs the jars that are missing or corrupt. Writes nothing if there are none. */
  void install(DependencyLockFile lock) throws ClientToolsException {
    try {
      if (!missingJars(lock).isEmpty()) {
        installUnderLock(lock);
      }
    } catch (IOException e) {
      throw ClientToolsException.failure(
          "cannot write to the tools directory %s: %s. Make it writable, or set CASTELLAN_TOOLS_DIR to a writable directory"
              .formatted(directory, reason(e)));
    }
    progress.accept(lock.release() + " is installed in " + directory);
  }

  private void installUnderLock(DependencyLockFile lock) throws IOException, ClientToolsException {
    Files.createDirectories(directory);
    // The operating system releases the lock when the channel is closed or the process dies.
    try (FileChannel lockChannel =
        FileChannel.open(
            directory.resolve(".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      if (lockChannel.tryLock() == null) {
        progress.accept("waiting for another process that is installing tools in " + directory);
        lockChannel.lock();
      }
      Path staging = directory.resolve(".staging");
      deleteRecursively(staging);
      Files.createDirectory(staging);
      try {
        fetch(lock, staging);
      } finally {
        deleteRecursively(staging);
      }
    }
  }

  private void fetch(DependencyLockFile lock, Path staging)
      throws IOException, ClientToolsException {
    List<ChecksumPinnedJar> downloads = new ArrayList<>();
    for (ChecksumPinnedJar jar : missingJars(lock)) {
      Path local = maven.localRepositoryPath(jar.coordinates());
      if (jar.matches(local)) {
        // Write the bytes instead of using Files.copy, so that the jar's permissions come from the
        // umask and not from the source file.
        publish(jar, Files.write(staging.resolve(jar.fileName()), Files.readAllBytes(local)));
      } else {
        downloads.add(jar);
      }
    }
    if (downloads.isEmpty()) {
      return;
    }
    progress.accept(
        "downloading %s for %s from %s"
            .formatted(
                size(downloads.stream().mapToLong(ChecksumPinnedJar::bytes).sum()),
                lock.release(),
                maven.describeRepositories()));
    int number = 0;
    for (ChecksumPinnedJar jar : downloads) {
      progress.accept(
          "[%d/%d] %s (%s)"
              .formatted(++number, downloads.size(), jar.coordinates(), size(jar.bytes())));
      Path download = maven.download(jar.coordinates(), staging);
      if (!jar.matches(download)) {
        throw ClientToolsException.failure(
            "checksum mismatch for %s from %s: its SHA-256 is %s, but %s pins %s. The download was discarded. Check whether the repository or a proxy serves an altered file"
                .formatted(
                    jar.coordinates(),
                    maven.describeRepositories(),
                    ChecksumPinnedJar.sha256(download),
                    lock.file(),
                    jar.sha256()));
      }
      publish(jar, download);
    }
  }

  private void publish(ChecksumPinnedJar jar, Path verified) throws IOException {
    try (FileChannel channel = FileChannel.open(verified, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    Files.move(verified, directory.resolve(jar.fileName()), StandardCopyOption.ATOMIC_MOVE);
  }

  private List<ChecksumPinnedJar> missingJars(DependencyLockFile lock) throws IOException {
    List<ChecksumPinnedJar> missing = new ArrayList<>();
    for (ChecksumPinnedJar jar : lock.jars()) {
      if (!jar.matches(directory.resolve(jar.fileName()))) {
        missing.add(jar);
      }
    }
    return missing;
  }

  private static void deleteRecursively(Path root) throws IOException {
    if (Files.exists(root)) {
      try (Stream<Path> paths = Files.walk(root)) {
        for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }

  private static String reason(IOException e) {
    if (e instanceof AccessDeniedException) {
      return "permission denied";
    }
    if (e instanceof FileAlreadyExistsException exists) {
      return exists.getFile() + " is not a directory";
    }
    if (e instanceof FileSystemException failure) {
      return failure.getReason() == null
          ? "cannot create " + failure.getFile()
          : failure.getReason();
    }
    return String.valueOf(e.getMessage());
  }

  private static String size(long bytes) {
    return bytes < 1_000_000
        ? (bytes + 999) / 1000 + " kB"
        : String.format(Locale.ROOT, "%.1f MB", bytes / 1e6);
  }
}
