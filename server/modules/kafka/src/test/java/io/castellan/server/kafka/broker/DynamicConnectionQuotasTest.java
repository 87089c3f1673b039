package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.config.BrokerConfig;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class DynamicConnectionQuotasTest {
  @Test
  void overrideAppliesOnceItsHostResolves() throws Exception {
    InetAddress address = InetAddress.getByAddress(new byte[] {127, 0, 0, 9});
    BrokerConfig config =
        BrokerConfig.of(
            Map.of(
                "zookeeper.connect", "zk",
                "max.connections.per.ip", "0",
                "max.connections.per.ip.overrides", "app:1"));
    EmbeddedChannel timer = new EmbeddedChannel();
    AtomicInteger lookups = new AtomicInteger();
    DynamicConnectionQuotas limits =
        new DynamicConnectionQuotas(
            config,
            timer.eventLoop(),
            Runnable::run,
            host -> {
              if (lookups.incrementAndGet() < 3) {
                throw new UnknownHostException(host);
              }
              return new InetAddress[] {address};
            });

    passRetryInterval(timer);
    assertNotNull(limits.quotas().tryAcquire(address), "the reason for the refusal");
    passRetryInterval(timer);
    assertNull(limits.quotas().tryAcquire(address));
    passRetryInterval(timer);
    assertEquals(3, lookups.get());
  }

  private static void passRetryInterval(EmbeddedChannel timer) {
    timer.advanceTimeBy(ConnectionQuotaDnsResolver.RETRY_INTERVAL_MS, TimeUnit.MILLISECONDS);
    timer.runScheduledPendingTasks();
  }
}
