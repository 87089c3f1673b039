package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.server.Node;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.broker.RawKafkaClient;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Creating a topic sends no config change notification, so each broker has to read the config. */
@Tag("slow")
class NewTopicConfigTest {
  private static final int BYTES_PER_SECOND = 200_000;
  @TempDir Path directory;

  @Test
  void brokerWithoutAReplicaKnowsTheConfigEvenIfItsZooKeeperServerLags() throws Exception {
    try (Closer closer = new Closer()) {
      TestEnsemble ensemble =
          closer.add(new TestEnsemble(directory, 2, 1)).with("tickTime", "2000");
      ensemble.start(1);
      ensemble.start(2);
      long leader = ensemble.awaitLeader();
      var proxy =
          closer.add(new BandwidthLimitingProxy(ensemble.quorumPort(leader), BYTES_PER_SECOND));
      ensemble.withQuorumProxy(leader, proxy.port()).start(3);
      ensemble.awaitLeader();
      int controllerPort = FreePorts.free();
      int port = FreePorts.free();
      closer.add(broker(1, controllerPort, ensemble.port(leader)));
      closer.add(broker(2, port, ensemble.port(3)));
      Admin admin =
          closer.add(Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + controllerPort)));
      admin.describeCluster().nodes().get();
      RawKafkaClient client =
          closer.add(
              new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));

      closer
          .add(ensemble.client(leader))
          .create(
              "/backlog",
              new byte[3 * BYTES_PER_SECOND],
              ZooDefs.Ids.OPEN_ACL_UNSAFE,
              CreateMode.PERSISTENT);
      NewTopic topic =
          new NewTopic("t", Map.of(0, List.of(1))).configs(Map.of("retention.ms", "-1"));
      admin.createTopics(List.of(topic)).all().get();

      Await.strictly("broker 2 to know the topic", () -> !retention(client).isEmpty());
      assertEquals("-1", retention(client).get(0).value());
    }
  }

  private Node broker(int id, int port, int zooKeeperPort) throws Exception {
    return Node.start(
        null,
        BrokerConfig.of(
            Map.of(
                "broker.id",
                Integer.toString(id),
                "listeners",
                "PLAINTEXT://127.0.0.1:" + port,
                "log.dirs",
                directory.resolve("broker" + id).toString(),
                "zookeeper.connect",
                "127.0.0.1:" + zooKeeperPort)));
  }

  private static List<DescribeConfigs.Response.ResourceResult> retention(RawKafkaClient client) {
    var topic =
        new DescribeConfigs.Request.Resource(
            ConfigResource.Type.TOPIC.id(), "t", List.of("retention.ms"));
    try {
      return client
          .sendAndReceive(
              DescribeConfigs.Response.class,
              ApiKey.DESCRIBE_CONFIGS,
              1,
              new DescribeConfigs.Request(List.of(topic), false, false))
          .results()
          .get(0)
          .configs();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
