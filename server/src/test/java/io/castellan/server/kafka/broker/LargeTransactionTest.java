package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/**
 * Tests a transaction that spans many partitions. {@code -Dcastellan.partitions=10000} scales it
 * up, which takes minutes because buffer leak detection is on.
 */
class LargeTransactionTest {
  private static final int PARTITIONS = Integer.getInteger("castellan.partitions", 300);

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  @TempDir(factory = InMemoryTempDirFactory.class)
  Path dir;

  /**
   * Creates the temporary directory on a RAM disk if possible. The first append to each partition
   * fsyncs a small file, and on a real disk these fsyncs would add up to minutes.
   */
  static final class InMemoryTempDirFactory implements TempDirFactory {
    private static final Path MEMORY = Path.of("/dev/shm");

    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
        throws IOException {
      return Files.isWritable(MEMORY)
          ? Files.createTempDirectory(MEMORY, "castellan")
          : Files.createTempDirectory("castellan");
    }
  }

  /** Restarts the broker once during an open transaction and once after an abort. */
  @Test
  @Tag("slow")
  void largeTransactionStaysAtomicAcrossRestarts() throws Exception {
    try (SingleBrokerTestCluster broker =
            new SingleBrokerTestCluster(
                dir,
                Map.of(
                    "transaction.state.log.num.partitions", "1",
                    "transaction.state.log.replication.factor", "1",
                    "transaction.state.log.min.isr", "1"));
        Admin admin =
            Admin.create(
                Map.of(
                    "bootstrap.servers",
                    broker.bootstrap(),
                    "default.api.timeout.ms",
                    (int) TIMEOUT.toMillis()));
        KafkaProducer<byte[], byte[]> producer =
            new KafkaProducer<>(
                Map.of(
                    "bootstrap.servers",
                    broker.bootstrap(),
                    "transactional.id",
                    "large",
                    "batch.size",
                    100,
                    "max.block.ms",
                    TIMEOUT.toMillis()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
      admin
          .createTopics(
              List.of(new NewTopic("t", PARTITIONS, (short) 1)),
              new CreateTopicsOptions().timeoutMs((int) TIMEOUT.toMillis()))
          .all()
          .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      producer.initTransactions();
      sendToAll(producer);
      assertEquals(Map.of(0L, PARTITIONS), lastStableOffsetCounts(admin));
      broker.restart();
      producer.commitTransaction();
      // Each partition holds one record and one commit marker.
      awaitLastStableOffsets(admin, 2);
      sendToAll(producer);
      producer.abortTransaction();
      broker.restart();
      awaitLastStableOffsets(admin, 4);
      assertEquals(PARTITIONS, countCommitted(broker));
    }
  }

  /**
   * Waits until the last stable offset of every partition has reached the given offset. Waiting is
   * necessary because EndTxn responds before the transaction markers are written. A marker may also
   * be written twice, if the broker stopped before it recorded the transaction as complete.
   */
  private static void awaitLastStableOffsets(Admin admin, long end) {
    Await.strictly(
        "last stable offsets of " + end,
        TIMEOUT,
        () -> lastStableOffsetCounts(admin).keySet().stream().allMatch(each -> each >= end));
  }

  private static int countCommitted(SingleBrokerTestCluster broker) {
    List<TopicPartition> all = new ArrayList<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      all.add(new TopicPartition("t", partition));
    }
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", broker.bootstrap(), "isolation.level", "read_committed"),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      consumer.assign(all);
      consumer.seekToBeginning(all);
      Map<TopicPartition, Long> ends = consumer.endOffsets(all);
      long startNanos = System.nanoTime();
      int count = 0;
      while (all.stream()
          .anyMatch(partition -> consumer.position(partition) < ends.getOrDefault(partition, 0L))) {
        assertTrue(System.nanoTime() - startNanos < TIMEOUT.toNanos());
        count += consumer.poll(Duration.ofMillis(100)).count();
      }
      return count;
    }
  }

  private static void sendToAll(KafkaProducer<byte[], byte[]> producer) {
    producer.beginTransaction();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      producer.send(new ProducerRecord<>("t", partition, null, new byte[1]));
    }
    producer.flush();
  }

  /** Returns a map from each last stable offset to the number of partitions that have it. */
  private static Map<Long, Integer> lastStableOffsetCounts(Admin admin) throws Exception {
    Map<TopicPartition, OffsetSpec> specs = new HashMap<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      specs.put(new TopicPartition("t", partition), OffsetSpec.latest());
    }
    Map<Long, Integer> ends = new HashMap<>();
    for (ListOffsetsResultInfo end :
        admin
            .listOffsets(specs, new ListOffsetsOptions(IsolationLevel.READ_COMMITTED))
            .all()
            .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .values()) {
      ends.merge(end.offset(), 1, Integer::sum);
    }
    return ends;
  }
}
