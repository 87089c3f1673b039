package io.castellan.server.amqp.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RemoteLinkTest {
  @Test
  void aResponseWithoutACallIsAnErrorOnlyOnAnOpenLink() {
    RemoteLink link = new RemoteLink(Map.of(), closed -> {});
    ChannelHandlerContext context = new EmbeddedChannel(link).pipeline().context(link);
    assertThrows(NullPointerException.class, () -> link.channelRead(context, response()));

    link.close();
    ByteBuf late = response();
    link.channelRead(context, late);
    assertEquals(0, late.refCnt());
  }

  private static ByteBuf response() {
    return Unpooled.buffer().writeByte(3).writeLong(1);
  }
}
