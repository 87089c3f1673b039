package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.FreePorts;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ServerSocketListenerTest {
  private static final ChannelInitializer<Channel> NO_HANDLERS =
      new ChannelInitializer<>() {
        @Override
        protected void initChannel(Channel channel) {}
      };

  @Test
  void portCanBeBoundAgainAsSoonAsNioListenerHasStopped() throws Exception {
    InetSocketAddress address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.free());
    try (NettyTransport transport = nioTransport(2)) {
      for (int i = 0; i < 500; i++) {
        ServerSocketListener listener =
            ServerSocketListener.bind(
                transport, address, ServerSocketListener.SocketOptions.DEFAULT, NO_HANDLERS);
        assertEquals(address, listener.address());
        listener.stopListening();
      }
    }
  }

  @Test
  void closesConnectionThatReachesItsEventLoopAfterListenerHasClosed() throws Exception {
    CompletableFuture<Boolean> accepted = new CompletableFuture<>();
    CompletableFuture<Boolean> listenerClosed = new CompletableFuture<>();
    try (NettyTransport transport = nioTransport(2);
        Socket client = new Socket()) {
      // Event loops are assigned in turn. The listener gets the other one, and its connection this
      // one.
      transport.eventLoops().next().execute(listenerClosed::join);
      try (ServerSocketListener listener =
          ServerSocketListener.bindPaused(
              transport,
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              ServerSocketListener.SocketOptions.DEFAULT,
              connection -> {
                accepted.complete(true);
                return 0;
              },
              NO_HANDLERS)) {
        listener.accept();
        client.connect(listener.address());
        accepted.get(30, TimeUnit.SECONDS);
      } finally {
        listenerClosed.complete(true);
      }
      client.setSoTimeout(30_000);
      assertEquals(-1, client.getInputStream().read());
    }
  }

  private static NettyTransport nioTransport(int threads) {
    return new NettyTransport(
        "nio",
        new MultiThreadIoEventLoopGroup(threads, NioIoHandler.newFactory()),
        NioServerSocketChannel.class,
        NioSocketChannel.class,
        ChannelSecurityInitializer.NONE);
  }

  /**
   * If the listener accepted only one connection per event loop iteration, a new client would wait
   * a full iteration of a busy loop for each connection ahead of it.
   */
  @Test
  void acceptsWaitingConnectionsInOneLoopIteration() throws Exception {
    int count = 20;
    List<Socket> clients = new ArrayList<>();
    AtomicInteger accepted = new AtomicInteger();
    CompletableFuture<Integer> inFirstTurn = new CompletableFuture<>();
    try (NettyTransport transport = NettyTransport.open("accept-test", 1)) {
      ConnectionAcceptThrottle counting =
          connection -> {
            accepted.incrementAndGet();
            transport.eventLoops().execute(() -> inFirstTurn.complete(accepted.get()));
            return 0;
          };
      try (ServerSocketListener listener =
          ServerSocketListener.bindPaused(
              transport,
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              ServerSocketListener.SocketOptions.DEFAULT,
              counting,
              NO_HANDLERS)) {
        for (int i = 0; i < count; i++) {
          clients.add(new Socket(InetAddress.getLoopbackAddress(), listener.address().getPort()));
        }
        listener.accept();
        assertEquals(count, inFirstTurn.get(30, TimeUnit.SECONDS));
      }
    } finally {
      for (Socket client : clients) {
        client.close();
      }
    }
  }
}
