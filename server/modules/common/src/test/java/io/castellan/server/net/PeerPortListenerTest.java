package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.testing.FreePorts;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PeerPortListenerTest {
  private static final ChannelInitializer<Channel> ECHO =
      new ChannelInitializer<>() {
        @Override
        protected void initChannel(Channel channel) {
          channel
              .pipeline()
              .addLast(
                  new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext context, Object message) {
                      context.writeAndFlush(message);
                    }
                  });
        }
      };

  private static Set<InetSocketAddress> at(int port) {
    return Set.of(InetSocketAddress.createUnresolved("localhost", port));
  }

  private static Socket connect(int port) throws IOException {
    return new Socket(InetAddress.getLoopbackAddress(), port);
  }

  private static void assertEchoes(Socket socket) throws IOException {
    socket.setSoTimeout(60_000);
    socket.getOutputStream().write(7);
    assertEquals(7, socket.getInputStream().read());
  }

  @Test
  void existingConnectionsSurviveRebind() throws Exception {
    int before = FreePorts.free();
    int after = FreePorts.free();
    try (NettyTransport transport = NettyTransport.open("test", 1);
        PeerPortListener listener = new PeerPortListener(transport, ECHO)) {
      listener.rebind(at(before));
      try (Socket early = connect(before)) {
        assertEchoes(early);
        listener.rebind(at(after));
        assertEchoes(early);
      }
      assertThrows(ConnectException.class, () -> connect(before).close());
      try (Socket late = connect(after)) {
        assertEchoes(late);
      }
    }
  }

  @Test
  void bindsPortOnRetryOnceItIsFree() throws Exception {
    try (NettyTransport transport = NettyTransport.open("test", 1);
        PeerPortListener listener = new PeerPortListener(transport, ECHO)) {
      int port;
      try (ServerSocket other =
          new ServerSocket(FreePorts.free(), 1, InetAddress.getLoopbackAddress())) {
        port = other.getLocalPort();
        assertThrows(IOException.class, () -> listener.rebind(at(port)));
      }
      listener.rebind(at(port));
      try (Socket client = connect(port)) {
        assertEchoes(client);
      }
    }
  }
}
