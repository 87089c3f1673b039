package io.castellan.server.amqp.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The tagged fields of all records in one value. Each is the position of its record in the value,
 * its tag, a length and its content.
 */
final class Trailer {
  private record Slot(int position, short tag) {}

  private final int start;
  private final Map<Slot, ByteBuf> fields = new LinkedHashMap<>();

  /** Creates the trailer of a value that begins at this index of its buffer. */
  Trailer(int start) {
    this.start = start;
  }

  static Trailer read(int start, ByteBuf in) {
    Trailer trailer = new Trailer(start);
    while (in.isReadable()) {
      trailer.fields.put(new Slot(in.readInt(), in.readShort()), in.readSlice(in.readInt()));
    }
    return trailer;
  }

  void write(ByteBuf out) {
    fields.forEach((slot, content) ->
        out.writeInt(slot.position)
            .writeShort(slot.tag)
            .writeInt(content.readableBytes())
            .writeBytes(content));
  }

  /** Adds a field of the record at an index of the buffer, and returns room for its content. */
  ByteBuf add(int index, short tag) {
    ByteBuf content = Unpooled.buffer(Long.BYTES);
    fields.put(new Slot(index - start, tag), content);
    return content;
  }

  @Nullable ByteBuf find(int index, short tag) {
    return fields.get(new Slot(index - start, tag));
  }
}
