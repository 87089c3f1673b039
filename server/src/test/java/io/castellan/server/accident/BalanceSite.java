package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.Terminal;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A cluster of three brokers with spare machines, and the operator's commands for it. */
final class BalanceSite implements AutoCloseable {
  static final String TOPIC = "bulk";

  /** A throttle at which no partition of {@link #fill} is copied within a test. */
  static final String CRAWL = "--throttle=0.001";

  private static final int RECORDS_PER_PARTITION = 16;

  final Site site;
  final List<Machine> brokers;
  final List<Machine> spares;
  final Admin admin;
  final ExecutorService threads = Executors.newCachedThreadPool();
  private final Closer closer = new Closer();
  private final Set<String> written = new TreeSet<>();

  /** A command that runs in the background. */
  final class Command {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final Future<Integer> exitCode;

    Command(String line) {
      List<String> words = List.of((line + " --bootstrap-server " + bootstrap()).split(" "));
      PrintStream out = new PrintStream(output, true, UTF_8);
      site.log.step(line);
      exitCode =
          threads.submit(() -> {
            try {
              return CommandTree.run(words, Terminal.of(out, out), Map.of());
            } finally {
              site.log.step(line + "\n" + this);
              ended.countDown();
            }
          });
    }

    Command awaitOutput(String text) throws Exception {
      Await.strictly(() -> exitCode.isDone() || toString().contains(text));
      assertTrue(toString().contains(text), this::toString);
      return this;
    }

    Command awaitMoves() throws Exception {
      awaitOutput("Moved ");
      Await.eventually(() -> assertFalse(moving().isEmpty()));
      return this;
    }

    Command expect(int code, String text) throws Exception {
      assertEquals(code, exitCode.get(3, TimeUnit.MINUTES), this::toString);
      return awaitOutput(text);
    }

    /** An interrupt ends a run without any clean-up, as a kill does. */
    void kill() throws InterruptedException {
      exitCode.cancel(true);
      assertTrue(ended.await(1, TimeUnit.MINUTES));
    }

    @Override
    public String toString() {
      return output.toString(UTF_8);
    }
  }

  BalanceSite(Path root, boolean kraft, int spareCount) throws IOException {
    this(root, kraft, spareCount, "a");
  }

  BalanceSite(Path root, boolean kraft, int spareCount, String... logDirs) throws IOException {
    site = new Site(root, false);
    brokers =
        kraft
            ? Layouts.growingKraft(site, 3 + spareCount, logDirs)
            : Layouts.kafkaOnZooKeeper(site, 3 + spareCount, logDirs);
    spares = brokers.subList(3, brokers.size());
    configure("offsets.topic.replication.factor", "3");
    configure("transaction.state.log.num.partitions", "2");
    configure("min.insync.replicas", "2");
    configure("replica.fetch.max.bytes", "32768");
    // No replica may leave an ISR only because the machine is busy.
    configure("replica.lag.time.max.ms", "30000");
    configure(kraft ? "broker.session.timeout.ms" : "zookeeper.session.timeout.ms", "6000");
    for (Volume volume : site.volumes()) {
      Files.createDirectories(volume.path());
    }
    closer.<AutoCloseable>add(() ->
        site.log.save(
            Path.of("target", "accidents", root.getFileName() + (kraft ? "-kraft" : "") + ".log")));
    closer.add(TrialLog.install());
    closer.add(site.network);
    site.machines.forEach(machine -> closer.<AutoCloseable>add(machine::kill));
    closer.<AutoCloseable>add(threads::shutdownNow);
    admin = closer.add(Admin.create(client()));
  }

  void configure(String key, String value) {
    brokers.forEach(broker -> broker.config.put(key, value));
  }

  String bootstrap() {
    return brokers.stream()
        .limit(3)
        .map(broker -> Layouts.HOST + broker.port("kafka"))
        .collect(Collectors.joining(","));
  }

  Map<String, Object> client() {
    return new HashMap<>(Map.of("bootstrap.servers", bootstrap()));
  }

  Command run(String line) {
    return new Command(line);
  }

  /** Starts all but the spares, and gives them partitions of 256 to 512 KiB. */
  void fill(int partitions) throws Exception {
    if (!brokers.contains(site.machines.get(0))) {
      launch(site.machines.subList(0, 1));
    }
    start(brokers.subList(0, 3));
    admin.createTopics(List.of(new NewTopic(TOPIC, partitions, (short) 3))).all().get();
    Machine.everyBroker(brokers).awaitTopic(TOPIC);
    Map<String, Object> config = client();
    config.put("max.in.flight.requests.per.connection", 1);
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < RECORDS_PER_PARTITION * partitions; i++) {
        int partition = i % partitions;
        producer.send(
            new ProducerRecord<>(
                TOPIC, partition, "key" + i, "x".repeat(16_384 + 16_384 * partition / partitions)));
        written.add("key" + i);
      }
    }
  }

  /** Returns once every running broker knows of the others. */
  void start(List<Machine> machines) throws Exception {
    launch(machines);
    awaitLiveBrokers();
  }

  void awaitLiveBrokers() throws Exception {
    Machine.everyBroker(brokers)
        .awaitBrokers((int) brokers.stream().filter(Machine::isRunning).count());
  }

  private void launch(List<Machine> machines) throws Exception {
    machines.forEach(machine -> machine.start(Map.of()));
    Await.strictly(() -> machines.stream().noneMatch(Machine::isStarting));
    assertTrue(
        machines.stream().allMatch(Machine::isRunning), () -> site.log.takeProblems().toString());
  }

  Set<TopicPartition> moving() throws Exception {
    return admin.listPartitionReassignments().reassignments().get().keySet();
  }

  /** Returns the partitions of {@link #TOPIC}, as the first running broker sees them. */
  List<LogCluster.Placement> placements() {
    return brokers.stream()
        .filter(Machine::isRunning)
        .findFirst()
        .orElseThrow()
        .broker()
        .logCluster()
        .partitions(TOPIC);
  }

  long replicasOn(Machine broker) {
    return placements().stream()
        .filter(partition -> partition.replicas().contains(broker.id))
        .count();
  }

  Map<TopicPartition, Long> logs(Machine broker) throws Exception {
    Map<TopicPartition, Long> sizes = new HashMap<>();
    for (LogDirDescription directory :
        requireNonNull(
                admin.describeLogDirs(List.of(broker.id)).allDescriptions().get().get(broker.id))
            .values()) {
      directory.replicaInfos().forEach((partition, log) -> sizes.put(partition, log.size()));
    }
    return sizes;
  }

  /** Expects that each running broker's disk use is within 10% of the mean. */
  void expectEven() throws Exception {
    Await.eventually(() -> {
      LongSummaryStatistics used = new LongSummaryStatistics();
      for (Machine broker : brokers.stream().filter(Machine::isRunning).toList()) {
        used.accept(logs(broker).values().stream().mapToLong(size -> size).sum());
      }
      assertTrue(
          used.getMin() >= 0.9 * used.getAverage() && used.getMax() <= 1.1 * used.getAverage(),
          used.toString());
    });
  }

  /** Returns the throttles and the state of runs, each as its resource's name, key and value. */
  Set<String> leftovers() throws Exception {
    List<ConfigResource> resources =
        new ArrayList<>(
            List.of(
                new ConfigResource(ConfigResource.Type.TOPIC, TOPIC),
                new ConfigResource(ConfigResource.Type.BROKER, "")));
    brokers.stream()
        .filter(Machine::isRunning)
        .forEach(broker ->
            resources.add(new ConfigResource(ConfigResource.Type.BROKER, "" + broker.id)));
    Set<String> found = new TreeSet<>();
    admin
        .describeConfigs(resources)
        .all()
        .get()
        .forEach((resource, config) ->
            config.entries().stream()
                .filter(entry ->
                    !entry.isDefault()
                        && entry
                            .name()
                            .matches(
                                ".*(throttled|dirs\\.io|castellan\\.balance\\.(?!v1\\.drained)|castellan_).*"))
                .forEach(entry ->
                    found.add(resource.name() + " " + entry.name() + "=" + entry.value())));
    return found;
  }

  /** Expects no move, no throttle but these, full ISRs, and every record. */
  void expectAtRest(String... throttles) throws Exception {
    Await.eventually(() -> {
      assertEquals(Set.of(), moving());
      assertEquals(Set.of(throttles), leftovers());
      placements()
          .forEach(partition ->
              assertEquals(
                  List.of(3, 3), List.of(partition.replicas().size(), partition.isr().size())));
    });
    assertEquals(List.copyOf(written), keys(TOPIC));
  }

  /** Returns the keys of a topic's committed records, sorted. */
  List<String> keys(String topic) throws Exception {
    Map<String, Object> config = client();
    config.putAll(
        Map.of(
            "auto.offset.reset",
            "earliest",
            "isolation.level",
            "read_committed",
            "fetch.max.wait.ms",
            20));
    List<String> keys = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(
          consumer.partitionsFor(topic).stream()
              .map(info -> new TopicPartition(topic, info.partition()))
              .toList());
      Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
      Await.strictly(() -> {
        consumer.poll(Duration.ofMillis(50)).forEach(record -> keys.add(record.key()));
        return ends.entrySet().stream()
            .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
      });
    }
    return keys.stream().sorted().toList();
  }

  @Override
  public void close() {
    closer.close();
  }
}
