package io.castellan.server.kafka.log;

import io.castellan.server.storage.Checkpoint;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects whether the host crashed while a broker was running, in which case unflushed records may
 * be lost. A process crash alone loses nothing, because the kernel still writes out the page cache.
 *
 * <p>Linux assigns an id to each boot. A file in each log directory holds the current boot id until
 * the broker shuts down cleanly. On systems without a boot id, each process generates its own, so
 * every unclean shutdown counts as a power loss. Other causes of possible data loss are recorded as
 * a marker text in place of the id.
 */
public final class MachineStart {
  private static final Logger log = LoggerFactory.getLogger(MachineStart.class);
  private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

  /** The name of the file that holds the boot id. */
  public static final String MARK = ".castellan_machine_start";

  /** Written in place of a boot id to record possible data loss. It never matches a real id. */
  private static final String NO_ID = "records may be lacking";

  private static final String UNKNOWN = "no boot id: ";

  private static final String ID = read(BOOT_ID);

  private MachineStart() {}

  /**
   * Returns true if the directory holds a boot id other than the current one, meaning that the host
   * went down before the broker had closed its logs.
   */
  static boolean hasChanged(Path directory) {
    String before = file(directory).read();
    return before != null && !before.equals(id());
  }

  /**
   * Returns true if the system has no boot id, so a reboot cannot be distinguished from a process
   * restart.
   */
  static boolean isUnknown() {
    return ID.startsWith(UNKNOWN);
  }

  /** Returns true if the directory has a boot id file. */
  static boolean isMarked(Path directory) {
    return file(directory).read() != null;
  }

  /**
   * Records the current boot id in a log directory.
   *
   * @param unopenedLogs partition directories that have not been recovered; each gets a copy of the
   *     previous boot id until it is {@linkplain #forget recovered}
   * @return false if the file could not be written
   */
  static boolean mark(Path directory, Collection<Path> unseen) {
    String now = id();
    try {
      String before = file(directory).read();
      if (!now.equals(before)) {
        for (Path one : unseen) {
          if (before != null && file(one).read() == null) {
            file(one).write(before);
          }
        }
        file(directory).write(now);
      }
      return true;
    } catch (StorageException failed) {
      log.warn(
          "Failed to record the boot id; the next startup cannot distinguish a power loss from a"
              + " process crash reason={}",
          failed.getMessage());
      return false;
    }
  }

  /**
   * Makes the next startup treat the directory as if the host had crashed. The file is not fsynced:
   * a real host crash has the same effect, and a failing disk must not block the caller.
   */
  static void distrust(Path directory) {
    Path file = file(directory).path();
    try {
      Files.writeString(file, NO_ID);
    } catch (IOException failed) {
      log.warn(
          "Cannot record that the directory may have lost writes. The next start verifies its"
              + " unflushed batches in the background file={} reason={}",
          file,
          failed.toString());
    }
  }

  /** Deletes the boot id file, once the directory has been recovered or has no unflushed data. */
  static void forget(Path directory) {
    SegmentFiles.delete(file(directory).path());
  }

  private static Checkpoint file(Path directory) {
    return new Checkpoint(directory.resolve(MARK));
  }

  /** Returns the current boot id, or an id unique to this process if the system has none. */
  static String id() {
    return ID;
  }

  static String read(Path bootId) {
    String id;
    try {
      id = Files.readString(bootId).strip();
    } catch (IOException unreadable) {
      id = "";
    }
    return id.isEmpty() ? UNKNOWN + UUID.randomUUID() : id;
  }
}
