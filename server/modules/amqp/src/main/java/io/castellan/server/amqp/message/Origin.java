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
