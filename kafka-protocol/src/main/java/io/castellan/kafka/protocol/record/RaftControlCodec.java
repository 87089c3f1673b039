package io.castellan.kafka.protocol.record;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.schema.Codecs;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a {@link RaftControlRecord}. The key is {@code version int16 = 0, type int16}, and the
 * value starts with its own version.
 */
final class RaftControlCodec {
  private static final Codecs CODECS = Codecs.interpreted();

  /** Types 0 and 1 are the transaction markers. */
  private static final int FIRST_TYPE = 2;

  private static final List<Class<? extends java.lang.Record>> TYPES =
      List.of(
          LeaderChangeMessage.class,
          SnapshotHeaderRecord.class,
          SnapshotFooterRecord.class,
          KRaftVersionRecord.class,
          VotersRecord.class);

  private RaftControlCodec() {}

  static byte[] key(RaftControlRecord record) {
    return new byte[] {0, 0, 0, (byte) (FIRST_TYPE + TYPES.indexOf(classOf(record)))};
  }

  static byte[] value(RaftControlRecord record) {
    return value(classOf(record), record);
  }

  private static <T extends java.lang.Record> byte[] value(
      Class<T> type, RaftControlRecord record) {
    ByteBuf out = Unpooled.buffer();
    CODECS.of(type, record.version()).write(type.cast(record), out);
    return ByteBufUtil.getBytes(out);
  }

  static RaftControlRecord read(@Nullable ByteBuf key, @Nullable ByteBuf value) {
    if (key == null || key.readableBytes() < 4 || value == null || value.readableBytes() < 2) {
      throw new DecodeException("the key or the value is missing or too short");
    }
    int type = key.getShort(key.readerIndex() + 2);
    if (type < FIRST_TYPE || type >= FIRST_TYPE + TYPES.size()) {
      throw new DecodeException("unknown type: " + type + " (expected: 2 to 6)");
    }
    return (RaftControlRecord)
        CODECS.readWhole(TYPES.get(type - FIRST_TYPE), value.getShort(value.readerIndex()), value);
  }

  private static Class<? extends java.lang.Record> classOf(RaftControlRecord record) {
    return record.getClass().asSubclass(java.lang.Record.class);
  }
}
