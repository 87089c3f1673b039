package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.LogDirectory;
import org.jspecify.annotations.Nullable;

/** Rewrites the checkpoint files of a log directory on demand. */
@FunctionalInterface
interface CheckpointRenewal {
  /**
   * Rewrites the directory's checkpoint files that have changed. Thread-safe.
   *
   * @param onWritten run, on any thread, once the files have the current offsets of every log and
   *     no deleted logs
   * @param onDiskFull run instead if the disk is full; null to keep retrying, which may take hours
   */
  void renew(LogDirectory directory, Runnable done, @Nullable Runnable noRoom);

  /**
   * Schedules a checkpoint write even if nothing has changed, to find out after a read error
   * whether the whole disk has failed. Thread-safe.
   */
  default void test(LogDirectory directory) {}
}
