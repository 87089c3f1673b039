package io.castellan.server.kafka.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.CruiseControlSettings;
import io.castellan.server.kafka.metrics.cruisecontrol.CruiseControlReporter;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads the reporter's records as Cruise Control's sampler does. */
@Tag("both-modes")
class CruiseControlReporterTest {
  private static final String TOPIC = "__CruiseControlMetrics";
  private static final String KEYS = "cruise.control.metrics.";
  private static final Set<Integer> TOPIC_TYPES = Set.of(2, 3, 11, 12, 13, 14, 15);
  private static final int PARTITION_SIZE = 4;

  @TempDir Path dir;
  private final Map<String, String> config =
      new HashMap<>(
          Map.of(
              "metric.reporters",
              CruiseControlSettings.REPORTER,
              KEYS + "reporter.metrics.reporting.interval.ms",
              "200"));

  /** Values by {@code type}, {@code type topic} or {@code type topic-partition}, by time. */
  private final TreeMap<Long, Map<String, Double>> samples = new TreeMap<>();

  @Test
  void everySampleHasAllBrokerMetricsAndMeasuresTheLoad() throws Exception {
    config.put(KEYS + "topic.auto.create", "true");
    config.put(KEYS + "topic.num.partitions", "3");
    config.put(KEYS + "topic.replication.factor", "1");
    config.put(KEYS + "reporter.batch.size", "500");
    config.put("auto.create.topics.enable", "false");
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, config);
        Admin admin = Admin.create(client(broker));
        KafkaProducer<byte[], byte[]> producer =
            new KafkaProducer<>(
                client(broker), new ByteArraySerializer(), new ByteArraySerializer());
        KafkaConsumer<byte[], byte[]> consumer = consumer(broker, 3)) {
      admin.createTopics(List.of(new NewTopic("shop.orders", 1, (short) 1))).all().get();
      poll(consumer, sample -> true);
      producer.send(new ProducerRecord<>("shop.orders", new byte[10_000])).get();
      Map<String, Double> last =
          poll(
              consumer,
              sample ->
                  sample.getOrDefault("4 shop_orders-0", 0.0) > 0
                      && sample.getOrDefault("2 shop_orders", 1.0) == 0
                      && sample.getOrDefault("30", 0.0) > 50);

      Set<String> missing = new TreeSet<>();
      IntStream.rangeClosed(0, 62)
          .filter(type -> type != PARTITION_SIZE && !TOPIC_TYPES.contains(type))
          .forEach(type -> missing.add(Integer.toString(type)));
      missing.removeAll(last.keySet());
      assertEquals(Set.of(), missing);
      double size = value(last, "4 shop_orders-0");
      assertTrue(size > 10_000 && size < 10_100, last::toString);
      double bytesIn = 0;
      for (var sample : samples.tailMap(samples.firstKey(), false).entrySet()) {
        long elapsedMs = sample.getKey() - requireNonNull(samples.lowerKey(sample.getKey()));
        bytesIn += sample.getValue().getOrDefault("2 shop_orders", 0.0) * (double) elapsedMs / 1e3;
      }
      assertEquals(size, bytesIn, size / 2, "the rates add up to the bytes");
      assertTrue(samples.values().stream().anyMatch(each -> each.getOrDefault("5", 0.0) > 0));
      assertTrue(value(last, "5") <= 1 && value(last, "19") <= 1, "CPU and idle share");
      assertTrue(value(last, "23") > 0 && value(last, "35") > 0, "queue and local time of Produce");
      assertTrue(value(last, "35") < value(last, "29"), "local time is a part of the total");
      assertEquals(0, value(last, "32"), "no follower has fetched");
      assertEquals("18000000", topicConfig(admin).get("retention.ms").value());
    }
  }

  @Test
  @Tag("slow")
  void reporterLogsInWithItsOwnKeysAndUpdatesAnExistingTopic() throws Exception {
    Map<String, Object> client = addReporterListener("SASL_PLAINTEXT");
    String plain = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    config.put("sasl.enabled.mechanisms", "PLAIN");
    config.put("listener.name.sasl_plaintext.plain.sasl.jaas.config", plain + "user_cc=\"right\";");
    config.put(KEYS + "reporter.sasl.mechanism", "PLAIN");
    config.put(KEYS + "reporter.sasl.jaas.config", plain + "username=\"cc\" password=\"guess\";");
    config.put(KEYS + "topic.auto.create", "true");
    config.put(KEYS + "topic.num.partitions", "2");
    config.put(KEYS + "topic.retention.ms", "123456");
    try (LoggerCapture log = new LoggerCapture(CruiseControlReporter.class);
        SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, config);
        Admin admin = Admin.create(client)) {
      Await.strictly(() -> log.lines().toString().contains("Cannot report metrics"));
      assertFalse(log.lines().toString().contains("guess"));
      assertTrue(log.lines().toString().contains("broker at 127.0.0.1:"), log.lines()::toString);
      admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();

      config.put(KEYS + "reporter.sasl.jaas.config", plain + "username=\"cc\" password=\"right\";");
      broker.restart();
      awaitSecondPartition(client);
      assertEquals("123456", topicConfig(admin).get("retention.ms").value());
    }
  }

  @Test
  @Tag("slow")
  @SuppressWarnings("try")
  void reporterWithACertificateCreatesItsTopicAgainAfterADeletion() throws Exception {
    Path keys = TestKeyStoreGenerator.make(dir.resolve("keys.p12"), "CN=broker", "ip:127.0.0.1");
    Map<String, Object> client = addReporterListener("SSL");
    for (String prefix : List.of("ssl.", KEYS + "reporter.ssl.")) {
      for (String store : List.of("keystore", "truststore")) {
        config.put(prefix + store + ".location", keys.toString());
        config.put(prefix + store + ".password", TestKeyStoreGenerator.PASSWORD);
        config.put(prefix + store + ".type", "PKCS12");
      }
    }
    config.put("ssl.client.auth", "required");
    config.put(KEYS + "topic.auto.create", "true");
    config.put(KEYS + "topic.num.partitions", "2");
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, config);
        Admin admin = Admin.create(client)) {
      awaitSecondPartition(client);
      Set<Uuid> deleted = topicIds(admin);
      admin.deleteTopics(List.of(TOPIC)).all().get();
      Await.strictly(() -> !deleted.containsAll(topicIds(admin)));
      samples.clear();
      awaitSecondPartition(client);
      assertEquals("18000000", topicConfig(admin).get("retention.ms").value());
    }
  }

  @Test
  @Tag("slow")
  @SuppressWarnings("try")
  void identityProviderThatIsDownDoesNotStopTheBroker() throws Exception {
    addReporterListener("SASL_PLAINTEXT");
    config.put("sasl.enabled.mechanisms", "OAUTHBEARER");
    config.put("listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config", "Module required;");
    config.put(KEYS + "reporter.sasl.mechanism", "OAUTHBEARER");
    config.put(KEYS + "reporter.sasl.login.retry.backoff.max.ms", "100");
    config.put(
        KEYS + "reporter.sasl.login.callback.handler.class",
        "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler");
    config.put(
        KEYS + "reporter.sasl.jaas.config",
        "Module required oauth.client.id=cc oauth.client.secret=s"
            + " oauth.token.endpoint.uri=\"http://127.0.0.1:%d\";".formatted(FreePorts.free()));
    try (LoggerCapture log = new LoggerCapture(CruiseControlReporter.class);
        SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, config)) {
      Await.strictly(() -> log.lines().toString().contains("Cannot obtain an OAUTHBEARER token"));
    }
  }

  /** Returns the config of a client of the broker's other, plaintext listener. */
  private Map<String, Object> addReporterListener(String protocol) {
    String plaintext = "127.0.0.1:" + FreePorts.free();
    String secured = "127.0.0.1:" + FreePorts.free();
    config.put("listeners", "PLAINTEXT://%s,%s://%s".formatted(plaintext, protocol, secured));
    config.put(KEYS + "reporter.bootstrap.servers", secured);
    config.put(KEYS + "reporter.security.protocol", protocol);
    return Map.of("bootstrap.servers", plaintext);
  }

  private static Set<Uuid> topicIds(Admin admin) {
    return admin.listTopics().listings().toCompletionStage().toCompletableFuture().join().stream()
        .map(TopicListing::topicId)
        .collect(Collectors.toSet());
  }

  private void awaitSecondPartition(Map<String, Object> client) throws Exception {
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(client, 2)) {
      poll(consumer, sample -> sample.containsKey("4 " + TOPIC + "-1"));
    }
  }

  @Test
  @Tag("slow")
  void dynamicConfigStartsAndStopsTheReporter() throws Exception {
    config.remove("metric.reporters");
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir, config);
        Admin admin = Admin.create(client(broker));
        KafkaConsumer<byte[], byte[]> consumer = consumer(broker, 1)) {
      assertFalse(isReporterRunning());
      setReporters(admin, CruiseControlSettings.REPORTER);
      poll(consumer, sample -> sample.containsKey("5"));
      assertTrue(isReporterRunning());
      setReporters(admin, "");
      Await.strictly(() -> !isReporterRunning());
    }
  }

  private static boolean isReporterRunning() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().contains("cruise-control-reporter"));
  }

  private static void setReporters(Admin admin, String classes) throws Exception {
    var change =
        new AlterConfigOp(new ConfigEntry("metric.reporters", classes), AlterConfigOp.OpType.SET);
    var allBrokers = new ConfigResource(ConfigResource.Type.BROKER, "");
    admin.incrementalAlterConfigs(Map.of(allBrokers, List.of(change))).all().get();
  }

  @Test
  void requestsAreTimedOnceTheMetricsHaveAReaderAndWaitingIsRemoteTime() throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir);
        KafkaConsumer<byte[], byte[]> consumer = consumer(broker, 1)) {
      broker.logCluster().createTopic(TOPIC, 1, 1, Map.of()).join();
      var _ = broker.brokerMetrics().read().join();
      Await.strictly(() -> {
        consumer.poll(Duration.ofMillis(50));
        return fetchTimes(broker, "RemoteTimeMs").count() > 1;
      });
      assertTrue(fetchTimes(broker, "RemoteTimeMs").max() > 50_000);
      assertTrue(fetchTimes(broker, "LocalTimeMs").min() < 50_000);
    }
  }

  private static SummaryMetricSnapshot fetchTimes(SingleBrokerTestCluster broker, String name) {
    return broker.brokerMetrics().read().join().families().stream()
        .filter(family -> family.name().equals(name))
        .flatMap(family -> family.samples().stream())
        .filter(sample -> sample.labels().equals(MetricLabels.of("request", "FetchConsumer")))
        .map(sample -> (SummaryMetricSnapshot) sample.value())
        .findFirst()
        .orElseThrow();
  }

  private static double value(Map<String, Double> sample, String key) {
    return requireNonNull(sample.get(key), key);
  }

  private static Config topicConfig(Admin admin) throws Exception {
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
    return requireNonNull(admin.describeConfigs(List.of(topic)).all().get().get(topic));
  }

  private static Map<String, Object> client(SingleBrokerTestCluster broker) {
    return Map.of("bootstrap.servers", broker.bootstrap());
  }

  private static KafkaConsumer<byte[], byte[]> consumer(
      SingleBrokerTestCluster broker, int partitions) {
    return consumer(client(broker), partitions);
  }

  private static KafkaConsumer<byte[], byte[]> consumer(
      Map<String, Object> client, int partitions) {
    Map<String, Object> config = new HashMap<>(client);
    config.put("auto.offset.reset", "earliest");
    config.put("allow.auto.create.topics", "false");
    config.put("fetch.max.wait.ms", "100");
    var consumer =
        new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.assign(
        IntStream.range(0, partitions).mapToObj(each -> new TopicPartition(TOPIC, each)).toList());
    return consumer;
  }

  /** Returns the first sample that meets a condition, once two later ones have begun. */
  private Map<String, Double> poll(
      KafkaConsumer<byte[], byte[]> consumer, Predicate<Map<String, Double>> condition)
      throws Exception {
    Supplier<Optional<Map<String, Double>>> found =
        () ->
            samples.values().stream()
                .limit(Math.max(0, samples.size() - 2))
                .filter(condition)
                .findFirst();
    Await.strictly(() -> {
      for (var record : consumer.poll(Duration.ofMillis(50))) {
        decode(record, consumer.assignment().size());
      }
      return found.get().isPresent();
    });
    return found.get().orElseThrow();
  }

  private void decode(ConsumerRecord<byte[], byte[]> record, int partitions) {
    ByteBuffer in = ByteBuffer.wrap(record.value());
    int metricClass = in.get();
    assertEquals(0, in.get(), "version");
    int type = in.get();
    assertEquals(type == PARTITION_SIZE ? 2 : TOPIC_TYPES.contains(type) ? 1 : 0, metricClass);
    assertEquals(record.timestamp(), in.getLong());
    assertEquals(0, in.getInt(), "broker id");
    byte[] topic = new byte[metricClass == 0 ? 0 : in.getInt()];
    in.get(topic);
    String name = new String(topic, UTF_8);
    assertEquals(metricClass == 1 ? name : "0", new String(record.key(), UTF_8));
    assertEquals(Utils.toPositive(Utils.murmur2(record.key())) % partitions, record.partition());
    String key = (type + " " + name + (metricClass == 2 ? "-" + in.getInt() : "")).strip();
    samples.computeIfAbsent(record.timestamp(), time -> new TreeMap<>()).put(key, in.getDouble());
    assertFalse(in.hasRemaining());
  }
}
