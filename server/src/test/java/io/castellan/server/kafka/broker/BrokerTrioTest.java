package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.Ports;
import io.castellan.server.kafka.metrics.MetricsHttp;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests replication on three in-process brokers with Apache ZooKeeper and Apache Kafka's clients.
 */
class BrokerTrioTest {
  @TempDir Path dir;
  private BrokerTrio trio;

  @BeforeEach
  void start() throws Exception {
    trio =
        new BrokerTrio(
            dir,
            Map.of(
                "replica.selector.class",
                "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                "replica.lag.time.max.ms",
                "10000"));
  }

  @AfterEach
  void stop() throws IOException {
    trio.close();
  }

  @Test
  void keepsAckedRecordsDuringRollingRestart() throws Exception {
    try (Admin admin = trio.admin();
        KafkaProducer<Integer, Integer> producer = trio.producer()) {
      admin.createTopics(List.of(new NewTopic("t", BrokerTrio.PARTITIONS, (short) 3))).all().get();
      int sent = 0;
      Set<Integer> promised = new ConcurrentSkipListSet<>();
      for (int id : List.of(1, 2, 0)) {
        sent = BrokerTrio.produce(producer, sent, promised);
        trio.stop(id);
        sent = BrokerTrio.produce(producer, sent, promised);
        trio.start(id);
        BrokerTrio.awaitInSync(admin, size -> size == 3);
      }
      sent = BrokerTrio.produce(producer, sent, promised);
      assertEquals(sent, promised.size());
      trio.assertHolds(promised);
    }
  }

  /** Partitions move between fetchers while they are being produced to. */
  @Test
  void keepsReplicatingWhenNumReplicaFetchersChanges() throws Exception {
    Set<Integer> promised = new TreeSet<>();
    ConfigResource all = new ConfigResource(ConfigResource.Type.BROKER, "");
    try (Admin admin = trio.admin();
        KafkaProducer<Integer, Integer> producer = trio.producer()) {
      admin.createTopics(List.of(new NewTopic("t", BrokerTrio.PARTITIONS, (short) 3))).all().get();
      int next = 0;
      for (String fetchers : List.of("2", "3", "1", "2")) {
        ConfigEntry entry = new ConfigEntry("num.replica.fetchers", fetchers);
        admin
            .incrementalAlterConfigs(
                Map.of(all, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))))
            .all()
            .get();
        next = BrokerTrio.produce(producer, next, promised);
      }
      BrokerTrio.awaitInSync(admin, size -> size == 3);
    }
    trio.assertHolds(promised);
  }

  /**
   * That broker restarts first, with an empty disk. If it became leader, the other replicas would
   * truncate to nothing.
   */
  @Test
  void keepsAckedRecordsWhenLastIsrMemberLosesItsDisk() throws Exception {
    Set<Integer> promised = new TreeSet<>();
    try (Admin admin = trio.admin();
        KafkaProducer<Integer, Integer> producer = trio.producer()) {
      admin.createTopics(List.of(new NewTopic("t", BrokerTrio.PARTITIONS, (short) 3))).all().get();
      BrokerTrio.produce(producer, 0, promised);
    }
    List.of(0, 1, 2).forEach(trio::stop);
    try (Stream<Path> files = Files.walk(trio.directory(2))) {
      files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
    }
    for (int id : List.of(2, 1, 0)) {
      trio.start(id);
    }
    try (Admin admin = trio.admin()) {
      BrokerTrio.awaitInSync(admin, size -> size == 3);
    }
    trio.assertHolds(promised);
  }

  @Test
  void deletesTopicWhileOneReplicaIsDown() throws Exception {
    Set<Integer> promised = new TreeSet<>();
    try (Admin admin = trio.admin()) {
      NewTopic topic = new NewTopic("t", BrokerTrio.PARTITIONS, (short) 3);
      admin.createTopics(List.of(topic)).all().get();
      try (KafkaProducer<Integer, Integer> producer = trio.producer()) {
        BrokerTrio.produce(producer, 0, new TreeSet<>());
      } // closed first, or its metadata requests would auto-create the topic again
      trio.stop(2);
      admin.deleteTopics(List.of("t")).all().get();
      BrokerTrio.await(() -> admin.listTopics().names().get().isEmpty());
      trio.start(2);
      // The name can be reused once the last replica is deleted, and no record of the old topic
      // remains.
      BrokerTrio.await(
          () -> {
            try {
              admin.createTopics(List.of(topic)).all().get();
              return true;
            } catch (ExecutionException e) {
              assertInstanceOf(TopicExistsException.class, e.getCause());
              return false;
            }
          });
      BrokerTrio.awaitInSync(admin, size -> size == 3);
      try (KafkaProducer<Integer, Integer> producer = trio.producer()) {
        BrokerTrio.produce(producer, 0, promised);
      }
    }
    trio.assertHolds(promised);
  }

  /** KIP-392: a consumer reads from the replica in its rack, not from the leader. */
  @Test
  void consumerFetchesFromReplicaInItsRack() throws Exception {
    TopicPartition partition = new TopicPartition("near", 0);
    int sent = 500;
    try (Admin admin = trio.admin();
        KafkaProducer<Integer, Integer> producer = trio.producer()) {
      admin.createTopics(List.of(new NewTopic("near", Map.of(0, List.of(0, 1, 2))))).all().get();
      for (int number = 0; number < sent; number++) {
        var unused = producer.send(new ProducerRecord<>("near", 0, null, number));
      }
      producer.flush();
    }
    try (KafkaConsumer<Integer, Integer> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", trio.bootstrap(), "client.rack", "rack-2"),
            new IntegerDeserializer(),
            new IntegerDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      int read = 0;
      long begun = System.nanoTime();
      while (read < sent) {
        assertTrue(
            System.nanoTime() - begun < BrokerTrio.LIMIT_NANOS, "timed out consuming the topic");
        read += consumer.poll(Duration.ofMillis(100)).count();
      }
      assertEquals(
          List.of(2),
          consumer.metrics().entrySet().stream()
              .filter(metric -> metric.getKey().name().equals("preferred-read-replica"))
              .map(metric -> metric.getValue().metricValue())
              .toList());
    }
  }

  /** The reporting broker leads one of the three partitions and has no replica of the others. */
  @Test
  void reportsGroupLagForPartitionsLedByOtherBrokers() throws Exception {
    int metricsPort = Ports.free();
    trio.stop(0);
    System.setProperty(MetricsHttp.PORT_PROPERTY, String.valueOf(metricsPort));
    try {
      trio.start(0);
    } finally {
      System.clearProperty(MetricsHttp.PORT_PROPERTY);
    }
    Map<Integer, List<Integer>> replicas = Map.of(0, List.of(0), 1, List.of(1), 2, List.of(2));
    Map<TopicPartition, OffsetAndMetadata> read = new HashMap<>();
    try (Admin admin = trio.admin();
        KafkaProducer<Integer, Integer> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", trio.bootstrap(), "acks", "1"),
                new IntegerSerializer(),
                new IntegerSerializer())) {
      admin
          .createTopics(
              List.of(new NewTopic("single", replicas).configs(Map.of("min.insync.replicas", "1"))))
          .all()
          .get();
      for (int i = 0; i < 5 * BrokerTrio.PARTITIONS; i++) {
        producer.send(new ProducerRecord<>("single", i % BrokerTrio.PARTITIONS, null, i)).get();
        read.put(new TopicPartition("single", i % BrokerTrio.PARTITIONS), new OffsetAndMetadata(1));
      }
      for (int i = 0; i < 20; i++) {
        admin.alterConsumerGroupOffsets("g" + i, read).all().get();
      }
    }
    List<String> lags =
        MetricsPort.read(metricsPort)
            .lines()
            .filter(line -> line.startsWith("kafka_consumergroup_lag"))
            .toList();
    long groups = lags.stream().map(line -> line.split("\"", 3)[1]).distinct().count();
    assertTrue(groups > 0, "the broker coordinates none of the 20 groups");
    assertEquals(groups * BrokerTrio.PARTITIONS, lags.size(), lags::toString);
    assertTrue(lags.stream().allMatch(line -> line.endsWith(" 4.0")), lags::toString);
  }
}
