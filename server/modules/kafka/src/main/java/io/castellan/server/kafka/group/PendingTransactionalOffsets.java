package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.message.OffsetCommitRecord;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * The offsets committed by open transactions, which take effect when the transaction commits. Owned
 * by its shard's lane.
 */
final class PendingTransactionalOffsets {
  private OpenTxnKeys pendingKeys = OpenTxnKeys.NONE;
  private long reservedBytes;

  /**
   * Stores a live view of the record keys that open transactions have written, from which the
   * pending offsets are looked up. Called once the coordinator's log is loaded.
   */
  void track(OpenTxnKeys keys) {
    pendingKeys = keys;
  }

  /** Counts a commit of an open transaction until its append completes. */
  void reserve(long bytes) {
    reservedBytes += bytes;
  }

  long heapBytes() {
    return reservedBytes + pendingKeys.heapBytes();
  }

  /** Returns whether the group has a pending offset for the partition. */
  boolean contains(String groupId, TopicPartition partition) {
    return !pendingKeys.keys().isEmpty()
        && pendingKeys.keys().contains(Bytes.wrap(OffsetCommitRecordSerde.key(groupId, partition)));
  }

  /**
   * Returns the partitions with pending offsets that match the filter, by group id. Scans all
   * pending offsets.
   */
  Map<String, List<TopicPartition>> find(BiPredicate<String, TopicPartition> filter) {
    Map<String, List<TopicPartition>> found = new HashMap<>();
    for (Bytes key : pendingKeys.keys()) {
      OffsetCommitRecord.Key parsedKey = OffsetCommitRecordSerde.readKey(key);
      if (parsedKey != null) {
        TopicPartition partition = new TopicPartition(parsedKey.topic(), parsedKey.partition());
        if (filter.test(parsedKey.group(), partition)) {
          found.computeIfAbsent(parsedKey.group(), id -> new ArrayList<>()).add(partition);
        }
      }
    }
    return found;
  }
}
