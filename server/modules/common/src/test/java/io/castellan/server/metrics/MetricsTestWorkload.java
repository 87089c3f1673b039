package io.castellan.server.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.testing.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A test workload that makes a broker report nearly all of its metrics. It keeps a client connected
 * until the workload is closed.
 */
public final class MetricsTestWorkload implements AutoCloseable {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  private final Admin admin;

  /**
   * Sets quotas, produces to topic {@code t}, consumes it as group {@code g} and causes an error.
   */
  public MetricsTestWorkload(String bootstrap) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "client.id", "app");
    admin = Admin.create(config);
    setQuotas();
    List<NewTopic> topic = List.of(new NewTopic(PARTITION.topic(), 1, (short) 1));
    admin.createTopics(topic).all().get();
    assertInstanceOf(
        TopicExistsException.class,
        assertThrows(ExecutionException.class, () -> admin.createTopics(topic).all().get())
            .getCause());
    try (KafkaProducer<byte[], byte[]> producer =
            new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        KafkaConsumer<byte[], byte[]> consumer =
            new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      producer.send(new ProducerRecord<>(PARTITION.topic(), new byte[1000])).get();
      consumer.assign(List.of(PARTITION));
      consumer.seek(PARTITION, 0);
      assertEquals(1, consumer.poll(Duration.ofSeconds(60)).count());
    }
    admin.alterConsumerGroupOffsets("g", Map.of(PARTITION, new OffsetAndMetadata(0))).all().get();
  }

  private void setQuotas() throws Exception {
    List<ClientQuotaAlteration.Op> clientQuotas =
        Stream.of(
                "producer_byte_rate",
                "consumer_byte_rate",
                "request_percentage",
                "controller_mutation_rate")
            .map(key -> new ClientQuotaAlteration.Op(key, 1e9))
            .toList();
    admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "app")),
                    clientQuotas),
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(Map.of(ClientQuotaEntity.IP, "127.0.0.1")),
                    List.of(new ClientQuotaAlteration.Op("connection_creation_rate", 1e6)))))
        .all()
        .get();
    // Quotas take effect asynchronously. Wait until DescribeClientQuotas returns both, which shows
    // that the broker has applied them.
    Await.strictly(
        "both quotas",
        () -> admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().size() >= 2);
  }

  @Override
  public void close() {
    admin.close();
  }
}
