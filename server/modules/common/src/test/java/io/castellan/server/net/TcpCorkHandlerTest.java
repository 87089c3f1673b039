package io.castellan.server.net;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.ThirdParty;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.DefaultFileRegion;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TcpCorkHandlerTest {
  private final List<Boolean> corkedAtFlush = new CopyOnWriteArrayList<>();

  private final class CorkStateRecorder extends ChannelOutboundHandlerAdapter {
    @Override
    public void flush(ChannelHandlerContext ctx) {
      corkedAtFlush.add(((EpollSocketChannel) ctx.channel()).config().isTcpCork());
      ctx.flush();
    }
  }

  @Test
  void enablesTcpCorkOnlyWhileSendingFileData(@TempDir Path directory) throws Exception {
    ThirdParty.require(Epoll.isAvailable(), "Netty's epoll library does not load");
    Path file = Files.writeString(directory.resolve("records"), "records");
    try (NettyTransport transport = NettyTransport.open("cork", 1);
        ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      EpollSocketChannel channel =
          (EpollSocketChannel)
              new Bootstrap()
                  .group(transport.eventLoops())
                  .channel(transport.clientChannel())
                  .handler(new ChannelOutboundHandlerAdapter())
                  .connect(port.getLocalSocketAddress())
                  .sync()
                  .channel();
      channel
          .eventLoop()
          .submit(() -> {
            TcpCorkHandler.install(channel);
            channel.pipeline().addFirst(new CorkStateRecorder());
            channel.write(Unpooled.copiedBuffer("head ", US_ASCII));
            channel.writeAndFlush(new DefaultFileRegion(file.toFile(), 0, 7));
            channel.writeAndFlush(Unpooled.copiedBuffer(" next", US_ASCII));
          })
          .sync();
      try (Socket peer = port.accept()) {
        assertEquals(
            "head records next", new String(peer.getInputStream().readNBytes(17), US_ASCII));
        assertEquals(List.of(true, false), corkedAtFlush);
      }
    }
  }
}
