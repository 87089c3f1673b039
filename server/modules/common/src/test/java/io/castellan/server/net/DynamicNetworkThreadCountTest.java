package io.castellan.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the limit that a dynamic {@code num.network.threads} puts on the event loops in use. */
class DynamicNetworkThreadCountTest {
  @Test
  void newConnectionsUseNoMoreEventLoopsThanTheLimit() {
    try (NettyTransport transport = NettyTransport.open("limited", 4)) {
      transport.limitEventLoops(2);
      assertEquals(2, loopsInUse(transport));
      transport.limitEventLoops(8);
      assertEquals(4, loopsInUse(transport));
    }
  }

  private static long loopsInUse(NettyTransport transport) {
    return Stream.generate(transport.eventLoops()::next).limit(16).distinct().count();
  }
}
