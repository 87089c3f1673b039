package io.castellan.server.zk.store;

import io.castellan.server.fault.Fault;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.MountPoints;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes a deleted data directory from one whose volume was unmounted. A deleted directory
 * is created again, but an unmounted one must not be: the next mount would hide any files written
 * there, including acknowledged transactions and epochs. Thread-safe.
 */
final class UnmountedDataDirDetector {
  private static final Logger log = LoggerFactory.getLogger(UnmountedDataDirDetector.class);

  private final Function<Path, Object> volumeOf;
  private final Map<Path, Object> volumesAtStart = new HashMap<>();

  UnmountedDataDirDetector(ZkDataDirLayout layout) {
    this(layout, Path.of(MountPoints.TABLE));
  }

  UnmountedDataDirDetector(ZkDataDirLayout layout, Path mountTable) {
    this(layout, volumeFinder(MountPoints.read(mountTable)));
  }

  UnmountedDataDirDetector(ZkDataDirLayout layout, Function<Path, Object> volumeOf) {
    this.volumeOf = volumeOf;
    volumesAtStart.computeIfAbsent(layout.snapshotDirectory(), volumeOf);
    volumesAtStart.computeIfAbsent(layout.logDirectory(), volumeOf);
  }

  /**
   * Creates the directories again if they were deleted. Call this before creating a file in them.
   *
   * @throws StorageException if a directory is no longer on its volume
   */
  void ensureDirectories() {
    volumesAtStart.forEach((directory, volume) -> {
      if (!volume.equals(volumeOf.apply(directory))) {
        throw StorageException.invalidState(
            directory,
            "the directory is no longer on the volume that it was on at start; mount that"
                + " volume again and restart");
      }
      if (Files.notExists(directory)) {
        log.warn(Fault.DATA_DIR_DELETED.text() + " dir={}", directory);
        DurableFileOps.createDirectory(directory);
      }
    });
  }

  /**
   * Identifies a volume by its device and the inode at its mount point. A bind mount can have the
   * device of the directory that it hides, but not its inode. A mount point cannot be deleted, so a
   * deletion changes neither.
   */
  private static Function<Path, Object> volumeFinder(Set<String> mountPoints) {
    Map<Path, Path> mountsAtStart = new ConcurrentHashMap<>();
    return directory -> {
      Path mount = mountsAtStart.computeIfAbsent(directory, path -> mountOf(path, mountPoints));
      return List.of(attribute(directory, "unix:dev"), attribute(mount, "unix:ino"));
    };
  }

  private static Path mountOf(Path directory, Set<String> mountPoints) {
    try {
      Path path = directory.toRealPath();
      while (path.getParent() != null && !mountPoints.contains(path.toString())) {
        path = path.getParent();
      }
      return path;
    } catch (IOException e) {
      throw StorageException.failed("resolve", directory, e);
    }
  }

  /**
   * Returns an attribute of the path or, if it does not exist, of its nearest existing ancestor.
   */
  private static Object attribute(Path path, String name) {
    if (!path.getFileSystem().supportedFileAttributeViews().contains("unix")) {
      return path.getFileSystem();
    }
    try {
      return Files.getAttribute(path, name);
    } catch (IOException e) {
      Path parent = path.toAbsolutePath().getParent();
      if (e instanceof NoSuchFileException && parent != null) {
        return attribute(parent, name);
      }
      throw StorageException.failed("read the attributes of", path, e);
    }
  }
}
