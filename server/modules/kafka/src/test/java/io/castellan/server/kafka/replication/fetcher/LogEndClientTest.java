package io.castellan.server.kafka.replication.fetcher;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.FreePorts;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class LogEndClientTest {
  private static final long TIMEOUT_MS = 30_000;

  @Test
  void aRegisteredBrokerIsCutOffUntilATimeoutAfterItsFirstResponse() throws Exception {
    try (NettyTransport transport = NettyTransport.open("test-io", 1);
        var port = new ServerSocket(FreePorts.free(), 5, InetAddress.getLoopbackAddress())) {
      var client =
          new BrokerClient(
              transport.eventLoops().next(),
              transport,
              Codecs.interpreted(),
              "127.0.0.1",
              port.getLocalPort(),
              new BrokerClientConfig("test", 60_000, 60_000, 1 << 20));
      Map<Integer, BrokerClient> registered = new HashMap<>(Map.of(2, client));
      var clock = new ManualClock();
      var lookup = new LogEndClient(1, TIMEOUT_MS, registered::get, clock);

      var end = lookup.logEnd(2, new TopicPartition("t", 0), 0);
      assertFalse(lookup.isCutOff(2));
      clock.advanceMs(TIMEOUT_MS);
      assertTrue(lookup.isCutOff(2));
      registered.clear();
      assertFalse(lookup.isCutOff(2), "its session has ended");
      registered.put(2, client);

      try (Socket broker = port.accept()) {
        // The response to ApiVersions of a broker that has no API.
        broker.getInputStream().readNBytes(4);
        broker.getOutputStream().write(ByteBuffer.allocate(14).putInt(10).array());
        assertThrows(ExecutionException.class, end::get);
      }
      assertTrue(lookup.isCutOff(2), "it may not know its roles yet");
      clock.advanceMs(TIMEOUT_MS);
      assertFalse(lookup.isCutOff(2));
    }
  }
}
