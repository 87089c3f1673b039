package io.castellan.server.kafkaclient;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.ConnectionTimeouts;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

class BrokerClientConnectionTest {
  @Test
  void checksItsTimeoutAtTimesThatAllConnectionsShare() {
    int tickMs = 100_000_000;
    var config =
        new BrokerClientConfig("idle", new ConnectionTimeouts(1, 1, 4 * tickMs, Long.MAX_VALUE), 1);
    long beforeNanos = System.nanoTime();
    var channel = new EmbeddedChannel(new BrokerClientConnection(null, null, config, null));
    long dueNanos = channel.runScheduledPendingTasks() + System.nanoTime();

    assertEquals(
        0,
        Math.IEEEremainder((double) dueNanos, tickMs * 1e6),
        (double) (System.nanoTime() - beforeNanos));
  }
}
