package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Produces with acks=all to an unreplicated topic that has a partition on every disk, to a
 * replicated topic, and to a new topic in each round, and commits an offset. Like many
 * applications, it creates the topics that it does not find.
 */
final class TopicWorkload implements Workload {
  private final List<Machine> brokers;
  private final Map<String, String> topicConfig;

  TopicWorkload(List<Machine> brokers) {
    this(brokers, Map.of());
  }

  TopicWorkload(List<Machine> brokers, Map<String, String> topicConfig) {
    this.brokers = brokers;
    this.topicConfig = topicConfig;
  }

  @Override
  public void write(Ledger ledger, int round) throws Exception {
    int count = brokers.size();
    List<NewTopic> topics = new ArrayList<>();
    topics.add(topic("single", count * brokers.get(0).volumes.size(), 1));
    if (count > 1) {
      topics.add(topic("replicated", count, count));
    }
    topics.add(topic("round" + round, count, 1));
    List<Future<?>> results = new ArrayList<>();
    KafkaProducer<String, String> producer = producer();
    try (Admin admin = admin()) {
      Set<String> existing = admin.listTopics().names().get();
      for (NewTopic topic : topics) {
        try {
          if (!existing.contains(topic.name())) {
            admin.createTopics(List.of(topic)).all().get();
          }
          producer.partitionsFor(topic.name());
          for (int partition : topic.replicasAssignments().keySet()) {
            results.add(send(producer, topic.name(), partition, ledger));
          }
        } catch (ExecutionException | KafkaException e) {
          results.add(CompletableFuture.failedFuture(e));
        }
      }
      commitOffset(ledger);
    } finally {
      producer.close(Duration.ofMillis(results.isEmpty() ? 0 : TIMEOUT_MS));
    }
    for (Future<?> result : results) {
      result.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void commitOffset(Ledger ledger) {
    String value = ledger.next();
    String group = value.replace("value", "group");
    Map<String, Object> config = clientConfig();
    config.put("group.id", group);
    config.put("enable.auto.commit", false);
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.commitSync(Map.of(new TopicPartition("single", 0), new OffsetAndMetadata(0, value)));
      ledger.acknowledge(value, group);
    }
  }

  private static Future<?> send(
      KafkaProducer<String, String> producer, String topic, int partition, Ledger ledger) {
    String value = ledger.next();
    return producer.send(
        new ProducerRecord<>(topic, partition, null, value),
        (stored, error) -> {
          if (error == null) {
            ledger.acknowledge(value, topic + "-" + partition + "@" + stored.offset());
          }
        });
  }

  private NewTopic topic(String name, int partitions, int replicas) {
    Map<Integer, List<Integer>> assignment = new TreeMap<>();
    for (int partition = 0; partition < partitions; partition++) {
      assignment.put(
          partition,
          IntStream.range(partition, partition + replicas)
              .mapToObj(i -> brokers.get(i % brokers.size()).id)
              .toList());
    }
    Map<String, String> config = new HashMap<>(topicConfig);
    config.put("min.insync.replicas", Integer.toString(replicas / 2 + 1));
    return new NewTopic(name, assignment).configs(config);
  }

  @Override
  public Map<String, String> read() throws Exception {
    Map<String, String> served = new HashMap<>();
    Map<String, Object> config = clientConfig();
    config.put("fetch.max.wait.ms", 50);
    config.put("auto.offset.reset", "earliest");
    try (Admin admin = admin();
        var consumer =
            new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      for (GroupListing group : admin.listGroups().all().get()) {
        admin
            .listConsumerGroupOffsets(group.groupId())
            .partitionsToOffsetAndMetadata()
            .get()
            .values()
            .forEach(offset -> served.put(offset.metadata(), group.groupId()));
      }
      consumer.assign(
          consumer.listTopics().values().stream()
              .flatMap(List::stream)
              .filter(info -> !info.topic().startsWith("_"))
              .map(info -> new TopicPartition(info.topic(), info.partition()))
              .toList());
      Map<TopicPartition, Long> unread = new HashMap<>(consumer.endOffsets(consumer.assignment()));
      for (int polls = 0; !unread.isEmpty(); polls++) {
        assertTrue(polls < 200, () -> "Cannot read up to " + unread);
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(50))) {
          served.merge(
              record.value(),
              record.topic() + "-" + record.partition() + "@" + record.offset(),
              (first, duplicate) -> first + " and " + duplicate);
        }
        unread.entrySet().removeIf(end -> consumer.position(end.getKey()) >= end.getValue());
      }
    }
    return served;
  }

  @Override
  public void checkInSync() throws Exception {
    try (Admin admin = admin()) {
      assertEquals(brokers.size(), admin.describeCluster().nodes().get().size(), "brokers");
      Set<String> names =
          admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
      for (TopicDescription topic : admin.describeTopics(names).allTopicNames().get().values()) {
        for (TopicPartitionInfo partition : topic.partitions()) {
          assertEquals(
              partition.replicas().size(), partition.isr().size(), topic.name() + partition);
        }
      }
    }
  }

  Admin admin() {
    return Admin.create(clientConfig());
  }

  KafkaProducer<String, String> producer() {
    Map<String, Object> config = clientConfig();
    config.put("linger.ms", 0);
    config.put("max.block.ms", TIMEOUT_MS);
    config.put("delivery.timeout.ms", TIMEOUT_MS);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  Map<String, Object> clientConfig() {
    Map<String, Object> config = new HashMap<>();
    config.put(
        "bootstrap.servers",
        brokers.stream().map(broker -> broker.config.get("advertised.listeners")).toList());
    config.put("client.id", "workload");
    config.put("request.timeout.ms", TIMEOUT_MS / 2);
    config.put("default.api.timeout.ms", TIMEOUT_MS);
    config.put("enable.metrics.push", false);
    config.put("metric.reporters", "");
    return config;
  }
}
