package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.wire.RecordCodec;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * The log's entry for a queue that has expired or was deleted. It has what the queue's remaining
 * dead letters need once the definition is gone.
 *
 * @param epoch the leader epoch in which the queue ended
 * @param exchange the dead letter exchange, if there is one
 * @param atLeastOnce whether a dead letter that a queue refuses is sent again
 */
record QueueEnd(
    int epoch,
    String vhost,
    String name,
    @Nullable String exchange,
    @Nullable String routingKey,
    boolean atLeastOnce) {
  static QueueEnd read(ByteBuf in) {
    return new QueueEnd(
        in.readInt(),
        RecordCodec.readString(in),
        RecordCodec.readString(in),
        readOptional(in),
        readOptional(in),
        in.readBoolean());
  }

  void write(ByteBuf out) {
    RecordCodec.writeString(out.writeInt(epoch), vhost);
    RecordCodec.writeString(out, name);
    writeOptional(out, exchange);
    writeOptional(out, routingKey);
    out.writeBoolean(atLeastOnce);
  }

  private static @Nullable String readOptional(ByteBuf in) {
    return in.readBoolean() ? RecordCodec.readString(in) : null;
  }

  private static void writeOptional(ByteBuf out, @Nullable String text) {
    out.writeBoolean(text != null);
    if (text != null) {
      RecordCodec.writeString(out, text);
    }
  }
}
