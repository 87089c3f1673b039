package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replaces a Castellan broker with an Apache Kafka broker on the same {@code __consumer_offsets}
 * data, and then switches back. Each time, the old broker is killed while group members are active.
 * Every group must resume where it stopped, even a group whose type the Apache broker does not
 * support.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
@ZooKeeperOnly
class ConsumerOffsetsTopicCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String TOPIC = "t";
  private static final int PARTITIONS = 6;
  private static final int RECORDS = 1_200;
  private static final int SHARE_GROUP_RECORDS = 500;

  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=6000",
          "offsets.topic.num.partitions=3",
          "share.coordinator.state.topic.replication.factor=1",
          "share.coordinator.state.topic.min.isr=1",
          "share.coordinator.state.topic.num.partitions=3",
          "group.consumer.min.heartbeat.interval.ms=300",
          "group.consumer.heartbeat.interval.ms=300");

  static List<ApacheRelease> releases() {
    return List.of(ApacheRelease.KAFKA_3_4_1, ApacheRelease.KAFKA_3_9_2);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void groupsOfEveryTypeResumeFromCommittedOffsets(ApacheRelease release, @TempDir Path directory)
      throws IOException {
    try (KafkaCluster cluster =
            KafkaCluster.withZooKeeper(directory, BROKER_CONFIG, "minSessionTimeout=1000")
                .add(Roles.BROKER, 0);
        KafkaTestSetupClient testClient = new KafkaTestSetupClient();
        KafkaTestSetupClient kafka4Client = new KafkaTestSetupClient(ApacheRelease.KAFKA_4_4_0)) {
      cluster.start(CASTELLAN, 0);
      String bootstrap = cluster.bootstrap();
      testClient.createTopic(bootstrap, TOPIC, PARTITIONS);
      kafka4Client.run(
          ApacheCliTool.CONFIGS,
          bootstrap,
          "--alter --entity-type groups --entity-name shared --add-config"
              + " share.auto.offset.reset=earliest");
      testClient.write(bootstrap, TOPIC, RECORDS);
      List<String> shareGroupValues =
          new ArrayList<>(consumeWithShareGroup(kafka4Client, bootstrap, SHARE_GROUP_RECORDS));
      try (ConsumerGroupUnderTest classicGroup =
              new ConsumerGroupUnderTest(directory, bootstrap, "classic");
          ConsumerGroupUnderTest consumerProtocolGroup =
              new ConsumerGroupUnderTest(directory, bootstrap, "assigned")) {
        classicGroup.join("all-along", "session.timeout.ms=6000");
        consumerProtocolGroup.join("first", "group.protocol=consumer");
        awaitRead(RECORDS, classicGroup, consumerProtocolGroup);
        cluster.kill(0);

        // kill the KIP-848 consumers too, because the Apache broker that starts next does not
        // support that protocol
        consumerProtocolGroup.killAll();
        cluster.start(KafkaServer.of(release), 0);
        consumerProtocolGroup.join("second", "session.timeout.ms=6000");
        testClient.write(bootstrap, TOPIC, RECORDS);
        awaitRead(2 * RECORDS, classicGroup, consumerProtocolGroup);
        cluster.kill(0);

        cluster.start(CASTELLAN, 0);
        testClient.write(bootstrap, TOPIC, RECORDS);
        awaitRead(3 * RECORDS, classicGroup, consumerProtocolGroup);
        consumerProtocolGroup.join("third", "group.protocol=consumer");
        consumerProtocolGroup.leave("second");
        testClient.write(bootstrap, TOPIC, RECORDS);
        awaitRead(4 * RECORDS, classicGroup, consumerProtocolGroup);
      }
      shareGroupValues.addAll(
          consumeWithShareGroup(kafka4Client, bootstrap, 4 * RECORDS - SHARE_GROUP_RECORDS));
      Map<String, Long> deliveryCounts =
          shareGroupValues.stream()
              .collect(Collectors.groupingBy(value -> value, Collectors.counting()));
      assertEquals(RECORDS, deliveryCounts.size());
      assertEquals(
          Set.of(4L), Set.copyOf(deliveryCounts.values()), "how often each value was read");
      cluster.stopAll();
    }
  }

  private static void awaitRead(int count, ConsumerGroupUnderTest... groups) {
    Stream.of(groups).forEach(group -> group.awaitRead(count));
  }

  /**
   * The members of one consumer group, with the journal files in which they record their reads and
   * commits.
   */
  private static final class ConsumerGroupUnderTest implements AutoCloseable {
    private final String bootstrap;
    private final String group;
    private final Path directory;
    private final RecordedConsumerHistoryReader journals;
    private ConsumerProcessLauncher consumers;
    private Map<Integer, Long> committed = new TreeMap<>();
    private Map<Path, Integer> journalLengths;

    ConsumerGroupUnderTest(Path directory, String bootstrap, String group) throws IOException {
      this.bootstrap = bootstrap;
      this.group = group;
      this.directory = Files.createDirectory(directory.resolve(group));
      this.journals = new RecordedConsumerHistoryReader(this.directory);
      this.consumers = new ConsumerProcessLauncher(bootstrap, TOPIC, group, this.directory);
      this.journalLengths = journals.lengths();
    }

    /** Adds two members to the consumer group, both running in one new process. */
    void join(String name, String config) {
      consumers.join(ApacheRelease.KAFKA_4_4_0, name, 2, config);
    }

    void leave(String name) {
      journals.stop(name);
      consumers.awaitExit(name);
    }

    void killAll() {
      consumers.close();
      consumers = new ConsumerProcessLauncher(bootstrap, TOPIC, group, directory);
    }

    /**
     * Waits until the group has read and committed all records. Asserts that no member began
     * reading a partition below its previously committed offset.
     */
    void awaitRead(int count) {
      Await.until(
          count + " records read by " + group,
          TIMEOUT,
          () -> {
            if (!consumers.allRunning()) {
              throw new IllegalStateException(consumers.exitErrors());
            }
            return journals.readCount() == count && journals.isCommitted(count);
          });
      List<long[]> starts = journals.starts(journalLengths);
      for (long[] start : starts) {
        long committedOffset = committed.getOrDefault((int) start[0], 0L);
        assertTrue(
            start[1] >= committedOffset,
            () ->
                group
                    + ": partition "
                    + start[0]
                    + " started at offset "
                    + start[1]
                    + ", before the committed offset "
                    + committedOffset);
      }
      committed = journals.committed();
      journalLengths = journals.lengths();
    }

    @Override
    public void close() {
      consumers.names().forEach(this::leave);
      consumers.close();
    }
  }

  private static List<String> consumeWithShareGroup(
      KafkaTestSetupClient kafka4Client, String bootstrap, int count) {
    List<String> values =
        kafka4Client
            .run(
                ApacheCliTool.CONSOLE_SHARE_CONSUMER,
                bootstrap,
                "--group shared --timeout-ms 25000 --topic " + TOPIC + " --max-messages " + count)
            .lines()
            .toList();
    assertEquals(count, values.size());
    return values;
  }
}
