package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;

/** Validates an offset commit for each partition. */
public interface CommitPartitionValidator {
  /** Returns {@code NONE} if the partition's offset may be committed, or the error. */
  ErrorCode validate(TopicPartition partition);

  /** Returns a validator with the same result for all partitions. */
  static CommitPartitionValidator all(ErrorCode error) {
    return partition -> error;
  }
}
