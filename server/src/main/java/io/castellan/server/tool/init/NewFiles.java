package io.castellan.server.tool.init;

import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Files that are written together or not at all, replace nothing, and are only their owner's from
 * the moment they exist. They are prepared under a temporary name, so a new directory appears
 * complete even if the process is killed.
 */
final class NewFiles implements AutoCloseable {
  private final Path directory;
  private final Map<String, String> texts = new TreeMap<>();

  /** What {@link #close} deletes. */
  private final List<Path> created = new ArrayList<>();

  NewFiles(Path directory) {
    this.directory = directory;
  }

  /** Plans a file, whose name is relative to the directory. */
  void add(String name, String text) {
    texts.put(name, text);
  }

  /** Puts the files in place. They stay only if {@link #keep} follows. */
  void write() throws IOException {
    try {
      boolean exists = Files.isDirectory(directory);
      Path parent = exists ? directory : directory.resolveSibling("");
      if (!Files.isDirectory(parent)) {
        Files.createDirectories(parent);
      }
      Path staging = Files.createTempDirectory(parent, ".castellan-init-", mode("rwx------"));
      created.add(staging);
      for (Map.Entry<String, String> text : texts.entrySet()) {
        Path file = staging.resolve(text.getKey());
        Files.createDirectories(file.resolveSibling(""), mode("rwx------"));
        Files.writeString(
            Files.createFile(file, mode("rw-------")), text.getValue(), StandardOpenOption.SYNC);
        DurableFileOps.fsyncParent(file);
      }
      DurableFileOps.fsyncDirectory(staging);
      if (exists) {
        merge(staging, directory);
      } else {
        move(staging, directory);
      }
    } catch (FileAlreadyExistsException e) {
      throw new IOException(e.getFile() + " exists already, so nothing was written", e);
    } catch (AccessDeniedException e) {
      throw new IOException("Cannot write to " + directory + ": permission denied", e);
    } catch (IOException | StorageException e) {
      throw new IOException("Cannot write to " + directory + ": " + e.getMessage(), e);
    }
  }

  void keep() {
    created.clear();
  }

  @Override
  public void close() throws IOException {
    for (Path root : created) {
      if (Files.exists(root)) {
        try (Stream<Path> tree = Files.walk(root)) {
          for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
            Files.delete(path);
          }
        }
      }
    }
  }

  private void merge(Path from, Path to) throws IOException {
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.sorted().toList()) {
        Path target = to.resolve(entry.getFileName());
        if (Files.isDirectory(entry) && Files.isDirectory(target)) {
          merge(entry, target);
        } else {
          move(entry, target);
        }
      }
    }
    Files.delete(from);
  }

  private void move(Path from, Path to) throws IOException {
    created.add(Files.move(from, to));
    DurableFileOps.fsyncParent(to);
  }

  private static FileAttribute<?> mode(String permissions) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
  }
}
