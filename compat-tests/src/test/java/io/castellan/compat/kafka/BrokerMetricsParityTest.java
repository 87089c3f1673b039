package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.JmxClient;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs one workload on Apache Kafka 3.9.2 and on Castellan, and compares their MBeans' values. */
@ExtendWith(ProcessLeakCheck.class)
class BrokerMetricsParityTest {
  private static final List<String> BROKER_CONFIG =
      List.of("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1");

  /**
   * Matches the MBean attributes that the test compares. Their values depend only on the workload,
   * and not on timing or retries.
   */
  private static final Pattern COMPARED =
      Pattern.compile(
          String.join(
              "|",
              ".*name=(MessagesIn|BytesOut|BytesRejected|Failed\\w+Requests|Replication\\w+)PerSec,.*type=BrokerTopicMetrics/Count",
              ".*name=(BytesIn|TotalProduceRequests)PerSec,topic=[a-z]+,type=BrokerTopicMetrics/Count",
              ".*error=(MESSAGE_TOO_LARGE|INVALID_RECORD|TOPIC_ALREADY_EXISTS|OFFSET_OUT_OF_RANGE),.*/Count",
              ".*error=NONE,.*request=(Produce|OffsetCommit|CreateTopics|EndTxn),.*/Count",
              ".*name=TotalTimeMs,request=(Produce|CreateTopics),.*/Count",
              ".*name=(LogEndOffset|LogStartOffset|NumLogSegments),.*",
              ".*name=Size,.*topic=[a-z]+,.*",
              ".*type=(Partition|ReplicaManager|KafkaController|ReplicaFetcherManager|GroupMetadataManager)/(Value|Count)",
              ".*name=BrokerState,.*",
              ".*/offset-commit-count"));

  @Test
  @FullMatrix
  @RealProcesses("MBeans")
  void countersEqualApacheKafkasAfterTheSameWorkload(@TempDir Path dir) throws Exception {
    try (SingleBroker apache =
            SingleBroker.apache(ApacheRelease.KAFKA_3_9_2, dir.resolve("apache"), BROKER_CONFIG);
        SingleBroker castellan =
            SingleBroker.castellan(Files.createDirectory(dir.resolve("castellan")), BROKER_CONFIG);
        JmxClient apacheMBeans = JmxClient.attach(apache.kafka().pid(), "kafka.*:*");
        JmxClient castellanMBeans = JmxClient.attach(castellan.kafka().pid(), "kafka.*:*")) {
      runWorkload(apache.bootstrap());
      runWorkload(castellan.bootstrap());
      Await.until(
          "the MBeans to have equal values",
          Duration.ofSeconds(60),
          () -> {
            List<String> differences =
                differences(apacheMBeans.describe(), castellanMBeans.describe());
            if (!differences.isEmpty()) {
              throw new IllegalStateException(String.join("\n", differences));
            }
            return true;
          });
    }
  }

  private static List<String> differences(
      Map<String, String> apache, Map<String, String> castellan) {
    Set<String> names = new TreeSet<>(castellan.keySet());
    apache.keySet().stream()
        .filter(name -> name.matches(".*(BrokerTopicMetrics|ErrorsPerSec).*"))
        .forEach(names::add);
    names.removeIf(name -> !COMPARED.matcher(name).matches());
    // An idle KRaft controller appends a record twice a second, so these depend on timing.
    String timed = ".*name=(Last(Committed|Applied)Record|EventQueueOperationsStarted).*";
    names.removeIf(name -> MetadataMode.isKraft() && name.matches(timed));
    List<String> differences = new ArrayList<>();
    for (String name : names) {
      // Apache Kafka creates a per-topic meter only at its first event, so a missing meter counts
      // as 0.
      String expected =
          name.contains("BrokerTopicMetrics") ? apache.getOrDefault(name, "0") : apache.get(name);
      if (!number(expected).equals(number(castellan.get(name)))) {
        differences.add(
            name + ": Apache " + number(expected) + ", Castellan " + number(castellan.get(name)));
      }
    }
    if (names.size() < 100) {
      differences.add("only " + names.size() + " values to compare");
    }
    return differences;
  }

  /** Extracts the value from an MBean attribute description of the form "type value". */
  private static String number(@Nullable String description) {
    return String.valueOf(description).replaceFirst(".* ", "");
  }

  private static void runWorkload(String bootstrap) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap);
    try (Admin admin = Admin.create(config)) {
      List<NewTopic> topics =
          List.of(
              new NewTopic("plain", 2, (short) 1),
              new NewTopic("small", 1, (short) 1).configs(Map.of("max.message.bytes", "200")),
              new NewTopic("keyed", 1, (short) 1).configs(Map.of("cleanup.policy", "compact")),
              new NewTopic("txn", 1, (short) 1));
      admin.createTopics(topics).all().get();
      assertThrows(ExecutionException.class, () -> admin.createTopics(topics).all().get());
      awaitLeaders(bootstrap, topics);
      produce(bootstrap);
      consume(bootstrap);
    }
  }

  /** Waits until the partitions accept requests, so that no produce request has to be retried. */
  private static void awaitLeaders(String bootstrap, List<NewTopic> topics) {
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(bootstrap)) {
      for (NewTopic topic : topics) {
        for (int partition = 0; partition < topic.numPartitions(); partition++) {
          consumer.endOffsets(List.of(new TopicPartition(topic.name(), partition)));
        }
      }
    }
  }

  private static void produce(String bootstrap) throws Exception {
    try (KafkaProducer<byte[], byte[]> producer =
        producer(bootstrap, "enable.idempotence", "false")) {
      for (int i = 0; i < 10; i++) {
        producer.send(new ProducerRecord<>("plain", i % 2, null, new byte[100 * i])).get();
      }
      assertThrows(
          ExecutionException.class,
          () -> producer.send(new ProducerRecord<>("small", new byte[1000])).get());
      assertThrows(
          ExecutionException.class,
          () -> producer.send(new ProducerRecord<>("keyed", new byte[10])).get());
    }
    try (KafkaProducer<byte[], byte[]> producer = producer(bootstrap, "transactional.id", "txn")) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("txn", new byte[10])).get();
      producer.commitTransaction();
    }
  }

  private static void consume(String bootstrap) {
    TopicPartition partition = new TopicPartition("plain", 0);
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(bootstrap)) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      assertEquals(5, consumer.poll(Duration.ofSeconds(60)).count());
      consumer.commitSync(Map.of(partition, new OffsetAndMetadata(5)));
      consumer.seek(partition, 99);
      assertThrows(OffsetOutOfRangeException.class, () -> consumer.poll(Duration.ofSeconds(60)));
    }
  }

  private static KafkaProducer<byte[], byte[]> producer(
      String bootstrap, String key, String value) {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", bootstrap, key, value),
        new ByteArraySerializer(),
        new ByteArraySerializer());
  }

  private static KafkaConsumer<byte[], byte[]> consumer(String bootstrap) {
    return new KafkaConsumer<>(
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "group.id",
            "g",
            "enable.auto.commit",
            "false",
            "auto.offset.reset",
            "none"),
        new ByteArrayDeserializer(),
        new ByteArrayDeserializer());
  }
}
