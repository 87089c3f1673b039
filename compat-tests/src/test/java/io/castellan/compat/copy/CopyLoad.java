package io.castellan.compat.copy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * Two transactional producers that write to an ordinary and a compacted topic, and what they have
 * committed.
 */
final class CopyLoad implements AutoCloseable {
  static final String ORDERS = "orders";
  static final String STATE = "state";
  static final String GROUP = "billing";
  static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final long FAST_PAUSE_MS = 50;
  private static final long SLOW_PAUSE_MS = 700;

  /** A record with everything that a copy must keep. */
  record Entry(
      String topic,
      int partition,
      long offset,
      long timestamp,
      String key,
      @Nullable String value,
      List<Header> headers) {}

  private final Set<Entry> committed = ConcurrentHashMap.newKeySet();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> producers = new ArrayList<>();
  private volatile boolean running = true;

  /** The pause after each commit, which is shorter while the test waits for records. */
  private volatile long pauseMs = SLOW_PAUSE_MS;

  /** Returns once compaction has left gaps. */
  CopyLoad(String bootstrap, int replicas) throws Exception {
    try (Admin admin = admin(bootstrap)) {
      EveryBroker.of(bootstrap).awaitBrokers(replicas);
      admin
          .createTopics(
              List.of(
                  new NewTopic(ORDERS, 4, (short) replicas),
                  new NewTopic(STATE, 2, (short) replicas)
                      .configs(
                          Map.of(
                              "cleanup.policy",
                              "compact",
                              "segment.ms",
                              "1000",
                              "min.cleanable.dirty.ratio",
                              "0"))))
          .all()
          .get();
    }
    List.of(ORDERS, STATE).forEach(EveryBroker.of(bootstrap)::awaitTopic);
    for (String codec : List.of("zstd", "none")) {
      producers.add(threads.submit(() -> produce(bootstrap, codec)));
    }
    awaitMore();
    Set<Entry> first = committed(STATE);
    Await.until("compaction", TIMEOUT, () -> !read(bootstrap, STATE).containsAll(first));
  }

  static Admin admin(String bootstrap) {
    return Admin.create(Map.of("bootstrap.servers", bootstrap));
  }

  static KafkaProducer<String, String> producer(String bootstrap, String codec) {
    var producer =
        new KafkaProducer<>(
            Map.<String, Object>of(
                "bootstrap.servers",
                bootstrap,
                "transactional.id",
                codec,
                "compression.type",
                codec,
                "max.in.flight.requests.per.connection",
                1,
                "retry.backoff.ms",
                20),
            new StringSerializer(),
            new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  private int produce(String bootstrap, String codec) throws Exception {
    int count = 0;
    try (var producer = producer(bootstrap, codec)) {
      for (int round = 0; running; round++) {
        producer.beginTransaction();
        Map<ProducerRecord<String, String>, Future<RecordMetadata>> sent = new HashMap<>();
        for (int i = 0; i < 20; i++, count++) {
          var record =
              new ProducerRecord<>(
                  i % 2 == 0 ? ORDERS : STATE,
                  "key" + count % 31,
                  count % 7 == 0 ? null : codec + count);
          record.headers().add("count", Integer.toString(count).getBytes(UTF_8));
          sent.put(record, producer.send(record));
        }
        producer.flush();
        if (round % 3 == 2) {
          producer.abortTransaction();
          continue;
        }
        producer.commitTransaction();
        for (var each : sent.entrySet()) {
          RecordMetadata at = each.getValue().get();
          committed.add(
              new Entry(
                  at.topic(),
                  at.partition(),
                  at.offset(),
                  at.timestamp(),
                  each.getKey().key(),
                  each.getKey().value(),
                  List.of(each.getKey().headers().toArray())));
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMs));
      }
    }
    return count;
  }

  Set<Entry> committed(String topic) {
    return committed.stream()
        .filter(entry -> entry.topic.equals(topic))
        .collect(Collectors.toSet());
  }

  /** Shortens the pauses until the next {@link #awaitMore} returns. */
  void speedUp() {
    pauseMs = FAST_PAUSE_MS;
  }

  void awaitMore() throws Exception {
    int before = committed.size();
    speedUp();
    Await.until(
        "more records",
        TIMEOUT,
        () -> committed.size() > before + 100 || producers.stream().anyMatch(Future::isDone));
    pauseMs = SLOW_PAUSE_MS;
    if (producers.stream().anyMatch(Future::isDone)) {
      stop();
    }
  }

  void stop() throws Exception {
    running = false;
    for (Future<?> producer : producers) {
      producer.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
  }

  /**
   * Expects every committed record at its offset, but for those that compaction may remove, and no
   * other.
   */
  void expectIn(String bootstrap) {
    assertEquals(committed(ORDERS), read(bootstrap, ORDERS));
    Set<Entry> state = read(bootstrap, STATE);
    assertTrue(committed.containsAll(state));
    assertEquals(latest(committed(STATE)), latest(state));
  }

  private static Map<String, Long> latest(Set<Entry> entries) {
    return entries.stream().collect(Collectors.toMap(Entry::key, Entry::offset, Math::max));
  }

  static Set<Entry> read(String bootstrap, String topic) {
    return consume(bootstrap, topic, false);
  }

  /** Reads the orders as a member of {@link #GROUP}, and commits. */
  static Set<Entry> consume(String bootstrap) {
    return consume(bootstrap, ORDERS, true);
  }

  private static Set<Entry> consume(String bootstrap, String topic, boolean inGroup) {
    Map<String, Object> config =
        new HashMap<>(
            Map.of(
                "bootstrap.servers",
                bootstrap,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "enable.auto.commit",
                false,
                "fetch.max.wait.ms",
                20,
                "allow.auto.create.topics",
                false));
    if (inGroup) {
      config.put("group.id", GROUP);
    }
    Set<Entry> entries = new HashSet<>();
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      Await.until("topic " + topic, TIMEOUT, () -> !consumer.partitionsFor(topic).isEmpty());
      var ends =
          consumer.endOffsets(
              consumer.partitionsFor(topic).stream()
                  .map(info -> new TopicPartition(topic, info.partition()))
                  .toList());
      if (inGroup) {
        consumer.subscribe(List.of(topic));
      } else {
        consumer.assign(ends.keySet());
      }
      Await.until(
          "the end of " + topic,
          TIMEOUT,
          () -> {
            consumer
                .poll(Duration.ofMillis(50))
                .forEach(r ->
                    assertTrue(
                        entries.add(
                            new Entry(
                                topic,
                                r.partition(),
                                r.offset(),
                                r.timestamp(),
                                r.key(),
                                r.value(),
                                List.of(r.headers().toArray())))));
            return consumer.assignment().equals(ends.keySet())
                && ends.entrySet().stream()
                    .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
          });
      if (inGroup) {
        consumer.commitSync();
      }
    }
    return entries;
  }

  static KafkaCluster cluster(Path directory, int brokers) {
    List<String> config = new ArrayList<>(KafkaCluster.LIGHTWEIGHT_CONFIG);
    config.add("log.cleaner.backoff.ms=500");
    return KafkaCluster.kraft(directory, Voters.STATIC, config)
        .add(Roles.COMBINED, 1)
        .add(Roles.BROKER, IntStream.rangeClosed(2, brokers).toArray());
  }

  static String expect(String command, int exitCode, String text) {
    CliToolResult result = CastellanLauncher.tool(command.split(" "));
    String output = result.out() + result.err();
    assertEquals(exitCode, result.exitCode(), output);
    assertTrue(output.contains(text), output);
    return output;
  }

  @Override
  public void close() {
    running = false;
    threads.shutdownNow();
  }
}
