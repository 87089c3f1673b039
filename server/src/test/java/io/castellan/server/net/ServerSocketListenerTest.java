package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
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
              new ChannelInitializer<>() {
                @Override
                protected void initChannel(Channel channel) {}
              })) {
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
