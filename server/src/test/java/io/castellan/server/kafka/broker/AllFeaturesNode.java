package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.Node;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A KRaft node with the console, AMQP, MQTT, tiered storage and the schema registry. */
public final class AllFeaturesNode implements AutoCloseable {
  private final String bootstrap = "127.0.0.1:" + FreePorts.free();
  private final int consolePort = FreePorts.free();
  private final Node node;

  public AllFeaturesNode(Path dir) throws Exception {
    String controller = "127.0.0.1:" + FreePorts.free();
    Map<String, String> config =
        TieredStorageTest.config(Files.createDirectories(dir.resolve("store")));
    Path amqp =
        Files.write(
            dir.resolve("rabbitmq.conf"),
            List.of(
                "castellan.default_ip = 127.0.0.1",
                "mqtt.listeners.tcp = none",
                "web_mqtt.tcp.listener = none",
                "listeners.tcp.1 = " + FreePorts.free(),
                "management.tcp.port = 0",
                "prometheus.return_per_object_metrics = true"));
    config.put("process.roles", "broker,controller");
    config.put("node.id", "1");
    config.put("controller.quorum.voters", "1@" + controller);
    config.put("controller.listener.names", "CONTROLLER");
    config.put("listeners", "PLAINTEXT://" + bootstrap + ",CONTROLLER://" + controller);
    config.put("log.dirs", dir.resolve("logs").toString());
    config.put("castellan.console.listener", "127.0.0.1:" + consolePort);
    config.put("castellan.schema.registry.listener", "127.0.0.1:" + FreePorts.free());
    config.put("castellan.amqp.enable", "true");
    config.put("castellan.mqtt.enable", "true");
    config.put("castellan.amqp.config.file", amqp.toString());
    node = Node.start(KraftConfig.of(config));
  }

  public int consolePort() {
    return consolePort;
  }

  /** Writes a record to a new tiered topic, and reads it once it has left the local disk. */
  public void readFromRemoteSegment() throws Exception {
    Map<String, Object> client = Map.of("bootstrap.servers", bootstrap);
    TopicPartition partition = new TopicPartition("tiered", 0);
    try (Admin admin = Admin.create(client);
        var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer());
        var consumer =
            new KafkaConsumer<>(client, new StringDeserializer(), new StringDeserializer())) {
      NewTopic topic =
          new NewTopic(partition.topic(), 1, (short) 1)
              .configs(Map.of("remote.storage.enable", "true", "local.retention.ms", "1"));
      admin.createTopics(List.of(topic)).all().get();
      producer.send(new ProducerRecord<>(partition.topic(), "value")).get();
      Await.strictly(() ->
          admin
                  .listOffsets(Map.of(partition, OffsetSpec.earliestLocal()))
                  .partitionResult(partition)
                  .get()
                  .offset()
              > 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      assertEquals(1, consumer.poll(Duration.ofSeconds(60)).count());
    }
  }

  @Override
  public void close() {
    node.close();
  }
}
