package io.castellan.server.amqp.message;

import io.castellan.server.amqp.wire.RecordCodec;
import io.netty.buffer.ByteBuf;

/**
 * What a message's own protocol has said, where AMQP's routing key and properties cannot hold it.
 *
 * @param topic the MQTT topic, which is also the key of the message's record in a stream
 * @param properties in a format of the protocol's front end
 * @param publishId if not 0, a random number under which a client may publish the message again. A
 *     shard that has stored it skips the repeat
 */
public record Origin(String topic, byte[] properties, long publishId) {
  /** Combines a publish id with another number. Shards store the result, so it never changes. */
  public static long hash(long publishId, long other) {
    return mix(mix(publishId) + other);
  }

  /** The finalizer of SplitMix64. */
  private static long mix(long value) {
    value = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    value = (value ^ (value >>> 27)) * 0x94d049bb133111ebL;
    return value ^ (value >>> 31);
  }

  /** Returns the origin of a copy that the server makes, which is not a repeat. */
  Origin withoutId() {
    return new Origin(topic, properties, 0);
  }

  int size() {
    return 2 * Integer.BYTES + topic.length() + properties.length;
  }

  /** Leaves out the id, because a dead letter is not a repeat. */
  void write(ByteBuf out) {
    RecordCodec.writeString(out, topic);
    RecordCodec.writeBytes(out, properties);
  }

  static Origin read(ByteBuf in) {
    return new Origin(RecordCodec.readString(in), RecordCodec.readBytes(in), 0);
  }
}
