package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.metrics.prometheus.PrometheusSample;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests tiered storage on one broker with the directory store. Each record fills a segment. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("both-modes")
class TieredStorageTest {
  private static final String PLUGIN = "io.aiven.kafka.tieredstorage.";
  private static final String PADDING = " ".repeat(700);

  private Path root;
  private Path store;
  private SingleBrokerTestCluster cluster;
  private Admin admin;
  private KafkaProducer<String, String> producer;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    root = dir;
    store = Files.createDirectory(dir.resolve("store"));
    Map<String, String> config = config(store);
    config.put("log.dirs", dir.resolve("a") + "," + dir.resolve("b"));
    cluster = new SingleBrokerTestCluster(dir, config);
    admin = Admin.create(client());
    producer =
        new KafkaProducer<>(
            client("linger.ms", "0"), new StringSerializer(), new StringSerializer());
  }

  @AfterAll
  void stop() {
    producer.close();
    admin.close();
    cluster.close();
  }

  static Map<String, String> config(Path store) {
    Map<String, String> config = new HashMap<>();
    config.put("remote.log.storage.system.enable", "true");
    config.put("remote.log.storage.manager.class.name", PLUGIN + "RemoteStorageManager");
    config.put("rsm.config.storage.backend.class", PLUGIN + "storage.filesystem.FileSystemStorage");
    config.put("rsm.config.storage.root", store.toString());
    config.put("rlmm.config.remote.log.metadata.topic.num.partitions", "1");
    config.put("rlmm.config.remote.log.metadata.topic.replication.factor", "1");
    config.put("remote.log.manager.task.interval.ms", "20");
    config.put("log.retention.check.interval.ms", "20");
    config.put("log.initial.task.delay.ms", "0");
    config.put("transaction.state.log.num.partitions", "1");
    config.put("transaction.state.log.replication.factor", "1");
    config.put("transaction.state.log.min.isr", "1");
    return config;
  }

  @Test
  void readsAndSearchesBothTiersAndDeletesFromBoth() throws Exception {
    TopicPartition partition = create("both");
    long now = System.currentTimeMillis();
    for (long age : new long[] {50, 40, 10, 30, 20}) {
      producer.send(new ProducerRecord<>("both", 0, now - age, null, age + PADDING)).get();
    }
    awaitLocalStart(partition, 4);

    assertEquals(List.of("50", "40", "10", "30", "20"), consume(partition, 5));
    assertEquals(0, offset(partition, OffsetSpec.earliest()));
    assertEquals(3, offset(partition, OffsetSpec.latestTiered()));
    assertEquals(1, offset(partition, OffsetSpec.forTimestamp(now - 45)));
    assertEquals(2, offset(partition, OffsetSpec.maxTimestamp()));

    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(3))).all().get();
    Await.strictly(() -> objects("both").size() == 3);
    assertEquals(4, offset(partition, OffsetSpec.maxTimestamp()));
    assertEquals(List.of("30", "20"), consume(partition, 2));

    admin.deleteTopics(List.of("both")).all().get();
    Await.strictly(() -> objects("both").isEmpty());
  }

  @Test
  void totalRetentionCountsBothTiers() throws Exception {
    TopicPartition partition = create("total");
    produce(partition, 6);
    awaitLocalStart(partition, 5);

    set(partition, "retention.bytes", "2000");

    Await.strictly(() -> objects("total").size() == 2 * 3);
    assertEquals(List.of("3", "4", "5"), consume(partition, 3));
  }

  @Test
  @Tag("slow")
  void hidesRemoteRecordsWhoseAbortMarkerIsInALaterSegment() throws Exception {
    TopicPartition partition = create("txn");
    try (KafkaProducer<String, String> txn =
        new KafkaProducer<>(
            client("transactional.id", "t"), new StringSerializer(), new StringSerializer())) {
      txn.initTransactions();
      txn.beginTransaction();
      for (int i = 0; i < 3; i++) {
        txn.send(new ProducerRecord<>("txn", "aborted" + PADDING)).get();
      }
      assertEquals(-1, offset(partition, OffsetSpec.latestTiered()));
      txn.abortTransaction();
    }
    Await.strictly(() -> offset(partition, OffsetSpec.latest()) == 4);
    awaitLocalStart(partition, 2);
    try (KafkaConsumer<String, String> consumer = consumer(partition)) {
      Await.strictly(() -> {
        assertTrue(consumer.poll(Duration.ofMillis(10)).isEmpty());
        return consumer.position(partition) == 4;
      });
    }

    produce(partition, 2);
    awaitLocalStart(partition, 5);
    assertEquals(List.of("0", "1"), consume(partition, 2));
  }

  @Test
  @Tag("slow")
  void keepsLocalSegmentsAndNamesTheCauseWhileTheStoreIsDown() throws Exception {
    TopicPartition partition = create("down");
    Path away = Files.move(store, root.resolve("unmounted"));
    try {
      produce(partition, 3);
      Await.strictly(() -> String.valueOf(cluster.tieringProblem()).contains(store.toString()));
      double errors = copyErrors();
      Await.strictly(() -> copyErrors() >= errors + 10);
      assertEquals(List.of("0", "1", "2"), consume(partition, 3));
      assertEquals(0, offset(partition, OffsetSpec.earliestLocal()));
    } finally {
      Files.move(away, store);
    }
    awaitLocalStart(partition, 2);
    Await.strictly(() ->
        objects("down").size() == 2 * 3
            && !String.valueOf(cluster.tieringProblem()).contains(store.toString()));
  }

  @Test
  @Tag("slow")
  void missingObjectStopsItsPartitionWithoutSkippingAnOffset() throws Exception {
    TopicPartition partition = create("missing");
    TopicPartition tail = create("tail");
    produce(partition, 3);
    produce(tail, 1);
    awaitLocalStart(partition, 2);
    Path object =
        objects("missing").stream()
            .filter(path -> path.toString().endsWith(".log"))
            .sorted()
            .toList()
            .get(1);
    Path away = Files.move(object, root.resolve("object"));

    try (KafkaConsumer<String, String> consumer = consumer(partition, tail)) {
      List<String> values = new ArrayList<>();
      Set<String> errors = new TreeSet<>();
      Callable<Integer> poll =
          () -> {
            try {
              poll(consumer, values);
            } catch (KafkaException e) {
              errors.add(String.valueOf(e.getMessage()));
            }
            return values.size();
          };
      Await.strictly(() ->
          poll.call() == 2
              && !errors.isEmpty()
              && String.valueOf(cluster.tieringProblem())
                  .contains(object.getFileName().toString()));
      assertEquals(
          Set.of(
              "Encountered corrupt message when fetching offset 1 for topic-partition missing-0"),
          errors);
      assertEquals(1, consumer.position(partition));
      Files.move(away, object);
      Await.strictly(() -> poll.call() == 4);
      assertEquals(List.of("0", "0", "1", "2"), values);
    }
  }

  @Test
  @Tag("slow")
  void keepsBothStartOffsetsOverAMoveAndARestart() throws Exception {
    TopicPartition partition = create("moved");
    produce(partition, 4);
    awaitLocalStart(partition, 3);
    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1))).all().get();
    Await.strictly(() -> objects("moved").size() == 2 * 3);
    Path target = root.resolve(Files.exists(root.resolve("a/moved-0")) ? "b" : "a");
    admin
        .alterReplicaLogDirs(Map.of(new TopicPartitionReplica("moved", 0, 0), target.toString()))
        .all()
        .get();
    Await.strictly(() -> Files.exists(target.resolve("moved-0")));
    assertEquals(List.of("1", "2", "3"), consume(partition, 3));

    // Without its checkpoint the log would start at 0.
    cluster.restart(() -> Files.deleteIfExists(target.resolve("log-start-offset-checkpoint")));

    Await.strictly(() -> offset(partition, OffsetSpec.earliest()) == 1);
    assertEquals(3, offset(partition, OffsetSpec.earliestLocal()));
    assertEquals(List.of("1", "2", "3"), consume(partition, 3));
  }

  @Test
  @Tag("slow")
  void keepsTheObjectsAndTheLogStartWhenTheMetadataIsLost(@TempDir Path dir) throws Exception {
    Path objects = Files.createDirectory(dir.resolve("store"));
    try (SingleBrokerTestCluster own = new SingleBrokerTestCluster(dir, config(objects));
        Admin ownAdmin = Admin.create(Map.of("bootstrap.servers", own.bootstrap()));
        KafkaProducer<String, String> ownProducer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", own.bootstrap()),
                new StringSerializer(),
                new StringSerializer())) {
      TopicPartition partition = new TopicPartition("t", 0);
      ownAdmin.createTopics(List.of(tiered("t"))).all().get();
      for (int i = 0; i < 3; i++) {
        ownProducer.send(new ProducerRecord<>("t", PADDING)).get();
      }
      Await.strictly(() -> offset(ownAdmin, partition, OffsetSpec.earliestLocal()) == 2);

      ownAdmin.deleteTopics(List.of("__remote_log_metadata")).all().get();

      Await.strictly(() -> String.valueOf(own.tieringProblem()).contains("has the offsets 0 to 1"));
      assertEquals(0, offset(ownAdmin, partition, OffsetSpec.earliest()));
      assertEquals(2 * 3, files(objects).size());
    }
  }

  @Test
  @Tag("slow")
  void reportsTheCopyLagWhileTheMetadataIsUnusable(@TempDir Path dir) throws Exception {
    Map<String, String> config = config(Files.createDirectory(dir.resolve("store")));
    config.put("rlmm.config.remote.log.metadata.topic.replication.factor", "2");
    try (SingleBrokerTestCluster own = new SingleBrokerTestCluster(dir, config);
        Admin ownAdmin = Admin.create(Map.of("bootstrap.servers", own.bootstrap()));
        KafkaProducer<String, String> ownProducer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", own.bootstrap()),
                new StringSerializer(),
                new StringSerializer())) {
      ownAdmin.createTopics(List.of(tiered("t"))).all().get();
      for (int i = 0; i < 3; i++) {
        ownProducer.send(new ProducerRecord<>("t", PADDING)).get();
      }

      Await.strictly(() -> metric(own, "remotecopylagsegments") == 2);

      assertTrue(metric(own, "remotecopylagbytes") > 2 * PADDING.length());
      assertEquals(-1, offset(ownAdmin, new TopicPartition("t", 0), OffsetSpec.latestTiered()));
    }
  }

  @Test
  @Tag("slow")
  void keepsAnUploadThatTakesManyTaskIntervals(@TempDir Path dir) throws Exception {
    Path objects = Files.createDirectory(dir.resolve("store"));
    Map<String, String> config = config(objects);
    config.put("remote.log.manager.task.interval.ms", "1");
    config.put("remote.log.manager.copy.max.bytes.per.second", "700");
    try (SingleBrokerTestCluster own = new SingleBrokerTestCluster(dir, config);
        Admin ownAdmin = Admin.create(Map.of("bootstrap.servers", own.bootstrap()));
        KafkaProducer<String, String> ownProducer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", own.bootstrap()),
                new StringSerializer(),
                new StringSerializer())) {
      TopicPartition partition = new TopicPartition("t", 0);
      ownAdmin.createTopics(List.of(tiered("t"))).all().get();
      for (int i = 0; i < 2; i++) {
        ownProducer.send(new ProducerRecord<>("t", PADDING)).get();
      }

      Await.strictly(() -> offset(ownAdmin, partition, OffsetSpec.earliestLocal()) == 1);

      assertEquals(0, offset(ownAdmin, partition, OffsetSpec.forTimestamp(0)));
      assertEquals(3, files(objects).size());
    }
  }

  @Test
  @NeedsZooKeeper
  void refusesToEndTieringInZooKeeperMode() throws Exception {
    TopicPartition partition = create("refusals");
    for (List<String> change :
        List.of(
            List.of("remote.storage.enable", "false", "without deleting remote data"),
            List.of("remote.log.delete.on.disable", "true", "under Zookeeper's mode"),
            List.of("cleanup.policy", "compact", "only supports topics with cleanup.policy=delete"),
            List.of("local.retention.ms", "-1", "must not be -1 as retention.ms"))) {
      Throwable cause =
          assertThrows(ExecutionException.class, () -> set(partition, change.get(0), change.get(1)))
              .getCause();
      String message = assertInstanceOf(InvalidConfigurationException.class, cause).toString();
      assertTrue(message.contains(change.get(2)), message);
    }
  }

  private Map<String, Object> client(String... more) {
    Map<String, Object> config =
        new HashMap<>(Map.of("bootstrap.servers", cluster.bootstrap(), "retry.backoff.ms", "10"));
    for (int i = 0; i < more.length; i += 2) {
      config.put(more[i], more[i + 1]);
    }
    return config;
  }

  private static NewTopic tiered(String topic) {
    return new NewTopic(topic, 1, (short) 1)
        .configs(
            Map.of(
                "remote.storage.enable",
                "true",
                "segment.bytes",
                "1024",
                "local.retention.bytes",
                "1"));
  }

  private TopicPartition create(String topic) throws Exception {
    admin.createTopics(List.of(tiered(topic))).all().get();
    return new TopicPartition(topic, 0);
  }

  private void set(TopicPartition partition, String key, String value) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, partition.topic()),
                List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
        .all()
        .get();
  }

  private void produce(TopicPartition partition, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      producer.send(new ProducerRecord<>(partition.topic(), i + PADDING)).get();
    }
  }

  private long offset(TopicPartition partition, OffsetSpec spec) throws Exception {
    return offset(admin, partition, spec);
  }

  private static long offset(Admin admin, TopicPartition partition, OffsetSpec spec)
      throws Exception {
    return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
  }

  private void awaitLocalStart(TopicPartition partition, long offset) throws Exception {
    Await.strictly(() -> offset(partition, OffsetSpec.earliestLocal()) == offset);
  }

  private KafkaConsumer<String, String> consumer(TopicPartition... partitions) {
    KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            client(
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "none",
                "fetch.max.wait.ms",
                "10"),
            new StringDeserializer(),
            new StringDeserializer());
    consumer.assign(List.of(partitions));
    consumer.seekToBeginning(List.of(partitions));
    return consumer;
  }

  private static List<String> poll(KafkaConsumer<String, String> consumer, List<String> values) {
    consumer.poll(Duration.ofMillis(10)).forEach(record -> values.add(record.value().strip()));
    return values;
  }

  private List<String> consume(TopicPartition partition, int count) throws Exception {
    List<String> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = consumer(partition)) {
      Await.strictly(() -> poll(consumer, values).size() >= count);
    }
    return values;
  }

  private List<Path> objects(String topic) throws IOException {
    return files(store).stream()
        .filter(path -> store.relativize(path).toString().startsWith(topic + "-"))
        .toList();
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).toList();
    } catch (UncheckedIOException e) {
      if (e.getCause() instanceof NoSuchFileException) {
        return files(directory);
      }
      throw e;
    }
  }

  private double copyErrors() {
    return metric(cluster, "remotecopyerrors_total");
  }

  private static double metric(SingleBrokerTestCluster broker, String suffix) {
    return PrometheusSample.scrape(List.of(broker.brokerMetrics())).stream()
        .filter(sample -> sample.name().endsWith(suffix))
        .mapToDouble(PrometheusSample::value)
        .max()
        .orElseThrow();
  }
}
