package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests that released records come back in the same fetches as on Apache Kafka 4.4.0. */
@ExtendWith(ProcessLeakCheck.class)
class ShareRedeliveryParityTest {
  private static final int RECORDS = 512;
  private static final int DEFAULT_DELIVERY_LIMIT = 5;

  @Test
  @FullMatrix
  void fetchSizesMatchAtTheDefaultDeliveryLimit(@TempDir Path directory) throws Exception {
    try (var apache =
            SingleBroker.kraft(
                ApacheRelease.KAFKA_4_4_0,
                Files.createDirectory(directory.resolve("apache")),
                JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
        var castellan =
            SingleBroker.castellan(
                Files.createDirectory(directory.resolve("castellan")),
                List.of(
                    "share.coordinator.state.topic.replication.factor=1",
                    "share.coordinator.state.topic.min.isr=1",
                    "share.coordinator.state.topic.num.partitions=1"))) {
      assertEquals(fetchSizes(apache.bootstrap()), fetchSizes(castellan.bootstrap()));
    }
  }

  /** Releases every record until it has had all its deliveries. */
  private static List<Integer> fetchSizes(String bootstrap) throws Exception {
    produceOneBatch(bootstrap);
    List<Integer> sizes = new ArrayList<>();
    try (var consumer =
        new KafkaShareConsumer<>(
            Map.of(
                "bootstrap.servers",
                bootstrap,
                "group.id",
                "g",
                "share.acknowledgement.mode",
                "explicit",
                "fetch.max.wait.ms",
                "20"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of("t"));
      int deliveries = 0;
      while (deliveries < RECORDS * DEFAULT_DELIVERY_LIMIT) {
        var records = consumer.poll(Duration.ofSeconds(60));
        assertTrue(records.count() > 0, sizes::toString);
        records.forEach(record -> consumer.acknowledge(record, AcknowledgeType.RELEASE));
        consumer.commitSync();
        sizes.add(records.count());
        deliveries += records.count();
      }
    }
    return sizes;
  }

  private static void produceOneBatch(String bootstrap) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
        var producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrap, "linger.ms", "20000"),
                new StringSerializer(),
                new StringSerializer())) {
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
      for (int i = 0; i < RECORDS; i++) {
        var _ = producer.send(new ProducerRecord<>("t", "v"));
      }
      producer.flush();
      admin.alterShareGroupOffsets("g", Map.of(new TopicPartition("t", 0), 0L)).all().get();
    }
  }
}
