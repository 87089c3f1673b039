package io.castellan.server.kafka.share.runtime;

import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.share.partition.DeadLetterOffsetRange;
import io.castellan.server.kafka.share.partition.SharePartitionKey;

/** Writes share group records to the group's dead-letter topic, if it has one. Thread-safe. */
public interface DeadLetterWriter {
  /**
   * Writes a range of share partition records to the group's dead-letter topic.
   *
   * @param source the partition that holds the records
   * @param onComplete runs once, on any thread, when the records are written or the write is
   *     abandoned
   */
  void write(
      SharePartitionKey key,
      PartitionHandle source,
      DeadLetterOffsetRange records,
      Runnable onComplete);
}
