package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OffloadingDnsResolverTest {
  private static final int PORT = 2888;
  private final CountDownLatch dnsMayRespond = new CountDownLatch(1);

  /** Simulates a slow DNS server. */
  private InetAddress[] find(String host) throws UnknownHostException {
    try {
      assertTrue(dnsMayRespond.await(60, TimeUnit.SECONDS));
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    if (host.startsWith("no")) {
      throw new UnknownHostException(host);
    }
    return new InetAddress[] {InetAddress.getByAddress(host, new byte[] {10, 0, 0, 7})};
  }

  @Test
  void slowDnsLookupDoesNotBlockEventLoop() throws Exception {
    try (NettyTransport transport = NettyTransport.open("test", 1);
        OffloadingDnsResolver lookup = new OffloadingDnsResolver(this::find)) {
      EventLoop loop = transport.eventLoops().next();
      Future<InetSocketAddress> known = startLookup(lookup, loop, "zoo1.example.org");
      Future<InetSocketAddress> unknown = startLookup(lookup, loop, "nobody.example.org");
      Future<InetSocketAddress> literal = startLookup(lookup, loop, "10.0.0.9");

      assertEquals("10.0.0.9", literal.get(60, TimeUnit.SECONDS).getAddress().getHostAddress());
      assertFalse(known.isDone());
      dnsMayRespond.countDown();
      assertEquals("10.0.0.7", known.get(60, TimeUnit.SECONDS).getAddress().getHostAddress());
      assertTrue(unknown.await(60, TimeUnit.SECONDS));
      assertTrue(unknown.cause() instanceof UnknownHostException, () -> "" + unknown.cause());
    }
  }

  private static Future<InetSocketAddress> startLookup(
      OffloadingDnsResolver lookup, EventLoop loop, String host) throws Exception {
    return loop.submit(
            () -> lookup.getResolver(loop).resolve(InetSocketAddress.createUnresolved(host, PORT)))
        .get(60, TimeUnit.SECONDS);
  }
}
