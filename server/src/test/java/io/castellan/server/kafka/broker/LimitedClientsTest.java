package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that clients over their quota are throttled and receive the throttle time. */
class LimitedClientsTest {
  private static final int RECORDS = 40;
  private static final ClientQuotaEntity EVERYBODY = new ClientQuotaEntity(entry("user"));

  @TempDir Path dir;
  private GroupBroker broker;
  private Admin admin;

  private static Map<String, String> entry(String type) {
    Map<String, String> byDefault = new HashMap<>();
    byDefault.put(type, null);
    return byDefault;
  }

  @BeforeEach
  void start() throws Exception {
    broker =
        new GroupBroker(
            dir,
            Map.of(
                "share.coordinator.state.topic.replication.factor",
                "1",
                "share.coordinator.state.topic.min.isr",
                "1",
                "share.coordinator.state.topic.num.partitions",
                "1"));
    admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
    admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get(60, TimeUnit.SECONDS);
  }

  @AfterEach
  void stop() {
    admin.close();
    broker.close();
  }

  @Test
  void throttlesProducerOverByteRate() throws Exception {
    assertEquals(0, produce());
    limit("producer_byte_rate", 36_000.0);
    assertTrue(produce() > 0);
    broker.restart();
    assertTrue(produce() > 0);
    limit("producer_byte_rate", null);
    assertEquals(0, produce());
  }

  @Test
  void throttlesConsumerWithoutLosingRecords() throws Exception {
    produce();
    limit("consumer_byte_rate", 36_000.0);
    Map<String, Object> settings =
        Map.of("bootstrap.servers", broker.bootstrap(), "max.partition.fetch.bytes", 60_000);
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(new TopicPartition("t", 0)));
      consumer.seekToBeginning(consumer.assignment());
      int count = 0;
      while (count < RECORDS) {
        count += consumer.poll(Duration.ofSeconds(60)).count();
      }
      assertEquals(RECORDS, count);
      assertTrue(throttled(consumer.metrics(), "fetch-throttle-time-max") > 0);
    }
  }

  @Test
  void throttlesShareConsumerWithoutRedeliveries() throws Exception {
    produce();
    admin.alterShareGroupOffsets("g", Map.of(new TopicPartition("t", 0), 0L)).all().get();
    limit("consumer_byte_rate", 30_000.0);
    Map<String, Object> settings = Map.of("bootstrap.servers", broker.bootstrap(), "group.id", "g");
    try (KafkaShareConsumer<byte[], byte[]> member =
        new KafkaShareConsumer<>(
            settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      member.subscribe(List.of("t"));
      List<Optional<Short>> deliveries = new ArrayList<>();
      BrokerTrio.await(
          () -> {
            member.poll(Duration.ofMillis(100)).forEach(one -> deliveries.add(one.deliveryCount()));
            return deliveries.size() >= RECORDS;
          });
      assertEquals(Collections.nCopies(RECORDS, Optional.of((short) 1)), deliveries);
      assertTrue(throttled(member.metrics(), "fetch-throttle-time-max") > 0);
    }
  }

  @Test
  void rejectsTopicCreationOverControllerMutationRate() throws Exception {
    limit("controller_mutation_rate", 0.01);
    assertEquals(
        Map.of(EVERYBODY, Map.of("controller_mutation_rate", 0.01)),
        admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get(60, TimeUnit.SECONDS));
    create("many", 20);
    ExecutionException refused = assertThrows(ExecutionException.class, () -> create("more", 1));
    assertInstanceOf(ThrottlingQuotaExceededException.class, refused.getCause());
  }

  /** Producing takes more than 0.01% of a thread. */
  @Test
  void throttlesClientOverRequestPercentage() throws Exception {
    limit("request_percentage", 0.01);
    Map<String, Object> settings = Map.of("bootstrap.servers", broker.bootstrap());
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      int sent = 0;
      while (throttled(producer.metrics(), "produce-throttle-time-max") == 0) {
        producer.send(new ProducerRecord<>("t", new byte[10_000])).get(60, TimeUnit.SECONDS);
        assertTrue(++sent < 10_000);
      }
    }
    limit("request_percentage", null);
    assertEquals(0, produce());
  }

  /** Connections over the rate are closed after a delay, without a response (KIP-612). */
  @Test
  void closesConnectionsOverIpConnectionRate() throws Exception {
    for (String name : List.of("127.0.0.1", "localhost")) {
      ClientQuotaEntity here = new ClientQuotaEntity(Map.of(ClientQuotaEntity.IP, name));
      limit(here, "connection_creation_rate", 1.0);
      int answered = 0;
      while (isAnswered()) {
        answered++;
        assertTrue(answered < 1000, name);
      }
      assertTrue(answered > 0, name);
      limit(here, "connection_creation_rate", null);
      assertTrue(isAnswered(), name);
    }
    ClientQuotaEntity nobody = new ClientQuotaEntity(Map.of(ClientQuotaEntity.IP, "no.invalid"));
    ExecutionException unknown =
        assertThrows(
            ExecutionException.class, () -> limit(nobody, "connection_creation_rate", 1.0));
    assertTrue(
        String.valueOf(unknown.getMessage())
            .endsWith("no.invalid is not a valid IP or resolvable host."),
        unknown::toString);
    limit(nobody, "connection_creation_rate", null);
  }

  private boolean isAnswered() throws IOException {
    int port = Integer.parseInt(broker.bootstrap().split(":", 2)[1]);
    try (WireClient client =
        new WireClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
      client.ask(
          ApiVersions.Response.class,
          ApiKey.API_VERSIONS,
          3,
          new ApiVersions.Request("test", "1.0", null, -1));
      return true;
    } catch (EOFException | SocketException closed) {
      return false;
    }
  }

  private void create(String topic, int partitions) throws Exception {
    admin
        .createTopics(
            List.of(new NewTopic(topic, partitions, (short) 1)),
            new CreateTopicsOptions().retryOnQuotaViolation(false))
        .all()
        .get(60, TimeUnit.SECONDS);
  }

  private void limit(String key, @Nullable Double rate) throws Exception {
    limit(EVERYBODY, key, rate);
  }

  private void limit(ClientQuotaEntity whom, String key, @Nullable Double rate) throws Exception {
    admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(whom, List.of(new ClientQuotaAlteration.Op(key, rate)))))
        .all()
        .get(60, TimeUnit.SECONDS);
  }

  /** Produces 400 kB and returns the maximum throttle time. */
  private double produce() throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", broker.bootstrap());
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int i = 0; i < RECORDS; i++) {
        producer.send(new ProducerRecord<>("t", new byte[10_000]));
      }
      producer.flush();
      return throttled(producer.metrics(), "produce-throttle-time-max");
    }
  }

  private static double throttled(Map<MetricName, ? extends Metric> metrics, String name) {
    return metrics.entrySet().stream()
        .filter(metric -> metric.getKey().name().equals(name))
        .mapToDouble(metric -> (Double) metric.getValue().metricValue())
        .filter(value -> !Double.isNaN(value))
        .max()
        .orElse(0);
  }
}
