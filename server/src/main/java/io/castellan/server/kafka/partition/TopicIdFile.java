package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.PartitionMetadata;
import io.castellan.server.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A pending write of {@code partition.metadata} (KIP-516). The write needs two fsyncs, too slow for
 * a lane that creates thousands of logs. It therefore runs off the lane shortly after the log is
 * created, and at the latest before the first append. A crash before then leaves an empty log
 * without the file, which adopts the next topic id, as in Apache Kafka.
 *
 * <p>Thread-safe.
 */
final class TopicIdFile {
  private final Path directory;
  private final Uuid topicId;
  private final AtomicReference<FutureTask<Boolean>> writing;
  private volatile boolean ended;

  TopicIdFile(Path directory, Uuid topicId) {
    this.directory = directory;
    this.topicId = topicId;
    this.writing = new AtomicReference<>(attempt());
  }

  private FutureTask<Boolean> attempt() {
    return new FutureTask<>(() -> !ended && write(directory, topicId));
  }

  private static boolean write(Path directory, Uuid topicId) {
    try {
      PartitionMetadata.write(directory, topicId);
      return true;
    } catch (StorageException failed) {
      if (!Files.isDirectory(directory)) {
        return false; // the topic was deleted before the write ran
      }
      throw failed;
    }
  }

  /**
   * Blocks until the file is fsynced or the log has been deleted.
   *
   * @throws StorageException if the write fails; it can be retried if the disk was full
   */
  void write() {
    FutureTask<Boolean> task = Objects.requireNonNull(writing.get());
    try {
      await(task);
    } catch (StorageException failed) {
      if (failed.isRetriable()) {
        writing.compareAndSet(task, attempt());
      }
      throw failed;
    }
  }

  /**
   * Cancels the write and waits for one in progress. Call before the log leaves its directory, or a
   * recreated topic could find this topic's id there.
   */
  void end() {
    ended = true;
    await(Objects.requireNonNull(writing.get()));
  }

  private static void await(FutureTask<Boolean> task) {
    task.run();
    try {
      task.get();
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof StorageException disk) {
        throw disk;
      }
      throw new IllegalStateException(failed.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while writing partition.metadata", e);
    }
  }
}
