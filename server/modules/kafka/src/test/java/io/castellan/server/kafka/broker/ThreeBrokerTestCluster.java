package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle;
import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.prometheus.PrometheusSample;
import io.castellan.server.zkclient.EmbeddedApacheZooKeeper;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.jspecify.annotations.Nullable;

/**
 * A test cluster of three in-process brokers on Apache ZooKeeper, with helpers that produce and
 * consume integers in the three-partition topic {@code t}.
 */
final class ThreeBrokerTestCluster implements AutoCloseable {
  static final int PARTITIONS = 3;
  static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final Path dir;
  private final Map<String, String> extraConfig;
  private final AtomicReference<@Nullable Throwable> laneFailure = new AtomicReference<>();
  private final Map<Integer, KafkaBroker> brokers = new TreeMap<>();
  private final Map<Integer, Integer> ports = new TreeMap<>();
  private final EmbeddedApacheZooKeeper zooKeeper;

  /**
   * Starts ZooKeeper and all brokers.
   *
   * @param extraConfig additional server.properties entries for every broker
   */
  ThreeBrokerTestCluster(Path dir, Map<String, String> extraConfig) throws Exception {
    this.dir = dir;
    this.extraConfig = extraConfig;
    zooKeeper = new EmbeddedApacheZooKeeper(Files.createDirectory(dir.resolve("zk")));
    for (int id = 0; id < 3; id++) {
      start(id);
    }
    // Not everyBroker(), because the listeners may require a login.
    for (KafkaBroker broker : brokers.values()) {
      Await.strictly("three brokers", () -> broker.logCluster().liveBrokers().size() == 3);
    }
  }

  EmbeddedApacheZooKeeper zooKeeper() {
    return zooKeeper;
  }

  /** Returns a broker's log directory. */
  Path directory(int id) {
    return dir.resolve("kafka-" + id);
  }

  void start(int id) throws Exception {
    start(id, config -> config);
  }

  /** Starts a broker on its existing log directory with a modified config. */
  void start(int id, UnaryOperator<BrokerConfig> configModifier) throws Exception {
    Map<String, String> properties = new HashMap<>(extraConfig);
    properties.put("broker.id", String.valueOf(id));
    int port = ports.computeIfAbsent(id, _ -> FreePorts.free());
    properties.put("listeners", "PLAINTEXT://127.0.0.1:" + port);
    properties.put("log.dirs", directory(id).toString());
    properties.put("zookeeper.connect", "127.0.0.1:" + zooKeeper.address().getPort());
    properties.put("broker.rack", "rack-" + id);
    properties.put("min.insync.replicas", "2");
    properties.put("controlled.shutdown.retry.backoff.ms", "100");
    KafkaBroker broker =
        KafkaBroker.start(
            configModifier.apply(BrokerConfig.of(properties)),
            ZkBrokerLifecycle.connector(
                transport -> ZkClientConnectionConfig.tcp(transport, List.of(zooKeeper.address()))),
            Clock.SYSTEM,
            (lane, failure) -> laneFailure.set(failure),
            () -> laneFailure.set(new AssertionError("all log directories are offline")));
    brokers.put(id, broker);
  }

  KafkaBroker broker(int id) {
    return Objects.requireNonNull(brokers.get(id));
  }

  void stop(int id) {
    KafkaBroker broker = brokers.remove(id);
    if (broker != null) {
      broker.close();
    }
  }

  /** Returns the {@code bootstrap.servers} value for all brokers. */
  String bootstrap() {
    return ports.values().stream()
        .map(port -> "127.0.0.1:" + port)
        .collect(Collectors.joining(","));
  }

  /** Returns the sum of a Prometheus metric's series over all running brokers. */
  double metricSum(String name) {
    return PrometheusSample.scrape(brokers.values().stream().map(KafkaBroker::metrics).toList())
        .stream()
        .filter(sample -> sample.name().equals(name))
        .mapToDouble(PrometheusSample::value)
        .sum();
  }

  /** Returns the barrier for the brokers that are running. */
  EveryBroker everyBroker() {
    return EveryBroker.of(brokers.keySet().stream().map(this::port).toList());
  }

  int port(int id) {
    return broker(id).address(0).getPort();
  }

  Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", bootstrap()));
  }

  /** Returns a producer with {@code acks=all}. */
  KafkaProducer<Integer, Integer> producer() {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", bootstrap(), "acks", "all", "linger.ms", "1"),
        new IntegerSerializer(),
        new IntegerSerializer());
  }

  /**
   * Produces consecutive integers and waits until they are acknowledged.
   *
   * @param acked collects the acknowledged values
   * @return the next value to produce
   */
  static int produce(KafkaProducer<Integer, Integer> producer, int from, Set<Integer> acked)
      throws Exception {
    List<Future<RecordMetadata>> futures = new ArrayList<>();
    int end = from + 500;
    for (int number = from; number < end; number++) {
      futures.add(producer.send(new ProducerRecord<>("t", number % PARTITIONS, null, number)));
      if (number == PARTITIONS - 1) {
        // A broker that is about to lead a new partition may refuse the first batch and accept the
        // second (KIP-360). The first would then be out of order for good.
        producer.flush();
      }
    }
    for (Future<RecordMetadata> future : futures) {
      future.get();
    }
    for (int number = from; number < end; number++) {
      acked.add(number);
    }
    return end;
  }

  void awaitIsrSize(int size) {
    awaitPartitions(partition -> partition.isrNodes().size() == size);
  }

  /** Waits until every broker reports that every partition matches the predicate. */
  void awaitPartitions(Predicate<MetadataResponsePartition> expected) {
    everyBroker()
        .awaitPartitions("t", "the expected state", all -> all.stream().allMatch(expected));
  }

  /**
   * Creates a topic with one partition per given leader, each replicated to the other two brokers.
   */
  static void createTopic(Admin admin, String topic, int... leaders) throws Exception {
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    for (int leader : leaders) {
      replicas.put(replicas.size(), List.of(leader, (leader + 1) % 3, (leader + 2) % 3));
    }
    admin.createTopics(List.of(new NewTopic(topic, replicas))).all().get();
  }

  /** Waits until every partition of the topics has all three brokers in its ISR. */
  void awaitFullIsr(String... topics) {
    List.of(topics).forEach(everyBroker()::awaitInSync);
  }

  /** Asserts that the topic contains exactly these values, each once and in order. */
  void assertTopicContains(Set<Integer> acked) {
    assertEquals(acked, readCommitted());
  }

  /** Returns the values in the topic, read with {@code read_committed} isolation. */
  Set<Integer> readCommitted() {
    Set<Integer> found = new TreeSet<>();
    List<TopicPartition> all = new ArrayList<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      all.add(new TopicPartition("t", partition));
    }
    int[] last = {-1, -1, -1};
    try (KafkaConsumer<Integer, Integer> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", bootstrap(), "isolation.level", "read_committed"),
            new IntegerDeserializer(),
            new IntegerDeserializer())) {
      consumer.assign(all);
      consumer.seekToBeginning(all);
      Map<TopicPartition, Long> ends = consumer.endOffsets(all);
      long startNanos = System.nanoTime();
      while (all.stream()
          .anyMatch(partition -> consumer.position(partition) < ends.getOrDefault(partition, 0L))) {
        assertTrue(System.nanoTime() - startNanos < TIMEOUT_NANOS, "timed out consuming the topic");
        for (ConsumerRecord<Integer, Integer> record : consumer.poll(Duration.ofMillis(100))) {
          assertTrue(record.value() > last[record.partition()], record::toString);
          last[record.partition()] = record.value();
          found.add(record.value());
        }
      }
    }
    return found;
  }

  @Override
  public void close() throws IOException {
    List.copyOf(brokers.keySet()).forEach(this::stop);
    zooKeeper.close();
    assertNull(laneFailure.get());
  }
}
