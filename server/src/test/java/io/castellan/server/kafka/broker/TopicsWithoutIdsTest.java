package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a broker whose inter-broker protocol version is too old for topic IDs (2.8) or for the new
 * group protocols (3.4).
 */
@NeedsZooKeeper
class TopicsWithoutIdsTest {

  @Test
  void producerCanWriteWhenInterBrokerProtocolPredatesTopicIds(@TempDir Path root)
      throws Exception {
    try (SingleBrokerTestCluster broker =
            new SingleBrokerTestCluster(root, Map.of("inter.broker.protocol.version", "2.7"));
        KafkaProducer<String, String> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", broker.bootstrap()),
                new StringSerializer(),
                new StringSerializer())) {
      assertEquals(
          0, producer.send(new ProducerRecord<>("t", "v")).get(30, TimeUnit.SECONDS).offset());
    }
  }

  /**
   * Without topic IDs, the members of a KIP-848 consumer group would get no assignment, and brokers
   * before 3.4 cannot read the group's records.
   */
  @ParameterizedTest
  @ValueSource(strings = {"2.7", "3.3"})
  void consumerGroupProtocolIsUnsupportedWithOldInterBrokerProtocol(
      String protocol, @TempDir Path root) throws Exception {
    try (SingleBrokerTestCluster broker =
            new SingleBrokerTestCluster(root, Map.of("inter.broker.protocol.version", protocol));
        KafkaConsumer<String, String> consumer =
            new KafkaConsumer<>(
                Map.of(
                    "bootstrap.servers",
                    broker.bootstrap(),
                    "group.id",
                    "g",
                    "group.protocol",
                    "consumer"),
                new StringDeserializer(),
                new StringDeserializer())) {
      consumer.subscribe(List.of("t"));

      assertThrows(
          UnsupportedVersionException.class,
          () -> {
            for (int i = 0; i < 60; i++) {
              consumer.poll(Duration.ofSeconds(1));
            }
          });
    }
  }
}
