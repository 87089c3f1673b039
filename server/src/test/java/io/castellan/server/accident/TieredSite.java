package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.Terminal;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A tiered cluster for accidents that are scripted one by one. Topics have one replica, and a
 * segment for each record.
 */
final class TieredSite implements AutoCloseable {
  final Site site;
  final List<Machine> brokers;
  final Machine broker;
  final Path store;
  private final Closer closer = new Closer();
  private final List<String> problems = new ArrayList<>();
  private final Admin admin;

  TieredSite(Site site, Function<Site, List<Machine>> layout) throws IOException {
    this.site = site;
    brokers = layout.apply(site);
    broker = brokers.get(0);
    var _ = new TieredWorkload(site, brokers);
    store = Files.createDirectories(site.stores.get(0).path());
    closer.add(TrialLog.install());
    closer.add(site.network);
    site.machines.forEach(machine -> closer.<AutoCloseable>add(machine::kill));
    admin = closer.add(Admin.create(client()));
  }

  Admin admin() {
    return admin;
  }

  void start() throws Exception {
    start(Map.of());
  }

  /** Starts the machines that are down, with more config for the first broker. */
  void start(Map<String, String> overrides) throws Exception {
    for (Machine machine : site.machines) {
      machine.start(machine == broker ? overrides : Map.of());
      Await.strictly(() -> !machine.isStarting());
      assertTrue(machine.isRunning(), () -> problems().toString());
    }
  }

  void restart(Map<String, String> overrides) throws Exception {
    broker.stop();
    start(overrides);
  }

  Volume folder(String topic) {
    return new Volume(broker.volumes.get(0).path().resolve(topic + "-0"), false);
  }

  void create(String topic, Machine host) throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic(topic, Map.of(0, List.of(host.id)))
                    .configs(Map.of("remote.storage.enable", "true", "local.retention.ms", "1"))))
        .all()
        .get();
  }

  /** Writes a record, and returns its offset. */
  long write(String topic, String value) throws Exception {
    try (var producer =
        new KafkaProducer<>(client(), new StringSerializer(), new StringSerializer())) {
      return producer.send(new ProducerRecord<>(topic, value)).get().offset();
    }
  }

  /** Writes records, and waits until they are only in the store. */
  void upload(String topic, String... values) throws Exception {
    for (String value : values) {
      awaitOffset(topic, OffsetSpec.earliestLocal(), write(topic, value) + 1);
    }
  }

  void awaitOffset(String topic, OffsetSpec spec, long expected) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    Await.strictly(() -> {
      try {
        return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset()
            == expected;
      } catch (ExecutionException e) {
        // The client asks any broker for the leader, also one that has not heard of the topic.
        if (e.getCause() instanceof UnknownTopicOrPartitionException) {
          return false;
        }
        throw e;
      }
    });
  }

  void deleteRecords(String topic, long before) throws Exception {
    admin
        .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(before)))
        .all()
        .get();
  }

  /** Returns the offsets and values, such as {@code 0a 1b}. */
  String read(String topic) throws Exception {
    Map<String, Object> config = client();
    config.put("auto.offset.reset", "earliest");
    config.put("fetch.max.wait.ms", 20);
    TopicPartition partition = new TopicPartition(topic, 0);
    List<String> records = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).values().iterator().next();
      Await.strictly(() -> {
        consumer
            .poll(Duration.ofMillis(20))
            .forEach(record -> records.add(record.offset() + record.value()));
        return consumer.position(partition) >= end;
      });
    }
    return String.join(" ", records);
  }

  /** Returns the sorted objects whose keys start with a prefix. */
  List<Path> objects(String prefix) throws IOException {
    try (Stream<Path> files = Files.walk(store)) {
      return files
          .filter(file ->
              Files.isRegularFile(file) && store.relativize(file).toString().startsWith(prefix))
          .sorted()
          .toList();
    } catch (UncheckedIOException deletedMeanwhile) {
      return objects(prefix);
    }
  }

  List<String> problems() {
    problems.addAll(site.log.takeProblems());
    return problems;
  }

  /** Waits for a warning or an error, and forgets those so far. */
  void awaitProblem(String text) throws Exception {
    Await.strictly(() -> problems().stream().anyMatch(line -> line.contains(text)));
    problems.clear();
  }

  /**
   * Runs {@code castellan remote-orphans} with changes to the broker's config, and returns its exit
   * code and output.
   */
  String orphans(Map<String, String> overrides, String... options) throws Exception {
    Map<String, String> config = new HashMap<>(broker.config);
    config.putAll(overrides);
    Path file =
        Files.write(
            site.root.resolve("server.properties"),
            config.entrySet().stream()
                .map(entry -> entry.getKey() + "=" + entry.getValue())
                .toList());
    List<String> args =
        new ArrayList<>(
            List.of(
                "remote-orphans",
                "--server-properties",
                file.toString(),
                "--bootstrap-server",
                Layouts.HOST + broker.port("kafka")));
    args.addAll(List.of(options));
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, UTF_8);
    return "exit "
        + CommandTree.run(args, Terminal.of(out, out), Map.of())
        + "\n"
        + text.toString(UTF_8);
  }

  private Map<String, Object> client() {
    return new HashMap<>(
        Map.of(
            "bootstrap.servers",
            Layouts.HOST + broker.port("kafka"),
            "retry.backoff.ms",
            20,
            "retry.backoff.max.ms",
            100,
            "reconnect.backoff.max.ms",
            100,
            "enable.metrics.push",
            false));
  }

  @Override
  public void close() throws IOException {
    site.log.save(Path.of("target", "accidents", "tiered." + site.root.getFileName() + ".log"));
    closer.close();
  }
}
