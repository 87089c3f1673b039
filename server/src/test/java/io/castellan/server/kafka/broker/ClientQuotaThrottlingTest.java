package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.testing.Await;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that clients over their quota are throttled and receive the throttle time. */
@Tag("slow")
class ClientQuotaThrottlingTest {
  private static final int RECORDS = 40;
  private static final ClientQuotaEntity DEFAULT_USER =
      new ClientQuotaEntity(defaultEntity("user"));

  @TempDir Path dir;
  private SingleBrokerTestCluster broker;
  private Admin admin;

  private static Map<String, String> defaultEntity(String type) {
    Map<String, String> byDefault = new HashMap<>();
    byDefault.put(type, null);
    return byDefault;
  }

  @BeforeEach
  void start() throws Exception {
    broker =
        new SingleBrokerTestCluster(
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
    setQuota("producer_byte_rate", 36_000.0);
    assertTrue(produce() > 0);
    broker.restart();
    assertTrue(produce() > 0);
    setQuota("producer_byte_rate", null);
    assertEquals(0, produce());
  }

  @Test
  void quotaForLiteralNameDefaultIsNotTheDefaultQuota() throws Exception {
    String key = "producer_byte_rate";
    ClientQuotaEntity literalUser = new ClientQuotaEntity(Map.of("user", "<default>"));
    ClientQuotaEntity literalClient = new ClientQuotaEntity(Map.of("client-id", "<default>"));
    setQuota(literalUser, key, 36_000.0);
    setQuota(literalClient, key, 37_000.0);
    assertEquals(0, produce());

    setQuota(DEFAULT_USER, key, 38_000.0);
    broker.restart();

    assertEquals(
        Map.of(
            literalUser, Map.of(key, 36_000.0),
            literalClient, Map.of(key, 37_000.0),
            DEFAULT_USER, Map.of(key, 38_000.0)),
        admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
  }

  @Test
  void throttlesConsumerWithoutLosingRecords() throws Exception {
    produce();
    setQuota("consumer_byte_rate", 36_000.0);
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
      assertTrue(maxThrottleTime(consumer.metrics(), "fetch-throttle-time-max") > 0);
    }
  }

  @Test
  void throttlesShareConsumerWithoutRedeliveries() throws Exception {
    produce();
    admin.alterShareGroupOffsets("g", Map.of(new TopicPartition("t", 0), 0L)).all().get();
    setQuota("consumer_byte_rate", 30_000.0);
    Map<String, Object> settings = Map.of("bootstrap.servers", broker.bootstrap(), "group.id", "g");
    try (KafkaShareConsumer<byte[], byte[]> member =
        new KafkaShareConsumer<>(
            settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      member.subscribe(List.of("t"));
      List<Optional<Short>> deliveries = new ArrayList<>();
      Await.strictly(() -> {
        member
            .poll(Duration.ofMillis(100))
            .forEach(record -> deliveries.add(record.deliveryCount()));
        return deliveries.size() >= RECORDS;
      });
      assertEquals(Collections.nCopies(RECORDS, Optional.of((short) 1)), deliveries);
      assertTrue(maxThrottleTime(member.metrics(), "fetch-throttle-time-max") > 0);
    }
  }

  @Test
  void rejectsTopicCreationOverControllerMutationRate() throws Exception {
    setQuota("controller_mutation_rate", 0.01);
    assertEquals(
        Map.of(DEFAULT_USER, Map.of("controller_mutation_rate", 0.01)),
        admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get(60, TimeUnit.SECONDS));
    create("many", 20);
    ExecutionException failure = assertThrows(ExecutionException.class, () -> create("more", 1));
    assertInstanceOf(ThrottlingQuotaExceededException.class, failure.getCause());
  }

  /** The quota is 0.01% of a thread's time, which any producer exceeds. */
  @Test
  void throttlesClientOverRequestPercentage() throws Exception {
    setQuota("request_percentage", 0.01);
    Map<String, Object> settings = Map.of("bootstrap.servers", broker.bootstrap());
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      int sent = 0;
      while (maxThrottleTime(producer.metrics(), "produce-throttle-time-max") == 0) {
        producer.send(new ProducerRecord<>("t", new byte[10_000])).get(60, TimeUnit.SECONDS);
        assertTrue(++sent < 10_000);
      }
    }
    setQuota("request_percentage", null);
    assertEquals(0, produce());
  }

  /** Connections over the rate are closed after a delay, without a response (KIP-612). */
  @Test
  void closesConnectionsOverIpConnectionRate() throws Exception {
    for (String name : List.of("127.0.0.1", "localhost")) {
      ClientQuotaEntity localHost = new ClientQuotaEntity(Map.of(ClientQuotaEntity.IP, name));
      setQuota(localHost, "connection_creation_rate", 1.0);
      int accepted = 0;
      while (getsResponse()) {
        accepted++;
        assertTrue(accepted < 1000, name);
      }
      assertTrue(accepted > 0, name);
      setQuota(localHost, "connection_creation_rate", null);
      assertTrue(getsResponse(), name);
    }
    ClientQuotaEntity unresolvable =
        new ClientQuotaEntity(Map.of(ClientQuotaEntity.IP, "no.invalid"));
    ExecutionException unknown =
        assertThrows(
            ExecutionException.class,
            () -> setQuota(unresolvable, "connection_creation_rate", 1.0));
    assertTrue(
        String.valueOf(unknown.getMessage())
            .endsWith("no.invalid is not a valid IP or resolvable host."),
        unknown::toString);
    setQuota(unresolvable, "connection_creation_rate", null);
  }

  private boolean getsResponse() throws IOException {
    int port = Integer.parseInt(broker.bootstrap().split(":", 2)[1]);
    try (RawKafkaClient client =
        new RawKafkaClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
      client.sendAndReceive(
          ApiVersions.Response.class,
          ApiKey.API_VERSIONS,
          3,
          new ApiVersions.Request("test", "1.0", null, -1));
      return true;
    } catch (EOFException | SocketException closed) {
      return false;
    } catch (AssertionError e) {
      if (e.getCause() instanceof EOFException) {
        return false;
      }
      throw e;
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

  private void setQuota(String key, @Nullable Double rate) throws Exception {
    setQuota(DEFAULT_USER, key, rate);
  }

  private void setQuota(ClientQuotaEntity entity, String key, @Nullable Double rate)
      throws Exception {
    admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    entity, List.of(new ClientQuotaAlteration.Op(key, rate)))))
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
      return maxThrottleTime(producer.metrics(), "produce-throttle-time-max");
    }
  }

  private static double maxThrottleTime(Map<MetricName, ? extends Metric> metrics, String name) {
    return metrics.entrySet().stream()
        .filter(metric -> metric.getKey().name().equals(name))
        .mapToDouble(metric -> (Double) metric.getValue().metricValue())
        .filter(value -> !Double.isNaN(value))
        .max()
        .orElse(0);
  }
}
