package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests server-side assignment (KIP-848) with Apache Kafka consumers on three brokers in three
 * racks.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ServerSideAssignmentTest {
  private ThreeBrokerTestCluster cluster;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    cluster =
        new ThreeBrokerTestCluster(
            dir,
            Map.of(
                "offsets.topic.num.partitions",
                "1",
                "auto.create.topics.enable",
                "false",
                "group.consumer.min.heartbeat.interval.ms",
                "100",
                "group.consumer.heartbeat.interval.ms",
                "100"));
    create("a", 0, 1, 1, 0);
    create("b", 0, 1, 1, 0);
  }

  @AfterAll
  void stop() throws Exception {
    cluster.close();
  }

  @Test
  @Tag("slow")
  void regexSubscriptionMatchesWholeNamesAndNewTopics() throws Exception {
    create("log1", 0);
    create("catalog1", 0);
    try (KafkaConsumer<Integer, Integer> consumer = consumer("regex", "uniform", "")) {
      consumer.subscribe(new SubscriptionPattern("log\\d+"));
      Await.strictly(() -> assignmentText(consumer).equals("log1-0"));
      create("log22", 1);
      Await.strictly(() -> assignmentText(consumer).equals("log1-0 log22-0"));
    }
  }

  @Test
  void rangeAssignorAssignsSameRangeOfEveryTopic() throws Exception {
    try (KafkaConsumer<Integer, Integer> first = consumer("runs", "range", "");
        KafkaConsumer<Integer, Integer> second = consumer("runs", "range", "")) {
      joinOneAfterAnother(first, second);
      assertEquals("a-0 a-1 b-0 b-1", assignmentText(first));
      assertEquals("a-2 a-3 b-2 b-3", assignmentText(second));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"uniform", "range"})
  void assignsPartitionsInMembersRack(String assignor) throws Exception {
    try (KafkaConsumer<Integer, Integer> first = consumer(assignor, assignor, "rack-1");
        KafkaConsumer<Integer, Integer> second = consumer(assignor, assignor, "rack-0")) {
      joinOneAfterAnother(first, second);
      assertEquals("a-1 a-2 b-1 b-2", assignmentText(first));
      assertEquals("a-0 a-3 b-0 b-3", assignmentText(second));
    }
  }

  /** Creates a topic with one partition on each of the given brokers. */
  private void create(String topic, int... brokers) throws Exception {
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    for (int broker : brokers) {
      replicas.put(replicas.size(), List.of(broker));
    }
    try (Admin admin = cluster.admin()) {
      admin.createTopics(List.of(new NewTopic(topic, replicas))).all().get();
    }
    cluster.everyBroker().awaitTopic(topic);
  }

  private KafkaConsumer<Integer, Integer> consumer(String group, String assignor, String rack) {
    return new KafkaConsumer<>(
        Map.of(
            "bootstrap.servers",
            cluster.bootstrap(),
            "group.id",
            group,
            "group.protocol",
            "consumer",
            "group.remote.assignor",
            assignor,
            "client.rack",
            rack,
            "enable.auto.commit",
            "false",
            "fetch.max.wait.ms",
            "50"),
        new IntegerDeserializer(),
        new IntegerDeserializer());
  }

  private static void joinOneAfterAnother(KafkaConsumer<?, ?> first, KafkaConsumer<?, ?> second)
      throws Exception {
    first.subscribe(List.of("a", "b"));
    Await.strictly(() -> pollAssignment(first).size() == 8);
    second.subscribe(List.of("a", "b"));
    Await.strictly(() ->
        List.of(pollAssignment(first).size(), pollAssignment(second).size()).equals(List.of(4, 4)));
  }

  private static String assignmentText(KafkaConsumer<?, ?> consumer) {
    return pollAssignment(consumer).stream()
        .map(TopicPartition::toString)
        .sorted()
        .collect(Collectors.joining(" "));
  }

  private static Set<TopicPartition> pollAssignment(KafkaConsumer<?, ?> consumer) {
    consumer.poll(Duration.ofMillis(20));
    return consumer.assignment();
  }
}
