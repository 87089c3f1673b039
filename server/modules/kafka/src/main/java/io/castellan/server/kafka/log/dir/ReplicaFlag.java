package io.castellan.server.kafka.log.dir;

import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StateFile;
import io.castellan.server.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the {@link StateFile} in a partition's directory says. Used on the partition's lane. */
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
    return Files.exists(legacyFile(directory)) || StateFile.read(directory).has(key);
  }

  /** Returns false if that has failed, as it may on a full disk. */
  public boolean set(Path directory, boolean value) {
    try {
      StateFile state = StateFile.read(directory);
      state.set(key, value ? "true" : null);
      state.save();
      DurableFileOps.delete(legacyFile(directory));
      return true;
    } catch (StorageException e) {
      if (!value || !e.isRetriable()) {
        LOG.warn("Cannot record whether a log is {} reason={}", key, e.getMessage());
      }
      return false;
    }
  }

  /** Keeps the flag only if release 0.4 has set it, after another server has run. */
  public void reset(Path directory) {
    if (Files.notExists(legacyFile(directory))) {
      set(directory, false);
    }
  }

  private Path legacyFile(Path directory) {
    return directory.resolve("castellan." + key);
  }
}
