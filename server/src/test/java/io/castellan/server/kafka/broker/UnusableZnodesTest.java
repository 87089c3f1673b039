package io.castellan.server.kafka.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.Metadata;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Znodes that tools and operators write, with well-formed JSON that a broker cannot act on. */
@Tag("slow")
@Timeout(300)
@NeedsZooKeeper
class UnusableZnodesTest {
  private static final String LONG = "x".repeat(40_000);
  private static final String STATE = "/brokers/topics/t/partitions/0/state";

  @TempDir Path directory;

  /** Returns paths, each followed by its data. */
  static Stream<List<String>> znodes() {
    return Stream.of(
        topic("empty", ""),
        topic("negative", "'-1':[0]"),
        topic("sparse", "'2147483647':[0]"),
        topic("twice", "'0':[0,0]"),
        topic("nobody", "'0':[-1]"),
        topic("a b", "'0':[0]"),
        topic("é", "'0':[0]"),
        topic("é".repeat(200), "'0':[0]"),
        topic("y".repeat(300), "'0':[0]"),
        topic(LONG, "'0':[0]"),
        topic("moving", "'0':[0]},'adding_replicas':{'0':[0]},'removing_replicas':{'0':[0]"),
        topic("leaving", "'0':[0]},'removing_replicas':{'0':[0]"),
        List.of("/brokers/topics/deep", "{'partitions':" + "[".repeat(990) + "]".repeat(990) + "}"),
        List.of(
            "/admin/reassign_partitions", partitions("'topic':'t','partition':0,'replicas':[]")),
        List.of(
            "/admin/reassign_partitions",
            partitions("'topic':'t','partition':-1,'replicas':[0,0]")),
        List.of("/admin/preferred_replica_election", partitions("'topic':'','partition':-1")),
        List.of("/admin/delete_topics/" + LONG, ""),
        List.of("/log_dir_event_notification/log_dir_event_1", "{'broker':-5}"),
        List.of(
            STATE,
            "{'controller_epoch':1,'leader':7,'leader_epoch':2147483647,'isr':[]}",
            "/isr_change_notification/isr_change_1",
            partitions("'topic':'t','partition':0")),
        List.of(STATE, "{'controller_epoch':-9,'leader':0,'leader_epoch':-7,'isr':[0,0,9]}"),
        List.of("/brokers/ids/7", "{'version':4,'endpoints':['PLAINTEXT://127.0.0.1:99999']}"),
        List.of("/brokers/ids/8", "{'version':4,'endpoints':[],'rack':'" + LONG + "'}"),
        List.of("/brokers/ids/9", "{'version':4,'endpoints':['ODD://127.0.0.1:0']}"),
        List.of("/brokers/ids/-1", "{'version':4,'endpoints':[]}"),
        config(
            "topics/t",
            "'leader.replication.throttled.replicas':'"
                + "0:1,".repeat(50_000)
                + "0:0','min.insync.replicas':'x'"),
        config("clients/%zz", "'producer_byte_rate':'NaN','request_percentage':'-1'"),
        config("users/u", "'SCRAM-SHA-256':'salt=,iterations=x','consumer_byte_rate':''"),
        config("ips/<default>", "'connection_creation_rate':'1e99'"));
  }

  private static List<String> topic(String name, String partitions) {
    return List.of("/brokers/topics/" + name, "{'version':2,'partitions':{" + partitions + "}}");
  }

  private static String partitions(String partition) {
    return "{'version':1,'partitions':[{" + partition + "}]}";
  }

  private static List<String> config(String entity, String values) {
    return List.of(
        "/config/" + entity,
        "{'version':1,'config':{" + values + "}}",
        "/config/changes/config_change_",
        "{'version':2,'entity_path':'" + entity + "'}");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("znodes")
  void theBrokerKeepsServingAndRestarts(List<String> znodes) throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(directory)) {
      assertServes(broker, "t");
      ZooKeeper zooKeeper = new ZooKeeper(broker.zooKeeperConnect(), 30_000, event -> {});
      try {
        for (int i = 0; i < znodes.size(); i += 2) {
          put(zooKeeper, znodes.get(i), znodes.get(i + 1));
        }
      } finally {
        zooKeeper.close();
      }
      assertServes(broker, "before");
      broker.restart();
      assertServes(broker, "after");
    }
  }

  private static void put(ZooKeeper zooKeeper, String path, String json) throws Exception {
    byte[] data = json.replace('\'', '"').getBytes(UTF_8);
    if (zooKeeper.exists(path, false) == null) {
      zooKeeper.create(
          path,
          data,
          ZooDefs.Ids.OPEN_ACL_UNSAFE,
          path.endsWith("_") ? CreateMode.PERSISTENT_SEQUENTIAL : CreateMode.PERSISTENT);
    } else {
      zooKeeper.setData(path, data, -1);
    }
  }

  private static void assertServes(SingleBrokerTestCluster broker, String topic)
      throws IOException {
    try (RawKafkaClient client =
        new RawKafkaClient(
            new InetSocketAddress(
                InetAddress.getLoopbackAddress(),
                URI.create("//" + broker.bootstrap()).getPort()))) {
      var created =
          new CreateTopics.Request.CreatableTopic(
              topic,
              -1,
              (short) -1,
              List.of(new CreateTopics.Request.CreatableReplicaAssignment(0, List.of(0))),
              List.of());
      assertEquals(
          0,
          client
              .sendAndReceive(
                  CreateTopics.Response.class,
                  ApiKey.CREATE_TOPICS,
                  7,
                  new CreateTopics.Request(List.of(created), 10_000, false))
              .topics()
              .get(0)
              .errorCode());
      assertTrue(
          client
              .sendAndReceive(
                  Metadata.Response.class,
                  ApiKey.METADATA,
                  12,
                  new Metadata.Request(null, false, false, false))
              .topics()
              .stream()
              .anyMatch(listed -> topic.equals(listed.name())));
      assertEquals(
          0,
          client
              .sendAndReceive(
                  DescribeConfigs.Response.class,
                  ApiKey.DESCRIBE_CONFIGS,
                  4,
                  new DescribeConfigs.Request(
                      List.of(
                          new DescribeConfigs.Request.Resource((byte) 2, topic, null),
                          new DescribeConfigs.Request.Resource((byte) 2, "t", null)),
                      true,
                      false))
              .results()
              .get(0)
              .errorCode());
    }
  }
}
