package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.lane.Clock;
import io.castellan.server.zkclient.StockZooKeeper;
import io.castellan.server.zkclient.ZkServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.jspecify.annotations.Nullable;

/**
 * A test cluster of three in-process brokers on Apache ZooKeeper, with helpers that produce and
 * consume integers in the three-partition topic {@code t}.
 */
final class BrokerTrio implements AutoCloseable {
  static final int PARTITIONS = 3;
  static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final Path dir;
  private final Map<String, String> further;
  private final AtomicReference<@Nullable Throwable> laneFailure = new AtomicReference<>();
  private final Map<Integer, KafkaBroker> brokers = new TreeMap<>();
  private final Map<Integer, Integer> ports = new TreeMap<>();
  private final StockZooKeeper zooKeeper;

  /**
   * Starts ZooKeeper and all brokers.
   *
   * @param further additional server.properties entries for every broker
   */
  BrokerTrio(Path dir, Map<String, String> further) throws Exception {
    this.dir = dir;
    this.further = further;
    zooKeeper = new StockZooKeeper(Files.createDirectory(dir.resolve("zk")));
    for (int id = 0; id < 3; id++) {
      start(id);
    }
  }

  StockZooKeeper zooKeeper() {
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
  void start(int id, UnaryOperator<BrokerConfig> changed) throws Exception {
    Map<String, String> lines = new HashMap<>(further);
    lines.put("broker.id", String.valueOf(id));
    lines.put("listeners", "PLAINTEXT://127.0.0.1:" + ports.getOrDefault(id, 0));
    lines.put("log.dirs", directory(id).toString());
    lines.put("zookeeper.connect", "127.0.0.1:" + zooKeeper.address().getPort());
    lines.put("broker.rack", "rack-" + id);
    lines.put("min.insync.replicas", "2");
    lines.put("controlled.shutdown.retry.backoff.ms", "100");
    KafkaBroker broker =
        KafkaBroker.start(
            changed.apply(BrokerConfig.of(lines)),
            transport -> ZkServers.tcp(transport, List.of(zooKeeper.address())),
            Clock.SYSTEM,
            (lane, broken) -> laneFailure.set(broken),
            () -> laneFailure.set(new AssertionError("all log directories are offline")));
    brokers.put(id, broker);
    ports.put(id, broker.address(0).getPort());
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
   * @param promised collects the acknowledged values
   * @return the next value to produce
   */
  static int produce(KafkaProducer<Integer, Integer> producer, int from, Set<Integer> promised)
      throws Exception {
    List<Future<RecordMetadata>> answers = new ArrayList<>();
    int until = from + 500;
    for (int number = from; number < until; number++) {
      answers.add(producer.send(new ProducerRecord<>("t", number % PARTITIONS, null, number)));
    }
    for (Future<RecordMetadata> answer : answers) {
      answer.get();
    }
    for (int number = from; number < until; number++) {
      promised.add(number);
    }
    return until;
  }

  /** Waits until the ISR size of every partition matches the predicate. */
  static void awaitInSync(Admin admin, IntPredicate size) throws Exception {
    long begun = System.nanoTime();
    while (true) {
      TopicDescription topic = admin.describeTopics(List.of("t")).allTopicNames().get().get("t");
      if (topic != null
          && topic.partitions().stream().allMatch(one -> size.test(one.isr().size()))) {
        return;
      }
      assertTrue(
          System.nanoTime() - begun < LIMIT_NANOS,
          () -> "ISR did not reach the expected size: " + topic);
    }
  }

  /**
   * Creates a topic with one partition per given leader, each replicated to the other two brokers.
   */
  static void create(Admin admin, String topic, int... leaders) throws Exception {
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    for (int leader : leaders) {
      replicas.put(replicas.size(), List.of(leader, (leader + 1) % 3, (leader + 2) % 3));
    }
    await(() -> admin.describeCluster().nodes().get().size() == 3);
    admin.createTopics(List.of(new NewTopic(topic, replicas))).all().get();
  }

  /** Waits until every partition of the topics has all three brokers in its ISR. */
  static void awaitWhole(Admin admin, String... topics) throws Exception {
    await(
        () -> {
          try {
            return admin.describeTopics(List.of(topics)).allTopicNames().get().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .allMatch(partition -> partition.isr().size() == 3);
          } catch (ExecutionException e) {
            if (e.getCause() instanceof UnknownTopicOrPartitionException) {
              return false; // the broker has not received the topic's metadata yet
            }
            throw e;
          }
        });
  }

  /** Waits until the condition holds. */
  static void await(Callable<Boolean> wanted) throws Exception {
    long begun = System.nanoTime();
    while (!wanted.call()) {
      assertTrue(System.nanoTime() - begun < LIMIT_NANOS, "timed out waiting for the condition");
    }
  }

  /** Asserts that the topic contains exactly these values, each once and in order. */
  void assertHolds(Set<Integer> promised) {
    assertEquals(promised, read());
  }

  /** Returns the values in the topic, read with {@code read_committed} isolation. */
  Set<Integer> read() {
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
      long begun = System.nanoTime();
      while (all.stream().anyMatch(one -> consumer.position(one) < ends.getOrDefault(one, 0L))) {
        assertTrue(System.nanoTime() - begun < LIMIT_NANOS, "timed out consuming the topic");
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
