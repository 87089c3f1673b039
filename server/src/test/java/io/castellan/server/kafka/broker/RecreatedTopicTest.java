package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a topic that is created with the name of a deleted topic. */
@Tag("both-modes")
class RecreatedTopicTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  @TempDir Path dir;

  @Test
  void recreatedTopicKeepsAllRecordsAfterBrokerIsKilled() throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir)) {
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
        create(admin);
        produce(broker, 10);
        admin
            .deleteRecords(Map.of(PARTITION, RecordsToDelete.beforeOffset(5)))
            .all()
            .get(20, TimeUnit.SECONDS);
        assertEquals(List.of("5", "6", "7", "8", "9"), read(broker));
        // Restart cleanly, so that the old topic's log start offset is written to the checkpoint
        // file.
        broker.restart();
        admin.deleteTopics(List.of("t")).all().get(20, TimeUnit.SECONDS);
        create(admin);
      }
      produce(broker, 7);
      broker.restartAsIfKilled();
      assertEquals(List.of("0", "1", "2", "3", "4", "5", "6"), read(broker));
    }
  }

  /**
   * Creates the topic, retrying while a deleted topic with the same name is still being removed.
   */
  private static void create(Admin admin) {
    Await.strictly(
        "the old topic to go",
        () -> {
          try {
            admin
                .createTopics(List.of(new NewTopic("t", 1, (short) 1)))
                .all()
                .get(20, TimeUnit.SECONDS);
            return true;
          } catch (ExecutionException failure) {
            if (failure.getCause() instanceof TopicExistsException) {
              return false;
            }
            throw failure;
          }
        });
  }

  private static void produce(SingleBrokerTestCluster broker, int count) throws Exception {
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", broker.bootstrap()),
            new StringSerializer(),
            new StringSerializer())) {
      for (int i = 0; i < count; i++) {
        producer.send(new ProducerRecord<>("t", String.valueOf(i))).get(20, TimeUnit.SECONDS);
      }
    }
  }

  private static List<String> read(SingleBrokerTestCluster broker) {
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", broker.bootstrap()),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(List.of(PARTITION));
      consumer.seekToBeginning(List.of(PARTITION));
      long end = consumer.endOffsets(List.of(PARTITION)).getOrDefault(PARTITION, 0L);
      List<String> values = new ArrayList<>();
      for (int i = 0; i < 60 && consumer.position(PARTITION) < end; i++) {
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
      }
      return values;
    }
  }
}
