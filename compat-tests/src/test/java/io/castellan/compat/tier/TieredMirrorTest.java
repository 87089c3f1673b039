package io.castellan.compat.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Mirrors transactions from Apache Kafka's remote tier into Castellan's. */
@FullMatrix
@ExtendWith(ProcessLeakCheck.class)
class TieredMirrorTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final List<TopicPartition> PARTITIONS =
      List.of(new TopicPartition("t", 0), new TopicPartition("t", 1));
  private static final int START = 5;
  private static final int TRANSACTIONS = 30;

  @Test
  void remoteRecordsKeepTheirOffsets(@TempDir Path root) throws Exception {
    List<String> apache =
        TierConfig.join(
            KafkaCluster.LIGHTWEIGHT_CONFIG,
            TierConfig.localTieredStorage(root.resolve("old")),
            TierConfig.prompt(1),
            List.of("rlmm.config.remote.log.metadata.topic.min.isr=1"));
    List<String> castellan =
        TierConfig.join(
            KafkaCluster.LIGHTWEIGHT_CONFIG,
            TierConfig.AIVEN,
            TierConfig.directory(Files.createDirectory(root.resolve("new"))),
            TierConfig.prompt(2));
    try (KafkaCluster source =
            KafkaCluster.kraft(root.resolve("source"), Voters.STATIC, apache)
                .add(Roles.COMBINED, 1);
        KafkaCluster target =
            KafkaCluster.kraft(root.resolve("target"), Voters.STATIC, castellan)
                .add(Roles.COMBINED, 1)
                .add(Roles.BROKER, 2)) {

      source.format(KafkaServer.APACHE_4_4);
      source.startAll(KafkaServer.APACHE_4_4);
      target.startAll(KafkaServer.CASTELLAN);
      Set<String> committed = fill(source);
      awaitTiered(source);
      String clusters = " --from " + source.bootstrap() + " --to " + target.bootstrap();
      try (TestServer mirror =
          CastellanLauncher.startTool(
              root, ("mirror --replication-factor 2" + clusters).split(" "))) {
        awaitTiered(target);
        CliToolResult promote =
            CastellanLauncher.tool(("mirror promote --wait 100" + clusters).split(" "));
        assertEquals(0, promote.exitCode(), promote + mirror.output());
      }
      target.stop(2);
      Set<String> read = new TreeSet<>();
      try (var consumer =
          new KafkaConsumer<>(
              Map.<String, Object>of(
                  "bootstrap.servers", target.bootstrap(), "auto.offset.reset", "earliest"),
              new StringDeserializer(),
              new StringDeserializer())) {
        consumer.assign(PARTITIONS);
        Await.until(
            "all records",
            TIMEOUT,
            () -> {
              consumer
                  .poll(Duration.ofMillis(100))
                  .forEach(record -> read.add(record.key() + "@" + record.offset()));
              return PARTITIONS.stream()
                  .allMatch(partition -> consumer.position(partition) == 2 * TRANSACTIONS);
            });
      }
      assertEquals(committed, read);
    }
  }

  private static Set<String> fill(KafkaCluster cluster) throws Exception {
    Set<String> committed = new TreeSet<>();
    try (Admin admin = cluster.admin();
        var producer =
            new KafkaProducer<>(
                Map.<String, Object>of(
                    "bootstrap.servers", cluster.bootstrap(), "transactional.id", "t"),
                new StringSerializer(),
                new StringSerializer())) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("t", 2, (short) 1)
                      .configs(
                          Map.of(
                              "remote.storage.enable",
                              "true",
                              "segment.bytes",
                              "1048576",
                              "local.retention.bytes",
                              "1"))))
          .all()
          .get();
      producer.initTransactions();
      for (int i = 0; i < TRANSACTIONS; i++) {
        producer.beginTransaction();
        for (TopicPartition partition : PARTITIONS) {
          String key = partition + "-" + i;
          long offset =
              producer
                  .send(new ProducerRecord<>("t", partition.partition(), key, "x".repeat(400_000)))
                  .get()
                  .offset();
          if (i % 3 > 0 && offset >= START) {
            committed.add(key + "@" + offset);
          }
        }
        if (i % 3 > 0) {
          producer.commitTransaction();
        } else {
          producer.abortTransaction();
        }
      }
      for (TopicPartition partition : PARTITIONS) {
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(START))).all().get();
      }
    }
    return committed;
  }

  private static void awaitTiered(KafkaCluster cluster) {
    try (Admin admin = cluster.admin()) {
      for (TopicPartition partition : PARTITIONS) {
        Await.until(
            "half of the log to leave the disk",
            TIMEOUT,
            () ->
                admin
                        .listOffsets(Map.of(partition, OffsetSpec.earliestLocal()))
                        .partitionResult(partition)
                        .get()
                        .offset()
                    > TRANSACTIONS);
      }
    }
  }
}
