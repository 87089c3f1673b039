package io.castellan.amqp.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.util.List;
import java.util.function.Consumer;

/** Builds bytes, and runs them through a decoder. */
final class Wire {
  private Wire() {}

  static byte[] hex(String hex) {
    return ByteBufUtil.decodeHexDump(hex.replace(" ", ""));
  }

  static byte[] bytes(Consumer<ByteBuf> writer) {
    ByteBuf out = Unpooled.buffer();
    writer.accept(out);
    return ByteBufUtil.getBytes(out);
  }

  static byte[] join(byte[]... parts) {
    return ByteBufUtil.getBytes(Unpooled.wrappedBuffer(parts));
  }

  static byte[] frame(int type, int channel, byte[] payload) {
    return bytes(out ->
        out.writeByte(type)
            .writeShort(channel)
            .writeInt(payload.length)
            .writeBytes(payload)
            .writeByte(0xCE));
  }

  static byte[] method(int channel, Method method) {
    return bytes(out -> Frames.writeMethod(out, channel, method));
  }

  static DataInputStream stream(byte[] bytes) {
    return new DataInputStream(new ByteArrayInputStream(bytes));
  }

  /** What a decoder emits for these reads. */
  static List<Object> decode(CommandDecoder decoder, byte[]... reads) {
    EmbeddedChannel channel = new EmbeddedChannel(decoder);
    for (byte[] read : reads) {
      channel.writeInbound(Unpooled.wrappedBuffer(read));
    }
    List<Object> messages = List.copyOf(channel.inboundMessages());
    channel.finishAndReleaseAll();
    return messages;
  }

  static List<Object> decode(byte[]... reads) {
    return decode(CommandDecoder.forClient(100_000), reads);
  }
}
