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
 * Tells whether the machine went down under a broker, so that records which the disk had not got
 * are gone. A broker that was merely killed has lost none: what it had written the system still
 * writes.
 *
 * <p>Linux gives each start of a machine an id, and a file in every log directory keeps the one of
 * the last broker's until that has closed its logs. Where there is no such id, each process makes
 * one up, so that every unclean stop counts as a power loss. Other reasons why records may be
 * missing are recorded as a text in place of the id.
 */
public final class MachineStart {
  private static final Logger log = LoggerFactory.getLogger(MachineStart.class);
  private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

  /** The file's name. */
  public static final String MARK = ".castellan_machine_start";

  /** In place of an id: no start of a machine has it. */
  private static final String NO_ID = "records may be lacking";

  private static final String UNKNOWN = "no boot id: ";

  private static final String ID = read(BOOT_ID);

  private MachineStart() {}

  /**
   * Whether a directory was last used during another start of the machine, which ended under the
   * broker unless that had closed its logs.
   */
  static boolean hasChanged(Path directory) {
    String before = file(directory).read();
    return before != null && !before.equals(id());
  }

  /** Returns whether a reboot cannot be told from a restart of the process. */
  static boolean isUnknown() {
    return ID.startsWith(UNKNOWN);
  }

  /** Returns whether a directory says under which start of the machine it was last used. */
  static boolean isMarked(Path directory) {
    return file(directory).read() != null;
  }

  /**
   * A broker runs on a directory during this start of the machine.
   *
   * @param unseen what lies in it and has not been looked at since it started: that keeps the id of
   *     before for itself, until it is {@linkplain #forget looked at}
   * @return false if that could not be written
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
      log.warn("{}; a power loss will not be told from a kill", failed.getMessage());
      return false;
    }
  }

  /**
   * The next start is to take a directory for one whose machine went down. Not forced: should the
   * machine go down, that is true, and a disk that fails is not to be waited for.
   */
  static void distrust(Path directory) {
    Path file = file(directory).path();
    try {
      Files.writeString(file, NO_ID);
    } catch (IOException failed) {
      log.warn(
          "Cannot record that the directory may have lost writes. The next start verifies its unflushed batches in the background file={} reason={}",
          file,
          failed.toString());
    }
  }

  /** What the machine's end has left of a directory is known, or would take nothing from it. */
  static void forget(Path directory) {
    SegmentFiles.delete(file(directory).path());
  }

  private static Checkpoint file(Path directory) {
    return new Checkpoint(directory.resolve(MARK));
  }

  /** The id of this start of the machine, or of this process if there is none. */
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
