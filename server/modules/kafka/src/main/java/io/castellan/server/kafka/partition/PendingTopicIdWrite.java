package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A pending write of {@code partition.metadata} (KIP-516). The write needs two fsyncs, which is too
 * slow for a lane that creates thousands of logs. It therefore runs on another thread shortly after
 * the log is created, and at the latest before the first append. A crash before then leaves an
 * empty log without the file. As in Apache Kafka, such a log takes the topic id from the next
 * LeaderAndIsr request.
 *
 * <p>Thread-safe.
 */
final class PendingTopicIdWrite {
  private final Path directory;
  private final Uuid topicId;
  private final AtomicReference<FutureTask<Boolean>> currentTask;
  private volatile boolean cancelled;

  PendingTopicIdWrite(Path directory, Uuid topicId) {
    this.directory = directory;
    this.topicId = topicId;
    this.currentTask = new AtomicReference<>(newTask());
  }

  private FutureTask<Boolean> newTask() {
    return new FutureTask<>(() -> !cancelled && write(directory, topicId));
  }

  private static boolean write(Path directory, Uuid topicId) {
    try {
      PartitionMetadataFile.write(directory, topicId);
      return true;
    } catch (StorageException e) {
      if (!Files.isDirectory(directory)) {
        return false; // The topic was deleted before partition.metadata could be written.
      }
      throw e;
    }
  }

  /**
   * Blocks until {@code partition.metadata} is written and fsynced, or the log has been deleted.
   *
   * @throws StorageException if the write fails; it can be retried if the disk was full
   */
  void write() {
    FutureTask<Boolean> task = Objects.requireNonNull(currentTask.get());
    try {
      await(task);
    } catch (StorageException e) {
      if (e.isRetriable()) {
        currentTask.compareAndSet(task, newTask());
      }
      throw e;
    }
  }

  /**
   * Cancels the {@code partition.metadata} write, or waits for it if it is already in progress.
   * Call this before the log's directory is renamed or deleted. Otherwise the old topic id could be
   * written into the directory of a recreated topic.
   */
  void cancelAndAwait() {
    cancelled = true;
    await(Objects.requireNonNull(currentTask.get()));
  }

  private static void await(FutureTask<Boolean> task) {
    task.run();
    try {
      task.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StorageException storageError) {
        throw storageError;
      }
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while writing partition.metadata", e);
    }
  }
}
