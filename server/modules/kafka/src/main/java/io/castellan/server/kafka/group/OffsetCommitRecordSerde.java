package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.OffsetCommitRecord;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Serializes committed offsets as {@code __consumer_offsets} records. Writes the versions that
 * Apache Kafka 2.1 and later write, so that any such broker can take over the partition. Reads all
 * versions.
 */
final class OffsetCommitRecordSerde {
  /** The highest key version that denotes an offset commit record. */
  static final short LAST_KEY_VERSION = 1;

  private static final short VALUE_VERSION = 3;

  /**
   * The value version of an offset commit record that has an expiration timestamp. Later versions
   * lack that field, and only old clients set it.
   */
  private static final short EXPIRING_VALUE_VERSION = 1;

  private OffsetCommitRecordSerde() {}

  static CoordinatorRecord offsetRecord(
      String groupId, TopicPartition partition, CommittedOffset committed) {
    boolean expires = committed.expireTimeMs() >= 0;
    return new CoordinatorRecord(
        key(groupId, partition),
        GroupRecordSerde.serialize(
            expires ? EXPIRING_VALUE_VERSION : VALUE_VERSION,
            new OffsetCommitRecord.Value(
                committed.offset(),
                committed.leaderEpoch(),
                committed.metadata(),
                committed.commitTimeMs(),
                committed.expireTimeMs(),
                Uuid.ZERO)));
  }

  static CoordinatorRecord offsetTombstone(String groupId, TopicPartition partition) {
    return new CoordinatorRecord(key(groupId, partition), null);
  }

  static CommittedOffset readOffset(ByteBuf value) {
    OffsetCommitRecord.Value offset = GroupRecordSerde.read(OffsetCommitRecord.Value.class, value);
    return new CommittedOffset(
        offset.offset(),
        offset.leaderEpoch(),
        offset.metadata(),
        offset.commitTimestamp(),
        offset.expireTimestamp());
  }

  /** Parses an offset commit key; returns null for any other key. */
  static OffsetCommitRecord.@Nullable Key readKey(Bytes key) {
    ByteBuf in = key.asByteBuf();
    short version = in.readableBytes() < Short.BYTES ? -1 : in.readShort();
    try {
      return version >= 0 && version <= LAST_KEY_VERSION
          ? GroupRecordSerde.read(OffsetCommitRecord.Key.class, version, in)
          : null;
    } catch (DecodeException e) {
      return null;
    }
  }

  static byte[] key(String groupId, TopicPartition partition) {
    return GroupRecordSerde.serialize(
        LAST_KEY_VERSION,
        new OffsetCommitRecord.Key(groupId, partition.topic(), partition.partition()));
  }
}
