package io.castellan.testkit;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.zookeeper.ZooKeeper;

/**
 * Test helpers that use Apache's Kafka and ZooKeeper clients in the way that an application's own
 * tests would.
 */
final class KafkaTestClients {
  private KafkaTestClients() {}

  static void send(String servers, String topic, String value) throws Exception {
    send(Map.of("bootstrap.servers", servers), topic, value);
  }

  static void send(Map<String, Object> config, String topic, String value) throws Exception {
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(topic, 0, "key", value)).get(60, SECONDS);
    }
  }

  /** Reads from the start of a topic, in a new consumer group, until it has that many values. */
  static List<String> receive(String servers, String topic, int count) {
    Map<String, Object> config = new HashMap<>();
    config.put("bootstrap.servers", servers);
    config.put("group.id", UUID.randomUUID().toString());
    config.put("auto.offset.reset", "earliest");
    config.put("fetch.max.wait.ms", 10);
    List<String> values = new ArrayList<>();
    long deadline = System.nanoTime() + SECONDS.toNanos(60);
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (values.size() < count) {
        assertTrue(System.nanoTime() < deadline, () -> "received only " + values);
        consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
      }
    }
    return values;
  }

  static Admin admin(String servers) {
    return Admin.create(Map.of("bootstrap.servers", servers));
  }

  static ZooKeeper zooKeeper(String connect) throws IOException {
    return new ZooKeeper(connect, 30_000, event -> {});
  }
}
