package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NettyTransportTest {
  @Test
  void shutdownThatBeginsDuringTaskClosesChannelsAndReleasesTheirWrites() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        NettyTransport transport = NettyTransport.open("test", 1)) {
      Channel channel =
          new Bootstrap()
              .group(transport.eventLoops())
              .channel(transport.clientChannel())
              .handler(new ChannelInboundHandlerAdapter())
              .connect(server.getLocalSocketAddress())
              .sync()
              .channel();
      ByteBuf unflushed = channel.alloc().directBuffer().writeByte(1);

      channel
          .eventLoop()
          .execute(() -> {
            channel.write(unflushed);
            transport.eventLoops().shutdownGracefully(0, 1, TimeUnit.SECONDS);
          });

      assertTrue(transport.eventLoops().terminationFuture().await(30, TimeUnit.SECONDS));
      assertFalse(channel.isOpen());
      assertEquals(0, unflushed.refCnt());
    }
  }
}
