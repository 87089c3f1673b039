package io.castellan.compat.copy;

import static io.castellan.compat.copy.CopyLoad.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Repartitioned;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two instances of an exactly-once Streams application shuffle their input, drop what they have
 * seen, and pass on the rest. They are backed up under load, and each backup is restored into a new
 * cluster. There the application must bring every restored input to the output. It would not if a
 * group, a changelog or a purge were ahead of the output.
 */
@FullMatrix
@ExtendWith(ProcessLeakCheck.class)
class StreamsBackupTest {
  private static final int BACKUPS = 20;
  private static final int COMMIT_INTERVAL_MS = 5_000;
  private static final Duration TIMEOUT = Await.scaledTimeout(90);

  @TempDir Path root;

  @Test
  void everyRestoreRunsOnToTheRightResult() throws Exception {
    Path store = Files.createDirectory(root.resolve("backups"));
    try (KafkaCluster cluster = CopyLoad.cluster(root.resolve("old"), 1);
        Closer running = new Closer()) {
      cluster.startAll(KafkaServer.CASTELLAN);
      try (Admin admin = cluster.admin()) {
        admin
            .createTopics(
                List.of(new NewTopic("input", 4, (short) 1), new NewTopic("output", 2, (short) 1)))
            .all()
            .get();
      }
      startLoad(cluster.bootstrap(), running);
      for (String instance : List.of("first", "second")) {
        running.add(application(cluster.bootstrap(), instance, COMMIT_INTERVAL_MS)).start();
      }
      Await.until("output", TIMEOUT, () -> !read(cluster.bootstrap(), "output").isEmpty());
      for (int number = 1; number <= BACKUPS; number++) {
        expect(
            "backup --to " + store + " --bootstrap-server " + cluster.bootstrap(),
            0,
            "is complete");
      }
    }
    int earlierInputs = 0;
    for (int number = 1; number <= BACKUPS; number++) {
      int inputs = restoreAndRunOn(store, number);
      assertTrue(inputs > earlierInputs);
      earlierInputs = inputs;
    }
  }

  /** Returns the number of restored inputs. */
  private int restoreAndRunOn(Path store, int number) throws Exception {
    try (KafkaCluster cluster = CopyLoad.cluster(root.resolve("new-" + number), 1)) {
      cluster.startAll(KafkaServer.CASTELLAN);
      String bootstrap = cluster.bootstrap();
      expect(
          "restore --from %s --backup %d --bootstrap-server %s".formatted(store, number, bootstrap),
          0,
          "Restored 4 topics");
      Set<String> inputs = read(bootstrap, "input");
      try (KafkaStreams streams = application(bootstrap, "restored-" + number, 200)) {
        streams.start();
        Await.eventually(() -> {
          Set<String> skipped = new TreeSet<>(inputs);
          skipped.removeAll(read(bootstrap, "output"));
          assertEquals(Set.of(), skipped, "backup " + number);
        });
        assertEquals(inputs.size(), read(bootstrap, "output").size(), "backup " + number);
      }
      return inputs.size();
    }
  }

  private static void startLoad(String bootstrap, Closer running) {
    var producer =
        running.add(
            new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", bootstrap),
                new StringSerializer(),
                new StringSerializer()));
    var timer = Executors.newSingleThreadScheduledExecutor();
    running.<AutoCloseable>add(timer::shutdownNow);
    var ids = new AtomicInteger();
    var _ =
        timer.scheduleAtFixedRate(
            () -> {
              int id = ids.incrementAndGet();
              producer.send(new ProducerRecord<>("input", id % 4, null, "id-" + id));
            },
            0,
            10,
            TimeUnit.MILLISECONDS);
  }

  private KafkaStreams application(String bootstrap, String instance, int commitIntervalMs) {
    Properties config = new Properties();
    config.putAll(
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "application.id",
            "unique",
            "processing.guarantee",
            "exactly_once_v2",
            "commit.interval.ms",
            commitIntervalMs,
            "producer.transaction.timeout.ms",
            60_000,
            "repartition.purge.interval.ms",
            100,
            "state.dir",
            root.resolve(instance).toString(),
            "default.key.serde",
            Serdes.StringSerde.class,
            "default.value.serde",
            Serdes.StringSerde.class));
    StreamsBuilder topology = new StreamsBuilder();
    topology.addStateStore(
        Stores.keyValueStoreBuilder(
            Stores.inMemoryKeyValueStore("seen"), Serdes.String(), Serdes.String()));
    topology.<String, String>stream("input")
        .selectKey((key, id) -> id)
        .repartition(Repartitioned.as("by-id"))
        .processValues(FirstOnly::new, "seen")
        .to("output");
    return new KafkaStreams(topology.build(), config);
  }

  private static final class FirstOnly extends ContextualFixedKeyProcessor<String, String, String> {
    @Override
    public void process(FixedKeyRecord<String, String> record) {
      KeyValueStore<String, String> seen = context().getStateStore("seen");
      if (seen.putIfAbsent(record.key(), "") == null) {
        context().forward(record);
      }
    }
  }

  private static Set<String> read(String bootstrap, String topic) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "isolation.level",
            "read_committed",
            "auto.offset.reset",
            "earliest",
            "fetch.max.wait.ms",
            20);
    Set<String> values = new HashSet<>();
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      var partitions =
          consumer.partitionsFor(topic).stream()
              .map(each -> new TopicPartition(topic, each.partition()))
              .toList();
      consumer.assign(partitions);
      var ends = consumer.endOffsets(partitions);
      while (ends.entrySet().stream()
          .anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
        consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
      }
    }
    return values;
  }
}
