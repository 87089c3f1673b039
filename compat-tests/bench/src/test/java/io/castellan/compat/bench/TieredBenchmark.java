package io.castellan.compat.bench;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.S3FaultProxy;
import io.castellan.compat.harness.SeaweedServer;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.tier.TierConfig;
import io.castellan.testing.Await;
import java.time.Duration;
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

  /** The rounds that the larger log has more than the smaller one. */
  private static final int MORE_ROUNDS = 2;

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
      WarmUp without = local.produceUntilSteady();
      WarmUp with = tiered.produceUntilSteady();
      double gigabytes = Broker.megabytes(ROUND_RECORDS) / 1e3;
      run.add(
          new BenchmarkResult(
              "Tiered: produce, CPU s/GB",
              without.steadySeconds() / gigabytes,
              with.steadySeconds() / gigabytes));
      run.add(
          new BenchmarkResult(
              "Tiered: produce, warm-up CPU s", without.extraSeconds(), with.extraSeconds()));
      addMemory(run, "smaller log", local, tiered);
      for (int round = 0; round < MORE_ROUNDS; round++) {
        local.produce();
        tiered.produce();
      }
      // Records that have never been read, so no cache has them. The first half warms up.
      proxy.delay(STORE_DELAY);
      for (int half = 0; half < 2; half++) {
        long from = half * 2L * ROUND_RECORDS;
        long to = from + 2L * ROUND_RECORDS;
        run.add(
            new BenchmarkResult(
                "Tiered: " + (half == 0 ? "first " : "") + "backlog, +30 ms, MB/s",
                local.consume(from, to),
                tiered.consume(from, to)));
      }
      addMemory(run, "larger log", local, tiered);
    }
  }

  private static void addMemory(BenchmarkRun run, String size, Broker local, Broker tiered) {
    String label = "Tiered: " + size;
    run.add(
        new BenchmarkResult(label + ", resident MiB", local.residentMib(), tiered.residentMib()));
    run.add(new BenchmarkResult(label + ", live heap MiB", local.heapMib(), tiered.heapMib()));
  }

  private static <T> T join(KafkaFuture<T> result) {
    return result.toCompletionStage().toCompletableFuture().join();
  }

  /** A combined KRaft node with the topic. */
  private static final class Broker implements AutoCloseable {
    private final boolean tiered;
    private final KafkaCluster cluster;
    private final Admin admin;

    Broker(TempServerDirectories workspace, List<String> tiering) {
      tiered = !tiering.isEmpty();
      cluster =
          KafkaCluster.kraft(
                  workspace.directory("broker"), Voters.STATIC, TierConfig.join(CONFIG, tiering))
              .add(Roles.COMBINED, 1);
      cluster.useJvmOptions(List.of(System.getenv().getOrDefault("CASTELLAN_OPTS", "")));
      cluster.format(KafkaServer.CASTELLAN);
      cluster.startAll(KafkaServer.CASTELLAN);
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

    private TestServer process() {
      return cluster.process(1);
    }

    WarmUp produceUntilSteady() {
      return WarmUp.of(tiered ? "tiered" : "not tiered", List.of(process()), this::produce);
    }

    /** Produces one round, and waits for the deletion of the uploaded segments. */
    void produce() {
      Random random = new Random(1);
      byte[][] values = new byte[4096][BenchmarkLoadGenerator.RECORD_SIZE];
      List.of(values).forEach(random::nextBytes);
      AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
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
