package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests an Apache Kafka broker on Castellan's ZooKeeper, and a Castellan broker on Apache
 * ZooKeeper.
 */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class BrokerZooKeeperInteropTest {
  private final int zooKeeperPort = FreePorts.free();
  private final int kafkaPort = FreePorts.free();
  private final String connect = "127.0.0.1:" + zooKeeperPort;

  @Test
  void apacheBrokerRunsOnCastellanZooKeeper(@TempDir Path directory) throws Exception {
    try (TestServer zooKeeper = CastellanLauncher.zooKeeper(directory, zooKeeperPort);
        TestServer broker =
            ApacheServerLauncher.kafka(ApacheRelease.KAFKA_3_4_1, directory, kafkaPort, connect)) {
      roundTrip();
      broker.stop();
      zooKeeper.stop();
    }
  }

  @Test
  void castellanBrokerRunsOnApacheZooKeeper(@TempDir Path directory) throws Exception {
    try (TestServer zooKeeper =
            ApacheServerLauncher.zooKeeper(
                ApacheRelease.ZOOKEEPER_3_6_3, directory, zooKeeperPort);
        TestServer broker = CastellanLauncher.kafka(directory, kafkaPort, connect)) {
      roundTrip();
      broker.stop();
      zooKeeper.stop();
    }
  }

  private void roundTrip() throws Exception {
    String bootstrap = "127.0.0.1:" + kafkaPort;
    Map<String, Object> config =
        Map.of("bootstrap.servers", bootstrap, "group.id", "g", "auto.offset.reset", "earliest");
    try (Admin admin = Admin.create(config);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        var consumer =
            new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      admin.createTopics(List.of(new NewTopic("t", 3, (short) 1))).all().get();
      for (int partition = 0; partition < 3; partition++) {
        producer.send(new ProducerRecord<>("t", partition, null, "in " + partition)).get();
      }
      consumer.subscribe(List.of("t"));
      List<String> values = new ArrayList<>();
      Await.strictly(
          "three records",
          () -> {
            consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
            return values.size() >= 3;
          });
      assertEquals(List.of("in 0", "in 1", "in 2"), values.stream().sorted().toList());
    }
  }
}
