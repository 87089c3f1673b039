package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.message.OffsetCommitRecord;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.shard.PendingRecords;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * The offsets committed by open transactions, which take effect when the transaction commits. Owned
 * by its shard's lane.
 */
final class PendingOffsets {
  private PendingRecords records = PendingRecords.NONE;

  /** Starts tracking the log's open transactions, once the log is loaded. */
  void follow(PendingRecords open) {
    records = open;
  }

  /** Returns whether the group has a pending offset for the partition. */
  boolean contain(String groupId, TopicPartition partition) {
    return !records.keys().isEmpty()
        && records.keys().contains(Bytes.wrap(OffsetRecords.key(groupId, partition)));
  }

  /**
   * Returns the partitions with pending offsets that match the filter, by group id. Scans all
   * pending offsets.
   */
  Map<String, List<TopicPartition>> find(BiPredicate<String, TopicPartition> chosen) {
    Map<String, List<TopicPartition>> found = new HashMap<>();
    for (Bytes key : records.keys()) {
      OffsetCommitRecord.Key read = OffsetRecords.readKey(key);
      if (read != null) {
        TopicPartition partition = new TopicPartition(read.topic(), read.partition());
        if (chosen.test(read.group(), partition)) {
          found.computeIfAbsent(read.group(), id -> new ArrayList<>()).add(partition);
        }
      }
    }
    return found;
  }
}
