package io.castellan.server.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReadyFileTest {
  @Test
  void readyFileListsPidAndZooKeeperAndKafkaAddresses() {
    ZooCfg zooKeeper = ZooCfg.of(Map.of("dataDir", "/data", "clientPort", "2181"), Map.of());
    BrokerConfig broker =
        BrokerConfig.of(
            Map.of(
                "zookeeper.connect", "localhost:2181",
                "listeners", "OUTSIDE://:9092,INSIDE://kafka-1:9093",
                "listener.security.protocol.map", "OUTSIDE:PLAINTEXT,INSIDE:PLAINTEXT",
                "inter.broker.listener.name", "INSIDE"));

    assertEquals(
        "7\nZooKeeper plaintext 127.0.0.1 2181\nKafka plaintext kafka-1 9093\n",
        ReadyFile.contents(7, zooKeeper, broker));
  }

  @Test
  void omitsListenerConfiguredWithPortZero() {
    ZooCfg zooKeeper = ZooCfg.of(Map.of("dataDir", "/data", "clientPort", "0"), Map.of());

    assertEquals("7\n", ReadyFile.contents(7, zooKeeper, null));
  }
}
