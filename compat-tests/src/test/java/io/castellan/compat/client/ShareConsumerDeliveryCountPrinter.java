package io.castellan.compat.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Prints the delivery count of each record that share consumers receive. The consumers accept,
 * release, reject and renew records, and leave the group while they still hold some. The output is
 * the same for every broker that supports share groups. Arguments: {@code BOOTSTRAP TOPIC GROUP}.
 *
 * <p>It needs the Kafka 4.4 client library.
 */
public final class ShareConsumerDeliveryCountPrinter implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(200);
  private static final long TIMEOUT_NANOS = Duration.ofSeconds(60).toNanos();

  private final String bootstrap;
  private final String topic;
  private final String group;
  private final KafkaProducer<String, String> producer;

  private ShareConsumerDeliveryCountPrinter(String bootstrap, String topic, String group) {
    this.bootstrap = bootstrap;
    this.topic = topic;
    this.group = group;
    // A long linger.ms makes the producer put all records sent before a flush into one batch.
    this.producer =
        new KafkaProducer<>(
            clientConfig("linger.ms", "20000"), new StringSerializer(), new StringSerializer());
  }

  public static void main(String[] args) throws Exception {
    try (ShareConsumerDeliveryCountPrinter scenario =
        new ShareConsumerDeliveryCountPrinter(args[0], args[1], args[2])) {
      scenario.run();
    }
  }

  private Properties clientConfig(String... more) {
    Properties config = new Properties();
    config.put("bootstrap.servers", bootstrap);
    for (int i = 0; i < more.length; i += 2) {
      config.put(more[i], more[i + 1]);
    }
    return config;
  }

  private KafkaShareConsumer<String, String> join(String acquireMode) {
    KafkaShareConsumer<String, String> consumer =
        new KafkaShareConsumer<>(
            clientConfig(
                "group.id",
                group,
                "share.acknowledgement.mode",
                "explicit",
                "share.acquire.mode",
                acquireMode,
                "max.poll.records",
                "4"),
            new StringDeserializer(),
            new StringDeserializer());
    consumer.subscribe(List.of(topic));
    return consumer;
  }

  private void run() throws Exception {
    try (Admin admin = Admin.create(clientConfig())) {
      admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
      try (KafkaShareConsumer<String, String> first = join("batch_optimized")) {
        awaitFirstDelivery(first);
        send(10);
        // The share consumer receives the whole batch of ten records, although that exceeds
        // max.poll.records.
        print("first", take(first, 10, ShareConsumerDeliveryCountPrinter::ackTypeByValue));
        print("first again", take(first, 3, (consumer, record) -> AcknowledgeType.ACCEPT));
        send(6);
        print("first keeps", take(first, 6, (consumer, record) -> AcknowledgeType.RENEW));
      }
      try (KafkaShareConsumer<String, String> second = join("record_limit")) {
        print("second", take(second, 6, (consumer, record) -> AcknowledgeType.ACCEPT));
      }
      describe(admin);
    }
  }

  /**
   * Keeps producing records until the share consumer receives one. A new share group starts at the
   * end of the topic, so it skips the records produced before it has started.
   */
  private void awaitFirstDelivery(KafkaShareConsumer<String, String> consumer) {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    List<ConsumerRecord<String, String>> found = new ArrayList<>();
    while (found.isEmpty() && System.nanoTime() < deadline) {
      producer.send(new ProducerRecord<>(topic, "", "begin"));
      producer.flush();
      consumer.poll(POLL).forEach(found::add);
    }
    // The loop above may have produced more than one record. Consume and acknowledge all of them.
    while (!found.isEmpty()) {
      found.forEach(consumer::acknowledge);
      commit(consumer);
      found.clear();
      consumer.poll(POLL).forEach(found::add);
    }
  }

  private void send(int count) {
    for (int i = 0; i < count; i++) {
      producer.send(new ProducerRecord<>(topic, "", String.valueOf(i)));
    }
    producer.flush();
  }

  /** Chooses whether a share consumer accepts, releases, rejects or renews a record. */
  private interface AckPolicy {
    AcknowledgeType of(
        KafkaShareConsumer<String, String> consumer, ConsumerRecord<?, String> record);
  }

  private static AcknowledgeType ackTypeByValue(
      KafkaShareConsumer<String, String> consumer, ConsumerRecord<?, String> record) {
    return switch (Integer.parseInt(record.value()) % 3) {
      case 0 -> AcknowledgeType.ACCEPT;
      case 1 -> AcknowledgeType.RELEASE;
      default -> AcknowledgeType.REJECT;
    };
  }

  /** Consumes {@code count} distinct records and returns the delivery count of each. */
  private static Map<String, Integer> take(
      KafkaShareConsumer<String, String> consumer, int count, AckPolicy policy) {
    Map<String, Integer> taken = new TreeMap<>();
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    while (taken.size() < count && System.nanoTime() < deadline) {
      for (ConsumerRecord<String, String> record : consumer.poll(POLL)) {
        taken.putIfAbsent(record.value(), (int) (short) record.deliveryCount().orElse((short) 0));
        consumer.acknowledge(record, policy.of(consumer, record));
      }
      commit(consumer);
    }
    return taken;
  }

  private static void commit(KafkaShareConsumer<String, String> consumer) {
    Map<TopicIdPartition, Optional<org.apache.kafka.common.KafkaException>> failed =
        new TreeMap<>(java.util.Comparator.comparing(TopicIdPartition::toString));
    consumer
        .commitSync()
        .forEach((partition, error) -> {
          if (error.isPresent()) {
            failed.put(partition, error);
          }
        });
    if (!failed.isEmpty()) {
      System.out.println("not acknowledged: " + failed);
    }
  }

  private static void print(String label, Map<String, Integer> taken) {
    System.out.println(label + ": " + taken);
  }

  private void describe(Admin admin) throws ExecutionException, InterruptedException {
    admin
        .describeShareGroups(List.of(group))
        .all()
        .get()
        .forEach((name, described) -> System.out.println("state: " + described.groupState()));
    System.out.println(
        "partitions: "
            + admin
                .listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(group)
                .get()
                .keySet());
  }

  @Override
  public void close() {
    producer.close();
  }
}
