package io.castellan.compat.bench;

import static io.castellan.compat.harness.KafkaServer.APACHE_4_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessResourceUsage;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.Await;
import io.castellan.testing.KafkaRequests;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * Takes three combined KRaft nodes with many partitions through a rest, a restart and three kills.
 */
final class WideClusterBenchmark {
  private static final int PARTITIONS_PER_TOPIC = 20;
  private static final int TOPICS =
      Math.max(1, Integer.getInteger("castellan.bench.partitions", 1_000) / PARTITIONS_PER_TOPIC);
  private static final int PARTITIONS = TOPICS * PARTITIONS_PER_TOPIC;
  private static final short NODES = 3;
  private static final int METADATA_VERSION = 12;

  /** Apache's controller refuses a request for 10,000 partitions. */
  private static final int TOPICS_PER_REQUEST = 100;

  private static final Duration REST = Duration.ofMinutes(1);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** Each poll lists all partitions, and takes CPU time from what is measured. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(Math.max(50, PARTITIONS / 40));

  private final KafkaServer server;
  private final KafkaCluster cluster;
  private final List<String> topics =
      IntStream.range(0, TOPICS).mapToObj(i -> "wide-" + i).toList();
  private final Map<String, Double> figures = new LinkedHashMap<>();

  private WideClusterBenchmark(KafkaServer server, KafkaCluster cluster) {
    this.server = server;
    this.cluster = cluster;
  }

  static void measure(BenchmarkRun run) {
    boolean compares = run.options().servers().contains(BrokerUnderTest.KAFKA_4_4_0);
    run.add(compares ? measure(APACHE_4_4) : Map.of(), measure(CASTELLAN));
  }

  private static Map<String, Double> measure(KafkaServer server) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-wide");
        KafkaCluster cluster =
            KafkaCluster.kraft(
                    workspace.directory("cluster"), Voters.STATIC, List.of("min.insync.replicas=2"))
                .add(Roles.COMBINED, 1, 2, 3)) {
      if (server != CASTELLAN) {
        cluster.allowError(".*"); // Apache Kafka logs many errors while its peers are killed.
      }
      KraftBenchmark.start(cluster, server);
      return new WideClusterBenchmark(server, cluster).run();
    }
  }

  private Map<String, Double> run() {
    add(
        "create and write, s",
        seconds(this::createTopics, () -> awaitFullIsrs(1), this::writeToAll));
    BenchmarkMain.sleep(REST);
    double beforeMs = total(usage -> usage.cpu().toMillis());
    BenchmarkMain.sleep(REST);
    add("idle CPU ms/s", (total(usage -> usage.cpu().toMillis()) - beforeMs) / REST.toSeconds());
    add("idle memory MiB", total(ProcessResourceUsage::residentBytes) / (1 << 20));

    add("clean stop, s", cluster.stop(1).toNanos() / 1e9 + seconds(() -> awaitReplaced(1)));
    add("restart, s", restartSeconds(1));

    // Every node is killed once, so at least one is the active controller.
    List<Double> failovers = new ArrayList<>();
    List<Double> restarts = new ArrayList<>();
    for (int id : List.of(2, 3, 1)) {
      failovers.add(seconds(cluster.process(id)::kill, () -> awaitReplaced(id)));
      cluster.kill(id); // Reads its log, which must not be timed.
      restarts.add(restartSeconds(id));
    }
    Collections.sort(failovers);
    Collections.sort(restarts);
    add("failover, s", failovers.get(NODES / 2));
    add("slowest failover, s", failovers.get(NODES - 1));
    add("restart after kill, s", restarts.get(NODES / 2));
    return figures;
  }

  /** Returns the time until a node that has missed a record of each partition is in every ISR. */
  private double restartSeconds(int id) {
    writeToAll();
    return seconds(() -> cluster.start(server, id), () -> awaitFullIsrs(peerOf(id)));
  }

  private void createTopics() {
    try (Admin admin = cluster.admin()) {
      for (int from = 0; from < TOPICS; from += TOPICS_PER_REQUEST) {
        List<NewTopic> batch =
            topics.stream()
                .skip(from)
                .limit(TOPICS_PER_REQUEST)
                .map(name -> new NewTopic(name, PARTITIONS_PER_TOPIC, NODES))
                .toList();
        admin.createTopics(batch).all().toCompletionStage().toCompletableFuture().join();
      }
    }
  }

  private void writeToAll() {
    AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
    // With the default batch size, a record for each partition would exhaust the producer's buffer.
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            cluster.bootstrap(),
            "batch.size",
            256,
            "retry.backoff.ms",
            10,
            "delivery.timeout.ms",
            (int) TIMEOUT.toMillis());
    try (var producer =
        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (String topic : topics) {
        for (int partition = 0; partition < PARTITIONS_PER_TOPIC; partition++) {
          producer.send(
              new ProducerRecord<>(topic, partition, null, new byte[100]),
              (metadata, error) -> failure.compareAndSet(null, error));
        }
      }
    }
    if (failure.get() != null) {
      throw new IllegalStateException("A send failed", failure.get());
    }
  }

  private void awaitFullIsrs(int askedId) {
    awaitAll("the full ISRs", askedId, partition -> partition.isrNodes().size() == NODES);
  }

  private void awaitReplaced(int id) {
    awaitAll(
        "leaders and ISRs without node " + id,
        peerOf(id),
        partition -> partition.leaderId() >= 0 && !partition.isrNodes().contains(id));
  }

  /** Asks one running node, because a client's backoff from the stopped one would be measured. */
  private void awaitAll(String what, int askedId, Predicate<MetadataResponsePartition> condition) {
    MetadataRequestData request = new MetadataRequestData().setTopics(null);
    Await.until(
        what,
        TIMEOUT,
        () -> {
          MetadataResponseData response =
              KafkaRequests.send(
                  cluster.port(askedId),
                  request,
                  METADATA_VERSION,
                  MetadataResponseData.class,
                  TIMEOUT);
          long matching =
              response.topics().stream()
                  .filter(topic -> !topic.isInternal())
                  .flatMap(topic -> topic.partitions().stream())
                  .filter(condition)
                  .count();
          if (matching < PARTITIONS) {
            BenchmarkMain.sleep(POLL_INTERVAL);
          }
          return matching == PARTITIONS;
        });
  }

  private static int peerOf(int id) {
    return id % NODES + 1;
  }

  private double total(ToLongFunction<ProcessResourceUsage> value) {
    return cluster.brokers().stream().map(id -> cluster.process(id).usage()).mapToLong(value).sum();
  }

  private static double seconds(Runnable... steps) {
    long startNanos = System.nanoTime();
    List.of(steps).forEach(Runnable::run);
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private void add(String name, double value) {
    figures.put(String.format(Locale.ROOT, "wide, %,d partitions, %s", PARTITIONS, name), value);
  }
}
