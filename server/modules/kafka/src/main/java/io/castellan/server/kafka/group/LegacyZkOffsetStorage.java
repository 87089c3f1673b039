package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Offset storage in ZooKeeper, used by Kafka 0.8 consumers. Thread-safe; callbacks run on a lane
 * and must not block.
 */
public interface LegacyZkOffsetStorage {
  /** The storage of a cluster without ZooKeeper. */
  LegacyZkOffsetStorage NONE =
      new LegacyZkOffsetStorage() {
        @Override
        public void commit(
            String group, TopicPartition partition, long offset, Consumer<ErrorCode> callback) {
          callback.accept(ErrorCode.UNSUPPORTED_VERSION);
        }

        @Override
        public void fetch(
            String group, TopicPartition partition, BiConsumer<ErrorCode, Long> callback) {
          callback.accept(ErrorCode.UNSUPPORTED_VERSION, -1L);
        }
      };

  /** Returns whether the client-supplied group ID is valid as a single path element. */
  static boolean isValidGroup(String group) {
    return !group.isEmpty()
        && !group.equals(".")
        && !group.equals("..")
        && group
            .chars()
            .allMatch(c -> (c > ' ' && c != '/' && c < '\u007f') || (c > '\u009f' && c < '\ud800'));
  }

  /**
   * Commits a group's offset for a partition.
   *
   * @param callback receives {@code NONE} once ZooKeeper has stored the offset, or the error
   */
  void commit(String group, TopicPartition partition, long offset, Consumer<ErrorCode> callback);

  /**
   * Fetches a group's committed offset for a partition.
   *
   * @param callback receives {@code NONE} and the offset (-1 if there is none), or the error
   */
  void fetch(String group, TopicPartition partition, BiConsumer<ErrorCode, Long> callback);
}
