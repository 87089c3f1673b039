package io.castellan.server.kafka.log;

import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import io.castellan.server.storage.TextChecksum;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code castellan.lost} file in a partition's directory. It holds the offset of the first
 * record that the replica has lost and not yet fetched again. After a repair the log looks intact,
 * so without this file a replica with missing records would stay in the ISR after a restart.
 *
 * <p>A stale file only causes an unnecessary fetch from the leader.
 */
public final class ReplicaDataLossMarkerFile {
  private static final Logger log = LoggerFactory.getLogger(ReplicaDataLossMarkerFile.class);

  public static final String NAME = "castellan.lost";

  private ReplicaDataLossMarkerFile() {}

  /**
   * Returns the offset of the first lost record, as stored in the data loss marker file. The result
   * is empty if there is no such file, and 0 if the file is unreadable.
   */
  public static OptionalLong read(Path directory) {
    Path file = directory.resolve(NAME);
    try {
      String text = Files.exists(file) ? new CheckpointFile(file).read() : null;
      return text == null
          ? OptionalLong.empty()
          : OptionalLong.of(Math.max(0, Long.parseLong(TextChecksum.verify(text, file).strip())));
    } catch (StorageException | NumberFormatException e) {
      log.warn(
          "Cannot read a replica's data loss marker file, so the first lost offset is unknown; the whole partition will be replicated again if another replica is in sync file={}",
          file);
      return OptionalLong.of(0);
    }
  }

  /**
   * Writes the first lost offset to the data loss marker file. A failure is only logged, because
   * the log repair that follows must still run: on a full disk, it may free space.
   */
  public static void write(Path directory, long fromOffset) {
    try {
      new CheckpointFile(directory.resolve(NAME)).write(TextChecksum.append(fromOffset + "\n"));
    } catch (StorageException e) {
      log.warn(
          "Failed to record on disk that a replica has lost records. Do not restart the broker until the replica has rejoined the ISR. directory={} firstLostOffset={} reason={}",
          directory,
          fromOffset,
          e.getMessage());
    }
  }

  /** Records a loss, unless the file has an earlier one. */
  static void lowerTo(Path directory, long fromOffset) {
    write(directory, Math.min(fromOffset, read(directory).orElse(Long.MAX_VALUE)));
  }

  public static void delete(Path directory) {
    DurableFileOps.delete(directory.resolve(NAME));
  }
}
