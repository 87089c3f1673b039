package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code castellan rebalance} and {@code drain} on three brokers of Apache Kafka. */
@ExtendWith(ProcessLeakCheck.class)
class KraftRebalanceTest {
  private static final String TOPIC = "skewed";
  private static final int PARTITIONS = 24;

  @Test
  void balancesAndDrainsApacheBrokers(@TempDir Path directory) throws Exception {
    try (KafkaCluster cluster =
            KafkaCluster.kraft(directory, Voters.STATIC, KafkaCluster.LIGHTWEIGHT_CONFIG)
                .add(Roles.COMBINED, 1)
                .add(Roles.BROKER, 2, 3);
        Admin admin = cluster.admin()) {
      cluster.format(KafkaServer.CASTELLAN);
      cluster.startAll(KafkaServer.APACHE_4_4);
      fill(cluster, admin);
      long total = diskUse(admin).getSum();

      expect(cluster, "rebalance --execute", 0, "The rebalance is complete");
      Await.until(
          "even disks",
          Duration.ofSeconds(30),
          () -> {
            LongSummaryStatistics used = diskUse(admin);
            return used.getSum() == total
                && used.getMin() >= 0.9 * used.getAverage()
                && used.getMax() <= 1.1 * used.getAverage();
          });
      expect(cluster, "rebalance", 0, "Nothing to move");
      assertEquals(Set.of(), leftovers(admin));

      expect(cluster, "drain 3 --check", 1, "Broker 3 still has");
      expect(cluster, "drain 3 --execute", 0, "can be switched off");
      Await.until(
          "the data on two brokers",
          Duration.ofSeconds(30),
          () -> diskUse(admin).getMin() == 0 && diskUse(admin).getSum() == total);
      assertEquals(
          Set.of("listener.name.castellan_drained_3.max.connections=2147483647"),
          leftovers(admin),
          "kafka-configs.sh before 4.0 cannot alter a config that has a hidden value");
      expect(cluster, "drain 3 --cancel", 0, "may get replicas again");
      assertEquals(Set.of(), leftovers(admin));
    }
  }

  private static void fill(KafkaCluster cluster, Admin admin) throws Exception {
    Map<Integer, List<Integer>> replicas = new TreeMap<>();
    IntStream.range(0, PARTITIONS).forEach(partition -> replicas.put(partition, List.of(1, 2)));
    admin.createTopics(List.of(new NewTopic(TOPIC, replicas))).all().get();
    cluster.everyBroker().awaitInSync(TOPIC);
    try (var producer =
        new KafkaProducer<>(
            Map.<String, Object>of("bootstrap.servers", cluster.bootstrap()),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        producer
            .send(new ProducerRecord<>(TOPIC, partition, null, new byte[30_000 * (partition + 1)]))
            .get();
      }
    }
  }

  private static void expect(KafkaCluster cluster, String command, int exitCode, String text) {
    CliToolResult result =
        CastellanLauncher.tool((command + " --bootstrap-server " + cluster.bootstrap()).split(" "));
    assertEquals(exitCode, result.exitCode(), result::toString);
    assertTrue((result.out() + result.err()).contains(text), result::toString);
  }

  private static LongSummaryStatistics diskUse(Admin admin) throws Exception {
    return admin.describeLogDirs(List.of(1, 2, 3)).allDescriptions().get().values().stream()
        .mapToLong(dirs ->
            dirs.values().stream()
                .flatMap(dir -> dir.replicaInfos().values().stream())
                .mapToLong(log -> log.size())
                .sum())
        .summaryStatistics();
  }

  private static Set<String> leftovers(Admin admin) throws Exception {
    List<ConfigResource> resources =
        new ArrayList<>(List.of(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC)));
    Stream.of("", "1", "2", "3")
        .forEach(id -> resources.add(new ConfigResource(ConfigResource.Type.BROKER, id)));
    return admin.describeConfigs(resources).all().get().values().stream()
        .flatMap(config -> config.entries().stream())
        .filter(entry ->
            entry.source().name().startsWith("DYNAMIC")
                && entry.name().matches(".*(throttled|castellan).*"))
        .map(entry -> entry.name() + "=" + entry.value())
        .collect(Collectors.toSet());
  }
}
