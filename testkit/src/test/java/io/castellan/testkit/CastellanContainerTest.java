package io.castellan.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.List;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.testcontainers.DockerClientFactory;

// The "try" warning is suppressed because ZooKeeper.close() declares InterruptedException.
@SuppressWarnings("try")
class CastellanContainerTest {
  @Test
  void containerServesKafkaAndZooKeeperClients() throws Exception {
    String image = System.getProperty("castellan.image");
    assumeTrue(image != null, "Needs a Docker engine and the image: set -Dcastellan.image=NAME");
    assumeTrue(DockerClientFactory.instance().isDockerAvailable(), "There is no Docker engine");

    try (CastellanContainer castellan = new CastellanContainer(String.valueOf(image))) {
      castellan.start();
      KafkaTestClients.send(castellan.bootstrapServers(), "orders", "one");

      assertEquals(
          List.of("one"), KafkaTestClients.receive(castellan.bootstrapServers(), "orders", 1));
      try (ZooKeeper zk = KafkaTestClients.zooKeeper(castellan.zooKeeperConnect())) {
        assertNotNull(zk.exists("/brokers/topics/orders", false));
      }
    }
  }
}
