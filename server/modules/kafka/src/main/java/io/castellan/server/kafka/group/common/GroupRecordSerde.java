package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Serializes keys and values of {@code __consumer_offsets} records: an int16 version followed by
 * the message fields.
 */
public final class GroupRecordSerde {
  /**
   * The largest scratch buffer that a thread keeps. A larger one is released, so that one large
   * group does not pin memory.
   */
  private static final int MAX_RETAINED_SCRATCH_BYTES = 1 << 20;

  /**
   * A per-thread buffer into which messages are serialized first, because their size is not known
   * in advance.
   */
  private static final ThreadLocal<ByteBuf> SCRATCH = ThreadLocal.withInitial(Unpooled::buffer);

  private static final Codecs CODECS = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);

  private GroupRecordSerde() {}

  /**
   * Builds a record from a key and a value.
   *
   * @param keyVersion the record type
   * @param value null for a tombstone
   */
  public static CoordinatorRecord record(
      int keyVersion, Record key, int valueVersion, @Nullable Record value) {
    return new CoordinatorRecord(
        serialize(keyVersion, key), value == null ? null : serialize(valueVersion, value));
  }

  /** Serializes a key or value with its version prefix. */
  // The cast is safe because the message's runtime class is exactly T.
  @SuppressWarnings("unchecked")
  public static <T extends Record> byte[] serialize(int version, T message) {
    ByteBuf out = SCRATCH.get().clear();
    out.writeShort(version);
    CODECS.of((Class<T>) message.getClass(), (short) version).write(message, out);
    if (out.capacity() > MAX_RETAINED_SCRATCH_BYTES) {
      SCRATCH.remove();
    }
    return ByteBufUtil.getBytes(out);
  }

  /** Deserializes a key or value, starting at its version prefix. */
  public static <T extends Record> T read(Class<T> type, ByteBuf in) {
    return CODECS.of(type, in.readShort()).read(in);
  }

  /** Deserializes a key or value whose version prefix has already been read. */
  public static <T extends Record> T read(Class<T> type, short version, ByteBuf in) {
    return CODECS.of(type, version).read(in);
  }
}
