package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.RealTimers;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Broker 2 runs out of file descriptors. Broker 1 runs Apache Kafka, and is the controller. */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@FullMatrix
@RealProcesses("a limit on open files")
class HandoverToApacheTest {
  private static final String EXPECTED_ERRORS =
      "file descriptors|Too many open files|KAFKA_STORAGE_ERROR";

  @TempDir Path directory;

  @Test
  @ZooKeeperOnly
  void inZooKeeperMode() throws Exception {
    List<String> config =
        List.of("inter.broker.protocol.version=3.4", "controlled.shutdown.enable=false");
    try (KafkaCluster cluster = KafkaCluster.withZooKeeper(directory, config)) {
      cluster.add(KafkaCluster.Roles.BROKER, 1, 2);
      cluster.start(KafkaServer.APACHE_3_4, 1);
      cluster.start(KafkaServer.CASTELLAN, 2);
      assertHandsOverAndReturns(cluster.process(2), cluster.port(1));
      cluster.brokers().forEach(cluster::kill);
      cluster.stopAll();
    }
  }

  /** Before 3.7, the controller knows no log directories. */
  @ParameterizedTest
  @ValueSource(strings = {"3.6", "4.1"})
  void inKraftMode(String metadataVersion) throws Exception {
    try (KafkaCluster cluster =
        KafkaCluster.kraft(
            directory, KafkaCluster.Voters.STATIC, KafkaCluster.LIGHTWEIGHT_CONFIG)) {
      cluster.add(KafkaCluster.Roles.COMBINED, 1).add(KafkaCluster.Roles.BROKER, 2);
      cluster.allowError(EXPECTED_ERRORS);
      // A new node asks for the cluster id, in a request that needs 3.7.
      cluster.allowError("DESCRIBE_CLUSTER.*\\n.*Direct-to-controller");
      cluster.format(KafkaServer.CASTELLAN, "--release-version", metadataVersion);
      cluster.start(KafkaServer.APACHE_4_4, 1);
      cluster.start(KafkaServer.CASTELLAN, 2);
      assertHandsOverAndReturns(cluster.process(2), cluster.port(1));
    }
  }

  private static void assertHandsOverAndReturns(TestServer castellan, int apachePort)
      throws Exception {
    castellan.expectLogError(EXPECTED_ERRORS);
    EveryBroker apache = EveryBroker.of(List.of(apachePort));
    apache.awaitBrokers(2);
    Map<String, Object> config = Map.of("bootstrap.servers", "127.0.0.1:" + apachePort);
    ProducerRecord<byte[], byte[]> record = new ProducerRecord<>("t", new byte[1]);
    try (Admin admin = Admin.create(config);
        var producer =
            new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      // Each append opens a new segment.
      NewTopic topic =
          new NewTopic("t", Map.of(0, List.of(2, 1)))
              .configs(Map.of("segment.ms", "1", "min.insync.replicas", "1"));
      admin.createTopics(List.of(topic)).all().get();
      producer.send(record).get();
      producer.send(record).get();

      limitOpenFiles(castellan, 3);
      assertEquals(2, producer.send(record).get().offset());
      apache.awaitPartitions(
          "t", "broker 2 out of sync", all -> all.get(0).isrNodes().equals(List.of(1)));

      limitOpenFiles(castellan, 1024);
      apache.awaitInSync("t");
      Await.eventually(() ->
          admin
              .electLeaders(ElectionType.PREFERRED, Set.of(new TopicPartition("t", 0)))
              .all()
              .get());
      apache.awaitPartitions("t", "broker 2 as the leader", all -> all.get(0).leaderId() == 2);
      assertEquals(3, producer.send(record).get().offset());
    }
  }

  private static void limitOpenFiles(TestServer server, int count) throws InterruptedException {
    try {
      Process limit =
          new ProcessBuilder(
                  "prlimit", "--pid", Long.toString(server.pid()), "--nofile=" + count + ":")
              .start();
      assertEquals(0, limit.waitFor(), "prlimit");
    } catch (IOException e) {
      ThirdParty.require(false, "prlimit is not installed (Debian package util-linux)");
    }
  }
}
