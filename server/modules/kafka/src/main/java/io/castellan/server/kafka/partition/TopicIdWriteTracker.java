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
final class TopicIdWriteTracker {
  private static final Logger log = LoggerFactory.getLogger(TopicIdWriteTracker.class);

  private volatile @Nullable Uuid id;
  private final AtomicReference<@Nullable PendingTopicIdWrite> pendingWrite =
      new AtomicReference<>();

  /** Returns the topic id, or null if it is unknown. */
  @Nullable Uuid id() {
    return id;
  }

  void setId(Uuid topicId) {
    id = topicId;
  }

  /** Registers a write of {@code partition.metadata} that must complete before the first append. */
  void setPendingWrite(PendingTopicIdWrite pending) {
    pendingWrite.set(pending);
  }

  /**
   * Returns true if no write of {@code partition.metadata} is pending, so an append need not wait
   * for one.
   */
  boolean isOnDisk() {
    return pendingWrite.get() == null;
  }

  /**
   * Blocks until the topic id is fsynced.
   *
   * @throws StorageException if the write fails
   */
  void awaitPersisted() {
    PendingTopicIdWrite pending = pendingWrite.get();
    if (pending != null) {
      pending.write();
      pendingWrite.compareAndSet(pending, null);
    }
  }

  /**
   * Cancels a pending write of {@code partition.metadata}, or waits for it if it has already
   * started. Call this before the log is deleted or moved.
   */
  void cancelPendingWrite() {
    PendingTopicIdWrite pending = pendingWrite.get();
    if (pending != null) {
      try {
        pending.cancelAndAwait();
      } catch (StorageException e) {
        log.debug("Failed to write partition.metadata for a log that is being deleted or moved", e);
      }
    }
  }
}
