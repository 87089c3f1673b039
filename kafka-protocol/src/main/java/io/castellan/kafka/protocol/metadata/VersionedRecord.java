package io.castellan.kafka.protocol.metadata;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.WireReader;
import io.castellan.kafka.protocol.schema.WireWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;

/**
 * A metadata record with the version in which it is serialized.
 *
 * <p>In the log, a record has no key. Its value is three unsigned varints (the frame version, the
 * type and the record version) and then the record's fields.
 */
public record VersionedRecord(MetadataRecord record, int version) {
  private static final int FRAME_VERSION = 1;
  private static final Codecs CODECS = Codecs.interpreted();

  /**
   * Parses the value of a log record, consuming the buffer. Nothing is skipped, because a node that
   * ignored a part of the log would disagree with the others about the cluster's state.
   *
   * @throws DecodeException if the value is malformed, has trailing bytes, or has an unknown frame
   *     version, type, version or tagged field
   */
  public static VersionedRecord decode(ByteBuf value) {
    WireReader in = new WireReader(value);
    int frameVersion = in.readUnsignedVarint();
    if (frameVersion != FRAME_VERSION) {
      throw new DecodeException(
          "unknown metadata record frame version: " + frameVersion + " (expected: 1)");
    }
    int id = in.readUnsignedVarint();
    MetadataRecordType type = MetadataRecordType.forId(id);
    if (type == null) {
      throw new DecodeException("unknown metadata record type: " + id);
    }
    int version = in.readUnsignedVarint();
    return new VersionedRecord(
        (MetadataRecord) CODECS.readWhole(type.recordClass(), version, value), version);
  }

  /**
   * Returns the value of the log record.
   *
   * @throws IllegalArgumentException if the record has no such version, or if a field that the
   *     version lacks has a non-default value
   */
  public byte[] encode() {
    MetadataRecordType type = MetadataRecordType.of(record);
    ByteBuf value = Unpooled.buffer(64);
    WireWriter out = new WireWriter(value);
    out.writeUnsignedVarint(FRAME_VERSION);
    out.writeUnsignedVarint(type.id());
    out.writeUnsignedVarint(version);
    write(type.recordClass(), out);
    return ByteBufUtil.getBytes(value);
  }

  private <T extends Record> void write(Class<T> type, WireWriter out) {
    CODECS.of(type, version).write(type.cast(record), out);
  }
}
