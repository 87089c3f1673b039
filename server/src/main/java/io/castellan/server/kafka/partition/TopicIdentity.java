package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.storage.StorageException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A partition's topic id (KIP-516) and any pending write of it to {@code partition.metadata}.
 * Thread-safe.
 */
final class TopicIdentity {
  private static final Logger log = LoggerFactory.getLogger(TopicIdentity.class);

  private volatile @Nullable Uuid id;
  private final AtomicReference<@Nullable TopicIdFile> file = new AtomicReference<>();

  /** Returns the topic id, or null if it is unknown. */
  @Nullable Uuid id() {
    return id;
  }

  void is(Uuid known) {
    id = known;
  }

  /** Registers a write that must complete before the first append. */
  void write(TopicIdFile due) {
    file.set(due);
  }

  /** Returns true if no write is pending, so an append need not wait. */
  boolean isOnDisk() {
    return file.get() == null;
  }

  /**
   * Blocks until the topic id is fsynced.
   *
   * @throws StorageException if the write fails
   */
  void awaitFile() {
    TopicIdFile due = file.get();
    if (due != null) {
      due.write();
      file.compareAndSet(due, null);
    }
  }

  /** Cancels or completes any pending write, before the log is deleted or moved. */
  void endFile() {
    TopicIdFile due = file.get();
    if (due != null) {
      try {
        due.end();
      } catch (StorageException failed) {
        log.debug(
            "Failed to write partition.metadata for a log that is being deleted or moved", failed);
      }
    }
  }
}
