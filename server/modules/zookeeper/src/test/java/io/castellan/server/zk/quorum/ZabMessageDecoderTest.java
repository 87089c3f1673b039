package io.castellan.server.zk.quorum;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.zk.zab.ZabMessage;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.quorum.PacketType;
import io.castellan.zk.protocol.quorum.QuorumPacket;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ZabMessageDecoderTest {
  private static final int MAX_BYTES = 1 << 20;

  /** An observer master forwards a request that it cannot decode and lets the leader reject it. */
  @Test
  void malformedClientRequestCanBeForwardedWithItsBytesUnchanged() {
    ByteBuf data = Unpooled.buffer();
    data.writeLong(1).writeInt(2).writeInt(OpCode.CREATE.code());
    // Write a null path, then a data length of 100 with no data after it.
    data.writeInt(-1).writeInt(100);
    byte[] bytes = ByteBufUtil.getBytes(data);
    QuorumPacket packet = new QuorumPacket(PacketType.REQUEST.code(), -1, bytes, List.of());

    ZabMessage message = ZabMessageDecoder.fromLearner(packet, MAX_BYTES);
    ByteBuf out = Unpooled.buffer();
    ZabMessageEncoder.write(Objects.requireNonNull(message), out);

    QuorumPacket forwarded = QuorumPacket.read(new JuteReader(out, MAX_BYTES));
    assertEquals(PacketType.REQUEST, forwarded.packetType());
    assertArrayEquals(bytes, forwarded.data());
  }
}
