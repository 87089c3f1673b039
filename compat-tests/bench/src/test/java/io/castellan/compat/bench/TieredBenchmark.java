package io.castellan.compat.bench;

import io.castellan.compat.harness.Await;
import io.castellan.compat.harness.KraftCluster;
import io.castellan.compat.harness.KraftCluster.Roles;
import io.castellan.compat.harness.KraftCluster.Voters;
import io.castellan.compat.harness.KraftServer;
import io.castellan.compat.harness.S3FaultProxy;
import io.castellan.compat.harness.SeaweedServer;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.tier.TierConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * Compares a broker that tiers one partition to SeaweedFS with one that has no tiering, which is in
 * the table's first column. The records are random bytes, so that the store cannot compress them.
 */
final class TieredBenchmark {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration STORE_DELAY = Duration.ofMillis(30);
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final int SEGMENT_BYTES = 128 << 20;
  private static final double MIB = 1 << 20;

  /** A little more than four segments, so that each round uploads what it produces. */
  private static final int ROUND_RECORDS = 520_000;

  /** The rounds before each of the two reads. The first ones also warm the brokers up. */
  private static final int[] ROUNDS = {2, 5};

  /** The defaults, 30 seconds and 5 minutes, would only add waiting. */
  private static final List<String> CONFIG =
      List.of(
          "remote.log.manager.task.interval.ms=1000",
          "log.retention.check.interval.ms=1000",
          "log.initial.task.delay.ms=1000",
          "log.segment.delete.delay.ms=0");

  private TieredBenchmark() {}

  static void measure(BenchmarkRun run) {
    if (!SeaweedServer.isInstalled()) {
      throw new IllegalStateException("PATH must have weed, from conda-forge's seaweedfs");
    }
    try (TempServerDirectories workspace = new TempServerDirectories("bench-tiered");
        SeaweedServer s3 = SeaweedServer.start(workspace.directory("s3"));
        S3FaultProxy proxy = new S3FaultProxy(s3.port(), 0);
        Broker local = new Broker(workspace, List.of());
        Broker tiered =
            new Broker(
                workspace,
                TierConfig.join(
                    TierConfig.AIVEN,
                    TierConfig.s3(proxy.port()),
                    List.of(
                        "rlmm.config.remote.log.metadata.topic.replication.factor=1",
                        "rlmm.config.remote.log.metadata.topic.min.isr=1")))) {
      List<BenchmarkResult> cpu = new ArrayList<>();
      long read = 0;
      for (int rounds : ROUNDS) {
        cpu.clear();
        proxy.delay(Duration.ZERO);
        for (int round = 0; round < rounds; round++) {
          cpu.add(
              new BenchmarkResult("Tiered: produce, CPU s/GB", local.produce(), tiered.produce()));
          System.err.println(cpu.get(round));
        }
        // Only records that have never been read, so no cache has them.
        long end = tiered.offset(OffsetSpec.earliestLocal());
        proxy.delay(STORE_DELAY);
        String backlog = read == 0 ? "first backlog" : "backlog";
        run.add(
            new BenchmarkResult(
                "Tiered: " + backlog + ", +30 ms, MB/s",
                local.consume(read, end),
                tiered.consume(read, end)));
        read = end;
        long segments = s3.objects().keySet().stream().filter(key -> key.endsWith(".log")).count();
        String size = "Tiered: " + segments + " segments, ";
        run.add(
            new BenchmarkResult(size + "resident MiB", local.residentMib(), tiered.residentMib()));
        run.add(new BenchmarkResult(size + "live heap MiB", local.heapMib(), tiered.heapMib()));
      }
      run.add(BenchmarkResult.median(cpu));
    }
  }

  private static <T> T join(KafkaFuture<T> result) {
    return result.toCompletionStage().toCompletableFuture().join();
  }

  /** A combined KRaft node with the topic. */
  private static final class Broker implements AutoCloseable {
    private final boolean tiered;
    private final KraftCluster cluster;
    private final Admin admin;

    Broker(TempServerDirectories workspace, List<String> tiering) {
      tiered = !tiering.isEmpty();
      cluster =
          new KraftCluster(
                  workspace.directory("broker"), Voters.STATIC, TierConfig.join(CONFIG, tiering))
              .add(Roles.COMBINED, 1);
      cluster.useJvmOptions(List.of(System.getenv().getOrDefault("CASTELLAN_OPTS", "")));
      cluster.format(KraftServer.CASTELLAN);
      cluster.startAll(KraftServer.CASTELLAN);
      admin = cluster.admin();
      Map<String, String> config =
          Map.of(
              "segment.bytes", Integer.toString(SEGMENT_BYTES),
              "remote.storage.enable", Boolean.toString(tiered),
              "local.retention.bytes", "1");
      join(
          admin
              .createTopics(List.of(new NewTopic(PARTITION.topic(), 1, (short) 1).configs(config)))
              .all());
    }

    private ServerProcess process() {
      return cluster.process(1);
    }

    /** Returns the CPU seconds for a gigabyte, up to the deletion of the uploaded segments. */
    double produce() {
      Random random = new Random(1);
      byte[][] values = new byte[4096][BenchmarkLoadGenerator.RECORD_SIZE];
      List.of(values).forEach(random::nextBytes);
      AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
      Duration before = process().usage().cpu();
      try (var producer =
          new KafkaProducer<>(
              clientConfig(), new ByteArraySerializer(), new ByteArraySerializer())) {
        for (int i = 0; i < ROUND_RECORDS; i++) {
          producer.send(
              new ProducerRecord<>(PARTITION.topic(), 0, null, values[i % values.length]),
              (metadata, error) -> failure.compareAndSet(null, error));
        }
      }
      if (failure.get() != null) {
        throw new IllegalStateException("A send failed", failure.get());
      }
      if (tiered) {
        long activeStart = offset(OffsetSpec.latest()) - SEGMENT_BYTES / values[0].length;
        Await.until(
            "the uploads",
            TIMEOUT,
            () -> {
              BenchmarkMain.sleep(Duration.ofMillis(500)); // Each request counts as CPU time.
              return offset(OffsetSpec.earliestLocal()) > activeStart;
            });
      }
      return BenchmarkTarget.seconds(process().usage().cpu().minus(before))
          / (megabytes(ROUND_RECORDS) / 1e3);
    }

    /** Returns the MB/s of a consumer with default settings. */
    double consume(long from, long to) {
      try (var consumer =
          new KafkaConsumer<>(
              clientConfig(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
        consumer.assign(List.of(PARTITION));
        consumer.seek(PARTITION, from);
        long startNanos = System.nanoTime();
        for (long next = from; next < to; ) {
          var records = consumer.poll(TIMEOUT);
          if (records.isEmpty()) {
            throw new IllegalStateException("No records at offset " + next);
          }
          for (ConsumerRecord<byte[], byte[]> record : records) {
            if (record.offset() != next++) {
              throw new IllegalStateException("Unexpected offset " + record.offset());
            }
          }
        }
        return megabytes(to - from) / ((System.nanoTime() - startNanos) / 1e9);
      }
    }

    private static double megabytes(long records) {
      return records * BenchmarkLoadGenerator.RECORD_SIZE / 1e6;
    }

    private Map<String, Object> clientConfig() {
      return Map.of("bootstrap.servers", cluster.bootstrap());
    }

    long offset(OffsetSpec spec) {
      return join(admin.listOffsets(Map.of(PARTITION, spec)).partitionResult(PARTITION)).offset();
    }

    double residentMib() {
      return process().usage().residentBytes() / MIB;
    }

    double heapMib() {
      return LiveHeapMeter.bytes(process()) / MIB;
    }

    @Override
    public void close() {
      try (cluster) {
        admin.close();
      }
    }
  }
}
