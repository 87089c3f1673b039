package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.client.AllPartitionsProducer;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Performs test setup and verification steps on any broker with Apache Kafka's clients and tools.
 * Every step must succeed. Only the {@code run} methods start another JVM, with the chosen release.
 */
final class KafkaTestSetupClient implements AutoCloseable {
  private final ApacheCliToolRunner runner;

  /**
   * Creates a setup client with Kafka 3.9.2, the newest client release that supports every tested
   * broker version.
   */
  KafkaTestSetupClient() {
    this(ApacheRelease.KAFKA_3_9_2);
  }

  KafkaTestSetupClient(ApacheRelease release) {
    runner = ApacheCliToolRunner.forLongRuns(release);
  }

  /** Makes one call with a new admin client, and returns its result. */
  static <T> T admin(String bootstrap, Function<Admin, KafkaFuture<T>> call) {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      return call.apply(admin).toCompletionStage().toCompletableFuture().join();
    }
  }

  /** Creates a topic, and waits until each of the bootstrap servers knows its leaders. */
  static void createTopic(String bootstrap, NewTopic topic) {
    admin(bootstrap, admin -> admin.createTopics(List.of(topic)).all());
    EveryBroker.of(bootstrap).awaitTopic(topic.name());
  }

  void createTopic(String bootstrap, String topic, int partitions) {
    createTopic(bootstrap, new NewTopic(topic, partitions, (short) 1));
  }

  /** Produces {@code value 0} to {@code value COUNT-1}, spread over the topic's partitions. */
  void write(String bootstrap, String topic, int count) {
    assertDoesNotThrow(
        () -> AllPartitionsProducer.main(new String[] {bootstrap, topic, String.valueOf(count)}));
  }

  /**
   * Returns the record values that a read_committed consumer sees in each partition, in offset
   * order.
   */
  Map<Integer, List<String>> values(String bootstrap, String topic) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "isolation.level",
            "read_committed",
            "auto.offset.reset",
            "none",
            "fetch.max.wait.ms",
            20);
    Map<Integer, List<String>> values = new TreeMap<>();
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      Map<TopicPartition, Long> ends =
          consumer.endOffsets(
              consumer.partitionsFor(topic).stream()
                  .map(info -> new TopicPartition(topic, info.partition()))
                  .toList());
      consumer.assign(ends.keySet());
      consumer.seekToBeginning(ends.keySet());
      Await.strictly(
          "the end of " + topic,
          () -> {
            for (var record : consumer.poll(Duration.ofMillis(50))) {
              values
                  .computeIfAbsent(record.partition(), _ -> new ArrayList<>())
                  .add(record.value());
            }
            return ends.entrySet().stream()
                .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
          });
    }
    return values;
  }

  /** Runs a tool with space-separated options and returns its output. */
  String run(ApacheCliTool tool, String bootstrap, String options) {
    return run(
        tool.mainClass(runner.release()),
        ("--bootstrap-server " + bootstrap + " " + options).split(" "));
  }

  /** Runs one of the test client programs and returns its output. */
  String run(Class<?> client, String... arguments) {
    return run(client.getName(), arguments);
  }

  private String run(String mainClass, String... arguments) {
    CliToolResult run = runner.run(mainClass, Arrays.asList(arguments), List.of(), false);
    assertEquals(0, run.exitCode(), () -> mainClass + ": " + run.out() + run.err());
    return run.out();
  }

  @Override
  public void close() {
    runner.close();
  }
}
