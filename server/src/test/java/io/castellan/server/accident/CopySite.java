package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.Terminal;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A cluster that is mirrored, backed up or restored into, with Apache's clients. */
final class CopySite implements AutoCloseable {
  final Site site;
  final List<Machine> brokers;
  final Admin admin;
  private final Closer closer = new Closer();

  /** A command that runs in the background. */
  static final class Command implements AutoCloseable {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final FutureTask<Integer> exitCode;
    private final Thread thread;

    Command(String name, String options) {
      List<String> args = List.of((name + " " + options).strip().split(" +"));
      PrintStream out = new PrintStream(output, true, UTF_8);
      exitCode = new FutureTask<>(() -> CommandTree.run(args, Terminal.of(out, out), Map.of()));
      thread = new Thread(exitCode, name);
      thread.start();
    }

    Command await(String... texts) throws Exception {
      for (String text : texts) {
        Await.eventually(
            () -> assertTrue(exitCode.isDone() || toString().contains(text), this::toString));
        assertTrue(
            toString().contains(text),
            this + (exitCode.isDone() ? "exit code " + exitCode.get() : ""));
      }
      return this;
    }

    Command expect(int code, String... texts) throws Exception {
      assertEquals(code, exitCode.get(3, TimeUnit.MINUTES), this::toString);
      return await(texts);
    }

    /** An interrupt ends a command without any clean-up, as a kill does. */
    @Override
    public void close() {
      thread.interrupt();
      assertDoesNotThrow(() -> thread.join(60_000));
      assertFalse(thread.isAlive());
    }

    @Override
    public String toString() {
      return output.toString(UTF_8);
    }
  }

  CopySite(Path root, boolean kraft, int count) throws IOException {
    site = new Site(root, false);
    brokers =
        kraft
            ? Layouts.isolatedKraft(site, count, "a")
            : Layouts.kafkaOnZooKeeper(site, count, "a");
    site.withRole("zk").forEach(server -> server.config.put("maxSessionTimeout", "30000"));
    site.withRole("controller")
        .forEach(server -> server.config.put("broker.session.timeout.ms", "30000"));
    for (Machine broker : brokers) {
      broker.config.putAll(
          Map.of(
              "transaction.state.log.num.partitions",
              "1",
              "transaction.state.log.replication.factor",
              "1",
              "transaction.state.log.min.isr",
              "1",
              "group.initial.rebalance.delay.ms",
              "0",
              "controlled.shutdown.enable",
              "true",
              "replica.lag.time.max.ms",
              "30000",
              kraft ? "broker.session.timeout.ms" : "zookeeper.session.timeout.ms",
              "30000"));
    }
    for (Volume volume : site.volumes()) {
      Files.createDirectories(volume.path());
    }
    closer.add(site.network);
    site.machines.forEach(machine -> closer.<AutoCloseable>add(machine::kill));
    admin = closer.add(Admin.create(client()));
  }

  CopySite start() throws Exception {
    for (List<Machine> machines : List.of(site.machines.subList(0, 1), brokers)) {
      machines.forEach(machine -> machine.start(Map.of()));
      Await.strictly(() -> machines.stream().noneMatch(Machine::isStarting));
      assertTrue(
          machines.stream().allMatch(Machine::isRunning), () -> site.log.takeProblems().toString());
    }
    Machine.everyBroker(brokers).awaitBrokers(brokers.size());
    return this;
  }

  String bootstrap() {
    return brokers.stream()
        .map(broker -> Layouts.HOST + broker.port("kafka"))
        .collect(Collectors.joining(","));
  }

  private Map<String, Object> client() {
    return new HashMap<>(Map.of("bootstrap.servers", bootstrap(), "reconnect.backoff.max.ms", 100));
  }

  KafkaProducer<String, String> producer(Map<String, Object> more) {
    Map<String, Object> config = client();
    config.put("max.in.flight.requests.per.connection", 1);
    config.putAll(more);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  /** Creates a topic with one partition. */
  void create(String topic, String... values) throws Exception {
    Await.eventually(
        () -> admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get());
    Machine.everyBroker(brokers).awaitTopic(topic);
    write(topic, values);
  }

  void delete(String topic) throws Exception {
    admin.deleteTopics(List.of(topic)).all().get();
    Machine.everyBroker(brokers).awaitNoTopic(topic);
  }

  /** Appends one batch to the first partition. */
  void write(String topic, String... values) throws Exception {
    try (var producer = producer(Map.of("linger.ms", 10_000))) {
      var sent =
          Stream.of(values)
              .map(value -> producer.send(new ProducerRecord<>(topic, 0, value, value)))
              .toList();
      producer.flush();
      for (var each : sent) {
        each.get();
      }
    }
  }

  /** Returns each record of the first partition as its offset and value. */
  String read(String topic) throws Exception {
    TopicPartition first = new TopicPartition(topic, 0);
    Map<String, Object> config = client();
    config.putAll(Map.of("auto.offset.reset", "earliest", "fetch.max.wait.ms", 20));
    StringJoiner records = new StringJoiner(" ");
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(first));
      long end = requireNonNull(consumer.endOffsets(List.of(first)).get(first));
      Await.strictly(() -> {
        consumer
            .poll(Duration.ofMillis(50))
            .forEach(record -> records.add(record.offset() + record.value()));
        return consumer.position(first) >= end;
      });
    }
    return records.toString();
  }

  void expect(String topic, String records) throws Exception {
    Await.eventually(() -> assertEquals(records, read(topic)));
  }

  void deleteRecords(String topic, long before) throws Exception {
    admin
        .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(before)))
        .all()
        .get();
  }

  /** Commits the offset of a group that has the topic's name. */
  void commit(String topic, long offset) throws Exception {
    admin
        .alterConsumerGroupOffsets(
            topic, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)))
        .all()
        .get();
  }

  /** Returns a member of the topic's group, which commits nothing. */
  KafkaConsumer<String, String> join(String topic) throws Exception {
    Map<String, Object> config = client();
    config.putAll(Map.of("group.id", topic, "enable.auto.commit", false, "fetch.max.wait.ms", 20));
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    Await.strictly(() -> {
      consumer.poll(Duration.ofMillis(50));
      return !consumer.assignment().isEmpty();
    });
    return consumer;
  }

  void expectCommitted(String topic, long offset) throws Exception {
    Await.eventually(() ->
        assertEquals(
            new OffsetAndMetadata(offset),
            admin
                .listConsumerGroupOffsets(topic)
                .partitionsToOffsetAndMetadata()
                .get()
                .get(new TopicPartition(topic, 0))));
  }

  void set(String topic, String key, String value) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, topic),
                List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
        .all()
        .get();
    expectConfig(topic, key, value);
  }

  void expectConfig(String topic, String key, String value) throws Exception {
    Machine.everyBroker(brokers)
        .awaitConfig(new ConfigResource(ConfigResource.Type.TOPIC, topic), key, value);
  }

  @Override
  public void close() {
    closer.close();
  }
}
