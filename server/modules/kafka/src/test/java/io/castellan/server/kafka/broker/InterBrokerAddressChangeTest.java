package io.castellan.server.kafka.broker;

import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests changing the inter-broker address of one of three brokers. */
class InterBrokerAddressChangeTest {
  private static final int MOVED = 1;

  @Test
  @Tag("slow")
  void otherBrokersConnectToNewAddress(@TempDir Path dir) throws Exception {
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, Map.of());
        Admin admin = cluster.admin();
        KafkaProducer<Integer, Integer> producer = cluster.producer()) {
      admin
          .createTopics(List.of(new NewTopic("t", ThreeBrokerTestCluster.PARTITIONS, (short) 3)))
          .all()
          .get(60, TimeUnit.SECONDS);
      TreeSet<Integer> acked = new TreeSet<>();
      int next = ThreeBrokerTestCluster.produce(producer, 0, acked);
      int port = FreePorts.free();
      admin
          .incrementalAlterConfigs(
              Map.of(
                  new ConfigResource(ConfigResource.Type.BROKER, "" + MOVED),
                  List.of(
                      new AlterConfigOp(
                          new ConfigEntry("listeners", "PLAINTEXT://127.0.0.1:" + port),
                          AlterConfigOp.OpType.SET))))
          .all()
          .get(60, TimeUnit.SECONDS);
      Await.strictly(() ->
          admin.describeCluster().nodes().get(60, TimeUnit.SECONDS).stream()
              .anyMatch(node -> node.id() == MOVED && node.port() == port));
      next = ThreeBrokerTestCluster.produce(producer, next, acked);
      // Restart the other brokers, so that none of them can rely on an existing connection to the
      // old address.
      for (int id : List.of(0, 2)) {
        cluster.stop(id);
        cluster.start(id);
        cluster.awaitIsrSize(3);
        next = ThreeBrokerTestCluster.produce(producer, next, acked);
      }
      cluster.assertTopicContains(acked);
    }
  }
}
