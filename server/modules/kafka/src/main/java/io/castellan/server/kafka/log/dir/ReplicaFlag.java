package io.castellan.server.kafka.log.dir;

import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An empty file in a partition's directory, which needs no free block. Used on the partition's
 * lane.
 */
public enum ReplicaFlag {
  /**
   * The replica has been in sync and has lost no fsynced record since, which gives it a vote in the
   * AMQP server's elections. A log that was wiped and is being copied again has none.
   */
  INTACT("intact"),

  /**
   * The log may start before its first segment. Otherwise a topic config that is merely absent
   * would raise the log start offset, and the remote segments would count as expired.
   */
  TIERED("tiered");

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaFlag.class);

  private final String key;

  ReplicaFlag(String key) {
    this.key = key;
  }

  public boolean isSet(Path directory) {
    return Files.exists(file(directory));
  }

  /** Returns false if that has failed, as it may on a full disk. */
  public boolean set(Path directory, boolean value) {
    try {
      if (!value) {
        DurableFileOps.delete(file(directory));
      } else if (!isSet(directory)) {
        DurableFileOps.fsyncParent(Files.createFile(file(directory)));
      }
      return true;
    } catch (IOException | StorageException e) {
      // A vote that is missing is safe, and is tried again often.
      if (!value || this != INTACT) {
        LOG.warn("Cannot record whether a log is {} reason={}", key, e.getMessage());
      }
      return false;
    }
  }

  private Path file(Path directory) {
    return directory.resolve("castellan." + key);
  }
}
