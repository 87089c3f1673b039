package io.castellan.server.kafka.log;

import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.storage.CheckpointFile;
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
 * every unclean shutdown counts as a power loss. If data may have been lost for another reason,
 * such as a disk failure, the file holds a fixed text instead of a boot id.
 */
public final class HostCrashDetector {
  private static final Logger log = LoggerFactory.getLogger(HostCrashDetector.class);
  private static final Path KERNEL_BOOT_ID_PATH = Path.of("/proc/sys/kernel/random/boot_id");

  /** The name of the file that holds the boot id. */
  public static final String FILE = ".castellan_machine_start";

  /**
   * The text written to the boot id file to record possible data loss. It never matches a real boot
   * id, so the next startup assumes a host crash.
   */
  private static final String DATA_LOSS_MARKER = "records may be lacking";

  private static final String UNKNOWN_PREFIX = "no boot id: ";

  private static final String CURRENT_BOOT_ID = readBootId(KERNEL_BOOT_ID_PATH);

  private HostCrashDetector() {}

  /**
   * Returns true if the boot id stored in the directory differs from the host's current one. This
   * means that the host went down before the broker had closed its logs.
   */
  public static boolean hasRebootedSinceLastUse(Path directory) {
    String previous = file(directory).read();
    return previous != null && !previous.equals(currentBootId());
  }

  /**
   * Returns true if the system has no boot id, so a reboot cannot be distinguished from a process
   * restart.
   */
  public static boolean isBootIdUnavailable() {
    return CURRENT_BOOT_ID.startsWith(UNKNOWN_PREFIX);
  }

  /** Returns true if the directory has a boot id file. */
  public static boolean exists(Path directory) {
    return file(directory).read() != null;
  }

  /**
   * Records the host's current boot id in a log directory.
   *
   * @param unopenedLogs the partition directories that have not been recovered yet. Each gets a
   *     copy of the previous boot id, so that a later startup can still tell that the host rebooted
   *     before that partition was recovered. {@link #delete} removes the copy.
   * @return false if the file could not be written
   */
  public static boolean write(Path directory, Collection<Path> unopenedLogs) {
    String current = currentBootId();
    try {
      String previous = file(directory).read();
      if (!current.equals(previous)) {
        for (Path logDirectory : unopenedLogs) {
          if (previous != null && file(logDirectory).read() == null) {
            file(logDirectory).write(previous);
          }
        }
        file(directory).write(current);
      }
      return true;
    } catch (StorageException e) {
      log.warn(
          "Failed to write the host's boot ID to a log directory; check the disk. The next startup"
              + " cannot distinguish a power loss from a process crash reason={}",
          e.getMessage());
      return false;
    }
  }

  /**
   * Writes a marker that makes the next startup treat the directory as if the host had crashed. The
   * marker is not fsynced, so that a failing disk cannot block the caller. Only a real host crash
   * can lose the marker, and such a crash triggers the same recovery anyway.
   */
  public static void markPossibleDataLoss(Path directory) {
    Path file = file(directory).path();
    try {
      Files.writeString(file, DATA_LOSS_MARKER);
    } catch (IOException e) {
      log.warn(
          "Failed to write the marker file that flags possible data loss in a log directory after a host crash; check the disk file={} reason={}",
          file,
          e.toString());
    }
  }

  /** Deletes the boot id file, once the directory has been recovered or has no unflushed data. */
  public static void delete(Path directory) {
    SegmentFiles.delete(file(directory).path());
  }

  private static CheckpointFile file(Path directory) {
    return new CheckpointFile(directory.resolve(FILE));
  }

  /** Returns the current boot id, or an id unique to this process if the system has none. */
  static String currentBootId() {
    return CURRENT_BOOT_ID;
  }

  static String readBootId(Path bootId) {
    String id;
    try {
      id = Files.readString(bootId).strip();
    } catch (IOException e) {
      id = "";
    }
    return id.isEmpty() ? UNKNOWN_PREFIX + UUID.randomUUID() : id;
  }
}
