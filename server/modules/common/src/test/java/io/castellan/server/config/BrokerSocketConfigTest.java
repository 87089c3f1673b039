package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class BrokerSocketConfigTest {
  private static final Map<String, String> MINIMAL = Map.of("zookeeper.connect", "localhost:2181");

  @Test
  void socketBufferSizeDefaultsToOsValue() {
    Map<String, String> entries = new TreeMap<>(MINIMAL);
    assertEquals(-1, BrokerConfig.of(entries).sockets().sendBufferBytes());

    entries.put("socket.send.buffer.bytes", "102400");

    assertEquals(102_400, BrokerConfig.of(entries).sockets().sendBufferBytes());
  }

  @Test
  void listenBacklogDefaultsToOperatingSystemDefault() {
    Map<String, String> entries = new TreeMap<>(MINIMAL);
    assertEquals(-1, BrokerConfig.of(entries).sockets().backlog());

    entries.put("socket.listen.backlog.size", "50");

    assertEquals(50, BrokerConfig.of(entries).sockets().backlog());
  }

  @Test
  void eventLoopCountDefaultsToCoresMinusOne() {
    assertEquals(1, SocketLimits.eventLoops(null, 1));
    assertEquals(15, SocketLimits.eventLoops(null, 16));
    assertEquals(3, SocketLimits.eventLoops("3", 16));
    assertEquals(
        "-Dcastellan.network.threads: 0 is not a number from 1 to 999",
        assertThrows(ConfigException.class, () -> SocketLimits.eventLoops("0", 16)).getMessage());
  }
}
