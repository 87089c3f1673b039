package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_3_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TestTopics;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that Castellan and Apache Kafka serve the same topics when one of two log directories
 * disappears under a running broker, is still missing at restart, and then returns.
 */
@ExtendWith(ProcessLeakCheck.class)
class LogDirFailureParityTest {
  private static final List<String> TOPICS = List.of("one", "two");

  static final String EXPECTED_LOG_ERRORS =
      "Log directory is offline|[Pp]artition (is|stays) offline|Cannot serve the partition|A broker"
          + " failed to become leader or follower";

  @Test
  void sameTopicsStayAvailableAsOnApacheKafkaWhenLogDirFails(@TempDir Path root) throws Exception {
    Recordings.assertMatch(
        "kafka/log-dir-failure-3.4.1",
        "? ",
        () -> runScenario(SingleBroker::apache, root.resolve("apache")),
        () -> runScenario(SingleBroker::castellan, root.resolve("castellan")));
  }

  /**
   * In a mixed cluster, the controller must move leadership away from the failed log directory,
   * whether it runs on Castellan or on Apache Kafka.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @ZooKeeperOnly
  void apacheAndCastellanControllersMoveLeadershipAwayFromFailedLogDir(
      boolean castellanIsController, @TempDir Path root) throws Exception {
    String a = Files.createDirectory(root.resolve("a")).toString();
    String b = Files.createDirectory(root.resolve("b")).toString();
    String dirs = "log.dirs=" + a + "," + b;
    try (KafkaCluster cluster =
        KafkaCluster.withZooKeeper(
                root, List.of("auto.leader.rebalance.enable=false"), "minSessionTimeout=1000")
            .add(Roles.BROKER, 0, 1)) {
      KafkaServer other = castellanIsController ? APACHE_3_4 : CASTELLAN;
      cluster.configure(1, dirs);
      cluster.start(castellanIsController ? CASTELLAN : APACHE_3_4, 0);
      cluster.start(other, 1);
      EveryBroker brokers = EveryBroker.of(cluster.bootstrap());
      brokers.awaitBrokers(2);
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
        admin
            .createTopics(List.of(new NewTopic("t", Map.of(0, List.of(1, 0), 1, List.of(1, 0)))))
            .all()
            .get();
      }
      brokers.awaitTopic("t");
      produce(cluster);
      cluster.process(0).expectLogError(EXPECTED_LOG_ERRORS);
      cluster.process(1).expectLogError(EXPECTED_LOG_ERRORS);
      Path failing = root.resolve(Files.exists(root.resolve("a/t-0")) ? "a" : "b");
      Files.move(failing, root.resolve("gone"));
      // the broker detects the failed log directory only when it writes to it
      produce(cluster);
      TestTopics topics = cluster.topics();
      topics.awaitDescribed(
          0, "t", "Leader: 0 Replicas: 1,0 Isr: 0", "Leader: 1 Replicas: 1,0 Isr: 1,0");
      topics.awaitDescribed(
          1, "t", "Leader: 0 Replicas: 1,0 Isr: 0", "Leader: 1 Replicas: 1,0 Isr: 1,0");
      cluster.stop(1);
      Files.move(root.resolve("gone"), failing);
      cluster.start(other, 1);
      brokers.awaitInSync("t");
      cluster.stop(1);
      cluster.stopAll();
    }
  }

  private static void produce(KafkaCluster cluster) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrap(), "linger.ms", 0);
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < 200; i++) {
        producer.send(new ProducerRecord<>("t", i % 2, null, "record " + i)).get();
      }
    }
  }

  private static String runScenario(
      BiFunction<Path, List<String>, SingleBroker> start, Path directory) throws Exception {
    Path a = Files.createDirectories(directory.resolve("a"));
    Path b = Files.createDirectory(directory.resolve("b"));
    List<String> brokerConfig = List.of("log.dirs=" + a + "," + b);
    Path movedAside = directory.resolve("gone");
    StringBuilder transcript = new StringBuilder();
    Path failing;
    try (SingleBroker servers = start.apply(directory, brokerConfig)) {
      for (String topic : TOPICS) {
        RawProtocolTopicCreator.create(servers.kafkaPort(), topic);
      }
      transcript.append("? two directories\n" + produceAndConsume(servers, 0));
      failing = Files.exists(a.resolve("two-0")) ? a : b;
      servers.kafka().expectLogError(EXPECTED_LOG_ERRORS);
      Files.move(failing, movedAside);
      transcript.append("? one disappears\n" + produceAndConsume(servers, 1));
    }
    Files.writeString(failing, "no directory");
    try (SingleBroker servers = start.apply(directory, brokerConfig)) {
      servers.kafka().expectLogError(EXPECTED_LOG_ERRORS);
      transcript.append("? restart without it\n" + produceAndConsume(servers, 1));
    }
    Files.delete(failing);
    Files.move(movedAside, failing);
    try (SingleBroker servers = start.apply(directory, brokerConfig)) {
      transcript.append("? restart with it\n" + produceAndConsume(servers, 0));
    }
    return transcript.toString();
  }

  /** Returns what the broker serves once this many of its log directories are offline. */
  private static String produceAndConsume(SingleBroker servers, int failed) throws Exception {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            servers.bootstrap(),
            "fetch.max.wait.ms",
            10,
            "auto.offset.reset",
            "earliest");
    StringBuilder transcript = new StringBuilder();
    try (Admin admin = Admin.create(config);
        var consumer =
            new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      // The broker detects a failed log directory only when it performs I/O on it.
      write(servers);
      // Kept from the wait, as Apache's restarted controller briefly elects the offline replica.
      List<String> served = new ArrayList<>();
      Await.until(
          failed + " offline log directories",
          () -> {
            served.clear();
            served.addAll(topicsWithLeader(admin));
            return offlineLogDirs(admin) == failed && served.size() == TOPICS.size() - failed;
          });
      for (String topic : served) {
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        var first = consumer.poll(Await.scaledTimeout(60)).iterator().next();
        transcript.append(topic + ": " + first.offset() + " " + first.value() + "\n");
      }
    }
    return transcript + "written " + write(servers) + "\n";
  }

  private static long offlineLogDirs(Admin admin) throws Exception {
    return admin.describeLogDirs(List.of(0)).allDescriptions().get().values().stream()
        .flatMap(directories -> directories.values().stream())
        .filter(directory -> directory.error() != null)
        .count();
  }

  private static List<String> topicsWithLeader(Admin admin) throws Exception {
    return admin.describeTopics(TOPICS).allTopicNames().get().values().stream()
        .filter(topic -> {
          var leader = topic.partitions().get(0).leader();
          return leader != null && !leader.isEmpty();
        })
        .map(TopicDescription::name)
        .sorted()
        .toList();
  }

  /** Sends a record to each topic, without retries, and returns the topics that accepted it. */
  private static List<String> write(SingleBroker servers) throws IOException {
    List<String> written = new ArrayList<>();
    try (RawKafkaConnection connection = new RawKafkaConnection(servers.kafkaPort())) {
      for (String topic : TOPICS) {
        ByteBuf batch = Unpooled.buffer();
        new RecordBatchBuilder(batch)
            .append(System.currentTimeMillis(), null, topic.getBytes(StandardCharsets.UTF_8))
            .finish();
        Produce.Request request =
            new SinglePartitionProduceRequestBuilder(null, -1, topic, Uuid.ZERO, 0, batch)
                .request();
        Produce.Response response =
            connection.sendAndReceive(ApiKey.PRODUCE, 7, request, Produce.Response.class);
        if (response != null && SinglePartitionProduceRequestBuilder.error(response) == 0) {
          written.add(topic);
        }
      }
    }
    return written;
  }
}
