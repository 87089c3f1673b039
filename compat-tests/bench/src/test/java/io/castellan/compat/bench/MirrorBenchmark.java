package io.castellan.compat.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Compares {@code castellan mirror} with MirrorMaker 2, from one Apache broker to one of Castellan.
 * Each copies the same backlog, and is measured over its second half.
 */
final class MirrorBenchmark {
  private static final Duration TIMEOUT = Duration.ofMinutes(15);
  private static final String TOPIC = "backlog";
  private static final int PARTITIONS = 6;
  private static final int RECORDS = 4_000_000;
  private static final int RECORD_BYTES = 1024;
  private static final int MANY_TOPICS = 100;
  private static final int MANY_PARTITIONS = 100;
  private static final int GROUPS = 5_000;
  private static final Duration IDLE = Duration.ofSeconds(30);

  private MirrorBenchmark() {}

  static void measure(BenchmarkRun run) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-mirror");
        var source = BenchmarkMain.startApacheKraft(workspace.directory("source"))) {
      double gigabytes = fill(source) / 1e9;
      run.add(copy(workspace, source, gigabytes, true), copy(workspace, source, gigabytes, false));
    } catch (ExecutionException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Writes LZ4 batches of text that shrinks to about half, and returns their size. */
  private static long fill(SingleBroker source) throws ExecutionException, InterruptedException {
    Random random = new Random(1);
    List<String> words = random.ints(500).mapToObj(Integer::toHexString).toList();
    byte[] text =
        random
            .ints(1 << 20, 0, words.size())
            .mapToObj(words::get)
            .collect(Collectors.joining(" "))
            .getBytes(UTF_8);
    try (Admin admin = admin(source);
        var producer = producer(source)) {
      admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1))).all().get();
      awaitRecords(admin, partitions(TOPIC, PARTITIONS), 0);
      for (int i = 0; i < RECORDS; i++) {
        int start = random.nextInt(text.length - RECORD_BYTES);
        producer.send(
            new ProducerRecord<>(
                TOPIC,
                i % PARTITIONS,
                null,
                Arrays.copyOfRange(text, start, start + RECORD_BYTES)));
      }
      producer.flush();
      return size(admin);
    }
  }

  private static Map<String, Double> copy(
      TempServerDirectories workspace, SingleBroker source, double gigabytes, boolean original)
      throws ExecutionException, InterruptedException {
    try (var target = BenchmarkMain.startCastellan(workspace);
        Admin admin = admin(target);
        TestServer mirror =
            original
                ? mirrorMaker(workspace.directory("mm2"), source, target)
                : mirror(workspace, source, target, TOPIC)) {
      long half = awaitRecords(admin, partitions(TOPIC, PARTITIONS), RECORDS / 2);
      long startNanos = System.nanoTime();
      Duration cpu = mirror.usage().cpu();
      Duration brokerCpu = target.kafka().usage().cpu();
      awaitRecords(admin, partitions(TOPIC, PARTITIONS), RECORDS);
      double copied = gigabytes * (RECORDS - half) / RECORDS;
      Map<String, Double> figures = new LinkedHashMap<>();
      figures.put("Mirror: MB/s", copied * 1e12 / (System.nanoTime() - startNanos));
      figures.put(
          "Mirror: CPU s/GB", BenchmarkTarget.seconds(mirror.usage().cpu().minus(cpu)) / copied);
      figures.put(
          "Mirror: target's CPU s/GB",
          BenchmarkTarget.seconds(target.kafka().usage().cpu().minus(brokerCpu)) / copied);
      figures.put("Mirror: resident MiB", mirror.usage().residentBytes() / 1048576.0);
      figures.put("Mirror: copy's size, % of source", size(admin) / gigabytes / 1e7);
      mirror.kill();
      return figures;
    }
  }

  /**
   * Follows 10,000 partitions in the command's default heap of 256 MB, between two of Castellan's
   * brokers.
   */
  static void measureMany(BenchmarkRun run) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-mirror");
        var source = BenchmarkMain.startCastellan(workspace);
        var target = BenchmarkMain.startCastellan(workspace);
        Admin from = admin(source);
        Admin to = admin(target);
        var producer = producer(source)) {
      List<TopicPartition> all = new ArrayList<>();
      for (int i = 0; i < MANY_TOPICS; i++) {
        from.createTopics(List.of(new NewTopic("t" + i, MANY_PARTITIONS, (short) 1))).all().get();
        all.addAll(partitions("t" + i, MANY_PARTITIONS));
      }
      awaitRecords(from, all, 0);
      byte[] value = new byte[50_000];
      new Random(1).nextBytes(value);
      long records = 0;
      Map<String, Double> figures = new LinkedHashMap<>();
      for (String start : List.of("first copy", "restart")) {
        all.forEach(each ->
            producer.send(new ProducerRecord<>(each.topic(), each.partition(), null, value)));
        producer.flush();
        records += all.size();
        long startNanos = System.nanoTime();
        try (TestServer mirror = mirror(workspace, source, target, "t.*")) {
          awaitRecords(to, all, records);
          figures.put(
              "Mirror 10k: " + start + ", 500 MB, s", (System.nanoTime() - startNanos) / 1e9);
          if (start.equals("restart")) {
            Duration cpu = mirror.usage().cpu();
            BenchmarkMain.sleep(IDLE);
            figures.put(
                "Mirror 10k: idle, % of a core",
                100 * BenchmarkTarget.seconds(mirror.usage().cpu().minus(cpu)) / IDLE.toSeconds());
            figures.put("Mirror 10k: resident MiB", mirror.usage().residentBytes() / 1048576.0);
          }
          mirror.kill();
        }
      }
      run.add(Map.of(), figures);
    } catch (ExecutionException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Sends one record after another through a mirror, until it has copied 5,000 groups. */
  static void measureGroups(BenchmarkRun run) {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-mirror");
        var source = BenchmarkMain.startCastellan(workspace);
        var target = BenchmarkMain.startCastellan(workspace);
        Admin from = admin(source);
        Admin to = admin(target);
        var producer = producer(source)) {
      List<TopicPartition> all = partitions(TOPIC, PARTITIONS);
      from.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1))).all().get();
      awaitRecords(from, all, 0);
      var offsets =
          all.stream().collect(Collectors.toMap(each -> each, each -> new OffsetAndMetadata(0)));
      for (int i = 0; i < GROUPS; i++) {
        from.alterConsumerGroupOffsets("g" + i, offsets).all().get();
      }
      long startNanos = System.nanoTime();
      try (TestServer mirror = mirror(workspace, source, target, TOPIC)) {
        awaitRecords(to, all, 0);
        List<Double> delaysMs = new ArrayList<>();
        Await.strictly(
            "the groups",
            TIMEOUT,
            () -> {
              for (int i = 0; i < 10; i++) {
                producer.send(new ProducerRecord<>(TOPIC, new byte[RECORD_BYTES]));
                producer.flush();
                long sentNanos = System.nanoTime();
                awaitRecords(to, all, delaysMs.size() + 1L);
                delaysMs.add((System.nanoTime() - sentNanos) / 1e6);
              }
              return to.listGroups().valid().get().size() == GROUPS;
            });
        Collections.sort(delaysMs);
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put(
            "Mirror 5k groups: start to all copied, s", (System.nanoTime() - startNanos) / 1e9);
        figures.put("Mirror 5k groups: median delay, ms", delaysMs.get(delaysMs.size() / 2));
        figures.put("Mirror 5k groups: longest delay, ms", Collections.max(delaysMs));
        figures.put("Mirror 5k groups: resident MiB", mirror.usage().residentBytes() / 1048576.0);
        mirror.kill();
        run.add(Map.of(), figures);
      }
    } catch (ExecutionException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static TestServer mirror(
      TempServerDirectories workspace, SingleBroker source, SingleBroker target, String topics) {
    return CastellanLauncher.startTool(
        workspace.directory("mirror"),
        "mirror",
        "--from",
        source.bootstrap(),
        "--to",
        target.bootstrap(),
        "--topic",
        topics);
  }

  /** It has a task for each core, and large batches in the source's codec. */
  private static TestServer mirrorMaker(Path directory, SingleBroker source, SingleBroker target) {
    List<String> lines =
        new ArrayList<>(
            List.of(
                "clusters=a,b",
                "a.bootstrap.servers=" + source.bootstrap(),
                "b.bootstrap.servers=" + target.bootstrap(),
                "a->b.enabled=true",
                "a->b.topics=" + TOPIC,
                "emit.heartbeats.enabled=false",
                "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
                "tasks.max=" + Runtime.getRuntime().availableProcessors(),
                "b.producer.compression.type=lz4",
                "b.producer.batch.size=262144",
                "b.producer.linger.ms=50"));
    Stream.of(
            "",
            "offset.storage.",
            "config.storage.",
            "status.storage.",
            "checkpoints.topic.",
            "heartbeats.topic.",
            "offset-syncs.topic.")
        .forEach(topic -> lines.add(topic + "replication.factor=1"));
    ApacheRelease release = ApacheRelease.CONNECT_4_4_0;
    List<String> flags = new ArrayList<>(BenchmarkMain.KAFKA_JVM);
    flags.addAll(release.jvmFlags("WARN"));
    List<String> arguments =
        List.of(ApacheServerLauncher.write(directory.resolve("mm2.properties"), lines).toString());
    return TestServer.start(
        "MirrorMaker",
        JavaCommandBuilder.command(
            flags, release.classPath(), "org.apache.kafka.connect.mirror.MirrorMaker", arguments),
        directory,
        Map.of(),
        () -> true,
        TIMEOUT);
  }

  private static List<TopicPartition> partitions(String topic, int count) {
    return IntStream.range(0, count).mapToObj(index -> new TopicPartition(topic, index)).toList();
  }

  /** Returns how many records the partitions have, once that is enough. */
  private static long awaitRecords(Admin admin, List<TopicPartition> partitions, long least) {
    var request =
        partitions.stream().collect(Collectors.toMap(each -> each, each -> OffsetSpec.latest()));
    Set<String> topics = partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
    Await.until("the topics", TIMEOUT, () -> admin.listTopics().names().get().containsAll(topics));
    AtomicLong records = new AtomicLong();
    Await.until(
        least + " records",
        TIMEOUT,
        () -> {
          BenchmarkMain.sleep(Duration.ofMillis(50 + partitions.size() / 10));
          records.set(
              admin.listOffsets(request).all().get().values().stream()
                  .mapToLong(end -> end.offset())
                  .sum());
          return records.get() >= least;
        });
    return records.get();
  }

  private static long size(Admin admin) throws ExecutionException, InterruptedException {
    int broker = admin.describeCluster().nodes().get().iterator().next().id();
    return admin.describeLogDirs(List.of(broker)).allDescriptions().get().values().stream()
        .flatMap(dirs -> dirs.values().stream())
        .flatMap(dir -> dir.replicaInfos().entrySet().stream())
        .filter(log -> log.getKey().topic().equals(TOPIC))
        .mapToLong(log -> log.getValue().size())
        .sum();
  }

  private static Admin admin(SingleBroker cluster) {
    return Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()));
  }

  private static KafkaProducer<byte[], byte[]> producer(SingleBroker cluster) {
    return new KafkaProducer<>(
        Map.<String, Object>of(
            "bootstrap.servers",
            cluster.bootstrap(),
            "compression.type",
            "lz4",
            "batch.size",
            65_536,
            "linger.ms",
            50),
        new ByteArraySerializer(),
        new ByteArraySerializer());
  }
}
