package io.castellan.server.kafka.broker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests transactions whose markers or coordinator records were lost with the end of a log. */
@Tag("slow")
@Tag("both-modes")
class LostMarkerTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final Map<String, String> CONFIG =
      Map.of(
          "offsets.topic.num.partitions",
          "1",
          "transaction.state.log.num.partitions",
          "1",
          "transaction.state.log.replication.factor",
          "1",
          "transaction.state.log.min.isr",
          "1");

  @TempDir Path root;

  /** The log keeps the record of the second transaction, and nothing after it. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void transactionKeepsItsOutcomeWhenItsNeighborsHaveTheOther(boolean committed) throws Exception {
    try (SingleBrokerTestCluster cluster = new SingleBrokerTestCluster(root, CONFIG);
        KafkaProducer<String, String> producer = producer(cluster.bootstrap())) {
      transact(producer, "before", !committed);
      transact(producer, "subject", committed);
      transact(producer, "lost", !committed);
      read(cluster.bootstrap(), 6);
      cluster.restartAsIfKilled(logDir -> keepBatches(logDir.resolve("t-0"), 3));
      try (KafkaProducer<String, String> next = producer(cluster.bootstrap())) {
        transact(next, "after", true);
      }
      assertEquals(
          List.of(committed ? "subject" : "before", "after"), read(cluster.bootstrap(), 6));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void offsetsKeepTheOutcomeOfTheirTransaction(boolean committed) throws Exception {
    try (SingleBrokerTestCluster cluster = new SingleBrokerTestCluster(root, CONFIG);
        KafkaProducer<String, String> producer = producer(cluster.bootstrap())) {
      transact(producer, "creates the topic", true);
      for (int offset = 1; offset <= 2; offset++) {
        producer.beginTransaction();
        producer.sendOffsetsToTransaction(
            Map.of(PARTITION, new OffsetAndMetadata(offset)), groupMetadata(cluster.bootstrap()));
        end(producer, offset == 1 || committed);
      }
      transact(producer, "waits for the marker", true);
      cluster.restartAsIfKilled(logDir -> keepBatches(logDir.resolve("__consumer_offsets-0"), 3));
      try (KafkaConsumer<String, String> consumer = consumer(cluster.bootstrap())) {
        assertEquals(
            committed ? 2 : 1,
            requireNonNull(consumer.committed(Set.of(PARTITION)).get(PARTITION)).offset());
      }
    }
  }

  @Test
  void transactionInProgressSurvivesRestart() throws Exception {
    try (SingleBrokerTestCluster cluster = new SingleBrokerTestCluster(root, CONFIG);
        KafkaProducer<String, String> producer = producer(cluster.bootstrap())) {
      transact(producer, "aborted", false);
      producer.beginTransaction();
      send(producer, "first");
      cluster.restart();
      send(producer, "second");
      producer.commitTransaction();
      assertEquals(List.of("first", "second"), read(cluster.bootstrap(), 5));
    }
  }

  @Test
  void transactionInProgressSurvivesRestartWithCompactedCoordinatorLog() throws Exception {
    try (SingleBrokerTestCluster cluster = new SingleBrokerTestCluster(root, CONFIG);
        KafkaProducer<String, String> producer = producer(cluster.bootstrap())) {
      transact(producer, "committed", true);
      producer.beginTransaction();
      send(producer, "first");
      cluster.restartAsIfKilled(logDir -> {
        // Compaction leaves the commit's last record, and does not touch the active segment.
        Path file = SegmentFiles.path(logDir.resolve("__transaction_state-0"), 0, SegmentFiles.LOG);
        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOfRange(bytes, positionOf(bytes, 3), bytes.length));
      });
      send(producer, "second");
      producer.abortTransaction();
      transact(producer, "after", true);
      assertEquals(List.of("committed", "after"), read(cluster.bootstrap(), 7));
    }
  }

  /** The coordinator keeps the producer's id, and with two batches the transaction's start too. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void abortThatTheCoordinatorLostTooStaysHidden(int coordinatorBatches) throws Exception {
    try (SingleBrokerTestCluster cluster = new SingleBrokerTestCluster(root, CONFIG)) {
      try (KafkaProducer<String, String> producer = producer(cluster.bootstrap())) {
        transact(producer, "aborted", false);
        read(cluster.bootstrap(), 2);
      }
      cluster.restartAsIfKilled(logDir -> {
        keepBatches(logDir.resolve("t-0"), 1);
        keepBatches(logDir.resolve("__transaction_state-0"), coordinatorBatches);
      });
      assertEquals(List.of(), read(cluster.bootstrap(), 2));
      try (KafkaProducer<String, String> next = producer(cluster.bootstrap())) {
        transact(next, "after", true);
      }
      assertEquals(List.of("after"), read(cluster.bootstrap(), 4));
    }
  }

  @Test
  void outcomeIsReadFromTheCoordinatorOnAnotherBroker() throws Exception {
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(root, CONFIG);
        Admin admin = cluster.admin()) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("t", Map.of(0, List.of(1))),
                  new NewTopic("__transaction_state", Map.of(0, List.of(2)))))
          .all()
          .get();
      try (KafkaProducer<String, String> producer = producer(cluster.bootstrap())) {
        transact(producer, "committed", true);
        transact(producer, "lost", false);
      }
      read(cluster.bootstrap(), 4);
      cluster.stop(1);
      keepBatches(cluster.directory(1).resolve("t-0"), 1);
      cluster.start(1);
      assertEquals(List.of("committed"), read(cluster.bootstrap(), 2));
    }
  }

  /** Cuts a log inside the batch that follows the given number. */
  private static void keepBatches(Path partition, int count) throws IOException {
    Path file = SegmentFiles.path(partition, 0, SegmentFiles.LOG);
    int position = positionOf(Files.readAllBytes(file), count);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(position + 1);
    }
  }

  private static int positionOf(byte[] log, int batch) {
    int position = 0;
    for (int i = 0; i < batch; i++) {
      position += RecordBatch.LOG_OVERHEAD + ByteBuffer.wrap(log).getInt(position + Long.BYTES);
    }
    return position;
  }

  private static KafkaProducer<String, String> producer(String bootstrap) {
    KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap, "transactional.id", "id"),
            new StringSerializer(),
            new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  private static KafkaConsumer<String, String> consumer(String bootstrap) {
    return new KafkaConsumer<>(
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "group.id",
            "group",
            "enable.auto.commit",
            "false",
            "isolation.level",
            "read_committed",
            "fetch.max.wait.ms",
            "20"),
        new StringDeserializer(),
        new StringDeserializer());
  }

  private static ConsumerGroupMetadata groupMetadata(String bootstrap) {
    try (KafkaConsumer<String, String> consumer = consumer(bootstrap)) {
      return consumer.groupMetadata();
    }
  }

  private static void send(KafkaProducer<String, String> producer, String value) throws Exception {
    producer.send(new ProducerRecord<>("t", value)).get();
  }

  private static void transact(
      KafkaProducer<String, String> producer, String value, boolean committed) throws Exception {
    producer.beginTransaction();
    send(producer, value);
    end(producer, committed);
  }

  private static void end(KafkaProducer<String, String> producer, boolean committed) {
    if (committed) {
      producer.commitTransaction();
    } else {
      producer.abortTransaction();
    }
  }

  /** Returns the committed values, once the last stable offset has reached the given one. */
  private static List<String> read(String bootstrap, long endOffset) throws Exception {
    List<String> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = consumer(bootstrap)) {
      consumer.assign(List.of(PARTITION));
      consumer.seek(PARTITION, 0);
      Await.strictly(() -> {
        consumer.poll(Duration.ofMillis(20)).forEach(record -> values.add(record.value()));
        return consumer.position(PARTITION) >= endOffset;
      });
    }
    return values;
  }
}
