package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeFeaturesOptions;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests transaction version 2 (KIP-890), in which partition leaders add partitions to the
 * transaction.
 */
class ThreeBrokerTransactionsTest {
  private static final String FEATURE = "transaction.version";
  private static final String OFFSETS = "__consumer_offsets";
  private static final String STATE = "__transaction_state";
  private static final TopicPartition INPUT_PARTITION = new TopicPartition("t", 0);
  private static final Map<String, String> BROKER_CONFIG =
      Map.of("offsets.topic.num.partitions", "1", "transaction.state.log.num.partitions", "1");

  private final Set<Integer> committed = new TreeSet<>();
  private int next;

  @Test
  @Tag("slow")
  void commitsAndAbortsRecordsAndOffsetsDuringRollingRestart(@TempDir Path dir) throws Exception {
    try (ThreeBrokerTestCluster cluster = new ThreeBrokerTestCluster(dir, BROKER_CONFIG);
        Admin admin = cluster.admin()) {
      ThreeBrokerTestCluster.createTopic(admin, OFFSETS, 0);
      ThreeBrokerTestCluster.createTopic(admin, STATE, 1);
      ThreeBrokerTestCluster.createTopic(admin, "t", 0, 1, 2);
      upgrade(admin);
      Map<String, Object> settings =
          Map.of(
              "bootstrap.servers", cluster.bootstrap(), "transactional.id", "x", "group.id", "g");
      try (KafkaProducer<Integer, Integer> producer =
              new KafkaProducer<>(settings, new IntegerSerializer(), new IntegerSerializer());
          KafkaConsumer<Integer, Integer> consumer =
              new KafkaConsumer<>(settings, new IntegerDeserializer(), new IntegerDeserializer())) {
        producer.initTransactions();
        for (int id = 0; id < 3; id++) {
          cluster.awaitFullIsr(OFFSETS, STATE, "t");
          OffsetAndMetadata kept = begin(producer, consumer.groupMetadata(), committed);
          cluster.stop(id);
          next = ThreeBrokerTestCluster.produce(producer, next, committed);
          producer.commitTransaction();

          begin(producer, consumer.groupMetadata(), new TreeSet<>());
          cluster.start(id);
          producer.abortTransaction();
          assertEquals(Map.of(INPUT_PARTITION, kept), consumer.committed(Set.of(INPUT_PARTITION)));
        }
      }
      Await.strictly(() -> cluster.readCommitted().containsAll(committed));
      cluster.assertTopicContains(committed);
      int epoch = admin.describeTransactions(List.of("x")).description("x").get().producerEpoch();
      assertTrue(
          epoch >= 6,
          "the producer epoch is only " + epoch + ", but each transaction should bump it");
    }
  }

  private static void upgrade(Admin admin) throws Exception {
    FeatureUpdate version2 = new FeatureUpdate((short) 2, FeatureUpdate.UpgradeType.UPGRADE);
    admin.updateFeatures(Map.of(FEATURE, version2), new UpdateFeaturesOptions()).all().get();
    for (int id = 0; id < 3; id++) {
      DescribeFeaturesOptions options = new DescribeFeaturesOptions().nodeId(id);
      Await.strictly(() ->
          admin
              .describeFeatures(options)
              .featureMetadata()
              .get()
              .finalizedFeatures()
              .containsKey(FEATURE));
    }
  }

  /**
   * Begins a transaction, produces records in it, and adds a consumer offset commit to it. Returns
   * that offset.
   */
  private OffsetAndMetadata begin(
      KafkaProducer<Integer, Integer> producer, ConsumerGroupMetadata group, Set<Integer> numbers)
      throws Exception {
    producer.beginTransaction();
    next = ThreeBrokerTestCluster.produce(producer, next, numbers);
    OffsetAndMetadata offset = new OffsetAndMetadata(next);
    producer.sendOffsetsToTransaction(Map.of(INPUT_PARTITION, offset), group);
    return offset;
  }
}
