package io.castellan.server.kafka.sharehost;

import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.share.GivenUp;
import io.castellan.server.kafka.share.ShareKey;

/** Writes share group records to the group's dead-letter topic, if it has one. Thread-safe. */
public interface DeadLetters {
  /**
   * Writes a range of records.
   *
   * @param from the source partition
   * @param done runs once, on any thread, when the records are written or the write is abandoned
   */
  void keep(ShareKey key, PartitionProxy from, GivenUp records, Runnable done);
}
