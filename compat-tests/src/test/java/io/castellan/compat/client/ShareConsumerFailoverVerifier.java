package io.castellan.compat.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Has share consumers accept the committed records of the last hour, and kills process {@code PID}
 * after a third of them. Arguments: {@code BOOTSTRAP TOPIC GROUP COUNT PID}. Once all are consumed
 * it prints the violations:
 *
 * <pre>
 * lost: [VALUE…]        never delivered
 * twice: [VALUE…]       delivered again after it was accepted
 * unwanted: [VALUE…]    too old, or from an aborted transaction
 * </pre>
 *
 * <p>It needs the 4.4 client library.
 */
public final class ShareConsumerFailoverVerifier {
  private static final int PARTITIONS = 4;
  private static final int MEMBERS = 6;
  private static final int TRANSACTION = 20;
  private static final Duration POLL = Duration.ofMillis(200);
  private static final long QUIET_NANOS = Duration.ofSeconds(3).toNanos();
  private static final long TIMEOUT_NANOS = Duration.ofMinutes(2).toNanos();

  private final String bootstrap;
  private final String topic;
  private final String group;
  private final Set<String> expected = ConcurrentHashMap.newKeySet();
  private final Set<String> accepted = ConcurrentHashMap.newKeySet();

  /**
   * The records that a share consumer acknowledged without getting a confirmation from the broker.
   */
  private final Set<String> unconfirmed = ConcurrentHashMap.newKeySet();

  private final Set<String> redelivered = new ConcurrentSkipListSet<>();
  private final Set<String> unexpected = new ConcurrentSkipListSet<>();
  private final AtomicLong lastNanos = new AtomicLong(System.nanoTime());
  private final long deadlineNanos = System.nanoTime() + TIMEOUT_NANOS;

  private ShareConsumerFailoverVerifier(String bootstrap, String topic, String group) {
    this.bootstrap = bootstrap;
    this.topic = topic;
    this.group = group;
  }

  /** Exits when all records are consumed, or after two minutes. */
  public static void main(String[] args) throws Exception {
    ShareConsumerFailoverVerifier scenario =
        new ShareConsumerFailoverVerifier(args[0], args[1], args[2]);
    scenario.prepare(Integer.parseInt(args[3]));
    scenario.run(ProcessHandle.of(Long.parseLong(args[4])).orElseThrow());
  }

  private Properties clientConfig(String... more) {
    Properties config = new Properties();
    config.put("bootstrap.servers", bootstrap);
    for (int i = 0; i < more.length; i += 2) {
      config.put(more[i], more[i + 1]);
    }
    return config;
  }

  private void prepare(int count) throws Exception {
    try (Admin admin = Admin.create(clientConfig())) {
      admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 1))).all().get();
      admin
          .incrementalAlterConfigs(
              Map.of(
                  new ConfigResource(ConfigResource.Type.GROUP, group),
                  List.of(
                      set("share.isolation.level", "read_committed"),
                      set("share.auto.offset.reset", "by_duration:PT1H"))))
          .all()
          .get();
    }
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            clientConfig("transactional.id", "writer"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      long oldMs = System.currentTimeMillis() - Duration.ofHours(3).toMillis();
      producer.beginTransaction();
      for (int i = 0; i < 10 * PARTITIONS; i++) {
        producer.send(new ProducerRecord<>(topic, i % PARTITIONS, oldMs, "", "old-" + i));
      }
      producer.commitTransaction();
      for (int first = 0; first < count; first += TRANSACTION) {
        boolean commits = first / TRANSACTION % 3 > 0;
        producer.beginTransaction();
        for (int i = first; i < first + TRANSACTION; i++) {
          String value = (commits ? "value-" : "aborted-") + i;
          producer.send(new ProducerRecord<>(topic, i % PARTITIONS, "", value));
          if (commits) {
            expected.add(value);
          }
        }
        if (commits) {
          producer.commitTransaction();
        } else {
          producer.flush();
          producer.abortTransaction();
        }
      }
    }
  }

  private static AlterConfigOp set(String key, String value) {
    return new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
  }

  private void run(ProcessHandle server) throws InterruptedException {
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      Thread thread = new Thread(() -> consume(server));
      thread.start();
      threads.add(thread);
    }
    for (Thread thread : threads) {
      thread.join();
    }
    Set<String> lost = new ConcurrentSkipListSet<>(expected);
    lost.removeAll(accepted);
    lost.removeAll(unconfirmed);
    System.out.println("lost: " + lost);
    System.out.println("twice: " + redelivered);
    System.out.println("unwanted: " + unexpected);
  }

  private boolean isDone() {
    long now = System.nanoTime();
    return now > deadlineNanos
        || (accepted.size() + unconfirmed.size() >= expected.size()
            && now - lastNanos.get() > QUIET_NANOS);
  }

  private void consume(ProcessHandle server) {
    try (KafkaShareConsumer<String, String> consumer =
        new KafkaShareConsumer<>(
            clientConfig(
                "group.id",
                group,
                "share.acknowledgement.mode",
                "explicit",
                "max.poll.records",
                "10"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!isDone()) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        consumer.poll(POLL).forEach(records::add);
        if (!records.isEmpty()) {
          accept(consumer, records);
          if (accepted.size() > expected.size() / 3) {
            // destroying the process again is harmless if it is already dead
            server.destroyForcibly();
          }
        }
      }
    }
  }

  private void accept(
      KafkaShareConsumer<String, String> consumer, List<ConsumerRecord<String, String>> records) {
    lastNanos.set(System.nanoTime());
    for (ConsumerRecord<String, String> record : records) {
      if (!expected.contains(record.value())) {
        unexpected.add(record.value());
      }
      if (accepted.contains(record.value())) {
        redelivered.add(record.value());
      }
      consumer.acknowledge(record);
    }
    Map<Integer, Boolean> outcomes = commit(consumer);
    for (ConsumerRecord<String, String> record : records) {
      if (outcomes.getOrDefault(record.partition(), false)) {
        accepted.add(record.value());
        unconfirmed.remove(record.value());
      } else if (!accepted.contains(record.value())) {
        unconfirmed.add(record.value());
      }
    }
  }

  /** Commits the acknowledgements and returns, per partition, whether that succeeded. */
  private static Map<Integer, Boolean> commit(KafkaShareConsumer<String, String> consumer) {
    Map<Integer, Boolean> outcomes = new ConcurrentHashMap<>();
    try {
      Map<TopicIdPartition, Optional<KafkaException>> all = consumer.commitSync();
      all.forEach((partition, error) -> outcomes.put(partition.partition(), error.isEmpty()));
    } catch (KafkaException brokerDown) {
      outcomes.clear();
    }
    return outcomes;
  }
}
