package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.logging.LoggerCapture;
import io.castellan.testing.FreePorts;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DialerTest {
  private final NettyTransport transport = NettyTransport.open("test", 1);

  @AfterEach
  void close() {
    transport.close();
  }

  @Test
  void slowDnsLookupDoesNotBlockEventLoop() throws Exception {
    CompletableFuture<Void> dnsMayRespond = new CompletableFuture<>();
    Dialer dialer =
        new Dialer(host -> {
          dnsMayRespond.join();
          throw new UnknownHostException(host);
        });
    try (ServerSocket server = listen(1, FreePorts.free())) {
      Future<Channel> named = connect(dialer, "servers.test", server.getLocalPort());
      assertEquals(loopback(1), peer(connect(dialer, "127.0.0.1", server.getLocalPort())));
      assertFalse(named.isDone());
      dnsMayRespond.complete(null);
      assertInstanceOf(UnknownHostException.class, named.await().cause());
    }
  }

  @Test
  void lookupThatOutlastsTheEventLoopFailsQuietly() throws Exception {
    CompletableFuture<Void> dnsMayRespond = new CompletableFuture<>();
    Dialer dialer =
        new Dialer(host -> {
          dnsMayRespond.join();
          throw new UnknownHostException(host);
        });
    Future<Channel> connection = connect(dialer, "servers.test", 0);
    transport.close();
    transport.eventLoops().terminationFuture().await();
    dnsMayRespond.complete(null);
    assertInstanceOf(UnknownHostException.class, connection.await().cause());
    try (LoggerCapture log = new LoggerCapture("io.netty.util.concurrent.DefaultPromise")) {
      Dialer.close(connection);
      assertEquals(List.of(), log.lines());
    }
  }

  @Test
  void skipsAddressesThatAreDownAndMovesOnAtEachReconnect() throws Exception {
    Dialer dialer = new Dialer(host -> new InetAddress[] {loopback(3), loopback(1), loopback(2)});
    int port;
    try (ServerSocket first = listen(1, FreePorts.free());
        ServerSocket second = listen(2, first.getLocalPort())) {
      port = second.getLocalPort();
      for (int expected : new int[] {1, 2, 1}) {
        assertEquals(loopback(expected), peer(connect(dialer, "servers.test", port)));
      }
      try (Socket socket = dialer.open("servers.test", port, 0)) {
        assertEquals(loopback(1), socket.getInetAddress());
      }
    }
    assertTrue(Dialer.isRefusal(connect(dialer, "servers.test", port).await().cause()));
  }

  @Test
  void staysInTheFamilyOfTheFirstAddress() throws Exception {
    Dialer dialer = new Dialer(host -> new InetAddress[] {loopback(1), NetUtil.LOCALHOST6});
    int port;
    try (ServerSocket server = listen(1, FreePorts.free())) {
      port = server.getLocalPort();
      assertEquals(loopback(1), peer(connect(dialer, "servers.test", port)));
      assertFalse(dialer.hasAlternatives());
    }
    assertTrue(Dialer.isRefusal(connect(dialer, "servers.test", port).await().cause()));
  }

  private Future<Channel> connect(Dialer dialer, String host, int port) throws Exception {
    Bootstrap bootstrap =
        new Bootstrap()
            .group(transport.eventLoops())
            .channel(transport.clientChannel())
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {}
                });
    return transport
        .eventLoops()
        .submit(() -> dialer.connect(bootstrap, InetSocketAddress.createUnresolved(host, port)))
        .get(60, TimeUnit.SECONDS);
  }

  private static InetAddress peer(Future<Channel> connection) throws Exception {
    return ((InetSocketAddress) connection.get(60, TimeUnit.SECONDS).remoteAddress()).getAddress();
  }

  private static ServerSocket listen(int host, int port) throws IOException {
    return new ServerSocket(port, 50, loopback(host));
  }

  private static InetAddress loopback(int host) throws UnknownHostException {
    return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) host});
  }
}
