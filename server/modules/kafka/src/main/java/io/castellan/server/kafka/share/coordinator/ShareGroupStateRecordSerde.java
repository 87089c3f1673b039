package io.castellan.server.kafka.share.coordinator;

import io.castellan.kafka.protocol.message.ShareStateRecord;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;

/**
 * Serializes {@code __share_group_state} records: an int16 record type or version followed by the
 * message fields.
 */
final class ShareGroupStateRecordSerde {
  private static final short SNAPSHOT = 0;
  private static final short UPDATE = 1;
  private static final short VERSION = 0;
  private static final int INITIAL_CAPACITY = 128;

  private static final Codecs CODECS = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);

  private ShareGroupStateRecordSerde() {}

  /**
   * The parsed key of a {@code __share_group_state} record: the share partition, and whether the
   * record is a snapshot or an update.
   */
  record Key(SharePartitionKey shareKey, boolean isSnapshot) {}

  static CoordinatorRecord snapshot(SharePartitionKey key, ShareStateRecord.Snapshot snapshot) {
    return new CoordinatorRecord(key(SNAPSHOT, key), serialize(VERSION, snapshot));
  }

  static CoordinatorRecord update(SharePartitionKey key, ShareStateRecord.Update update) {
    return new CoordinatorRecord(key(UPDATE, key), serialize(VERSION, update));
  }

  static CoordinatorRecord tombstone(SharePartitionKey key) {
    return new CoordinatorRecord(key(SNAPSHOT, key), null);
  }

  private static byte[] key(short recordType, SharePartitionKey key) {
    return serialize(
        recordType, new ShareStateRecord.Key(key.groupId(), key.topicId(), key.partition()));
  }

  /**
   * Parses a record key.
   *
   * @throws RuntimeException if the key is malformed
   */
  static Key readKey(ByteBuffer key) {
    ByteBuf in = Unpooled.wrappedBuffer(key);
    short recordType = in.readShort();
    if (recordType != SNAPSHOT && recordType != UPDATE) {
      throw new IllegalArgumentException(
          "Unknown __share_group_state record type " + recordType + " (expected: 0 or 1)");
    }
    ShareStateRecord.Key parsedKey = CODECS.of(ShareStateRecord.Key.class, VERSION).read(in);
    return new Key(
        new SharePartitionKey(parsedKey.groupId(), parsedKey.topicId(), parsedKey.partition()),
        recordType == SNAPSHOT);
  }

  /**
   * Parses a record value.
   *
   * @throws RuntimeException if the value is malformed
   */
  static <T extends Record> T read(Class<T> type, ByteBuffer value) {
    ByteBuf in = Unpooled.wrappedBuffer(value);
    return CODECS.of(type, in.readShort()).read(in);
  }

  // The cast is safe: Java record classes are final, so the message's runtime class is exactly T.
  @SuppressWarnings("unchecked")
  private static <T extends Record> byte[] serialize(short prefix, T message) {
    ByteBuf out = Unpooled.buffer(INITIAL_CAPACITY);
    out.writeShort(prefix);
    CODECS.of((Class<T>) message.getClass(), VERSION).write(message, out);
    return ByteBufUtil.getBytes(out);
  }
}
