package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.AllPartitionsProducer;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests one consumer group whose members use many client releases and libraries, while members join
 * and leave and the coordinator is killed. No acknowledged commit may be lost, so no member may
 * start before a committed offset.
 */
@ExtendWith(ProcessLeakCheck.class)
class MixedClientConsumerGroupTest {
  private static final Duration TIMEOUT =
      Duration.ofSeconds(CompatibilityMatrix.isFull() ? 120 : 60);
  private static final String GROUP = "shared-group";
  private static final String TOPIC = "shared";
  private static final int RECORDS = 2_000;

  private static final String[] BROKER_CONFIG = {
    "group.initial.rebalance.delay.ms=0",
    "offsets.topic.num.partitions=5",
    "group.consumer.min.heartbeat.interval.ms=300",
    "group.consumer.heartbeat.interval.ms=300"
  };

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void groupWithConsumersOfAllReleasesLosesNoCommitWhenCoordinatorCrashes() throws Exception {
    List<ApacheRelease> releases =
        CompatibilityMatrix.isFull()
            ? ApacheRelease.kafkaClients().stream().filter(r -> r.isAtLeast(0, 9)).toList()
            : List.of(
                ApacheRelease.KAFKA_0_9_0_1, ApacheRelease.KAFKA_2_7_2, ApacheRelease.KAFKA_4_4_0);
    try (GroupFixture group = new GroupFixture(24)) {
      group.join(releases.get(0), "java-" + releases.get(0).version(), 1);
      group.awaitAssigned(1);
      for (ApacheRelease release : releases.subList(1, releases.size())) {
        group.join(release, "java-" + release.version(), 1);
      }
      int members = releases.size() + (group.joinLibrdkafka("librdkafka") ? 1 : 0);
      group.awaitAssigned(members);
      group.produce(RECORDS);
      group.awaitRead(RECORDS);
      group.leave("java-" + releases.get(0).version());
      group.awaitAssigned(members - 1);
      group.restartCoordinatorDuringConsumption();
      group.awaitRead(2 * RECORDS);
      group.awaitAssigned(members - 1);
      group.join(releases.get(0), "again", 1);
      group.awaitAssigned(members);
      group.assertNoCommitWasLost();
    }
  }

  @Test
  void cooperativeRebalanceKeepsUnmovedPartitions() throws Exception {
    String[] cooperative = {
      "partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor"
    };
    try (GroupFixture group = new GroupFixture(12)) {
      group.join(ApacheRelease.KAFKA_4_4_0, "first", 1, cooperative);
      group.awaitAssigned(1);
      group.join(ApacheRelease.KAFKA_2_7_2, "second", 1, cooperative);
      group.awaitAssigned(2);
      // Expect 18 events in which a member starts reading a partition: 12 for the first member's
      // initial assignment, and 6 for the partitions that moved to the second member. The 6
      // partitions that the first member keeps must not be revoked and assigned again.
      assertEquals(12 + 6, group.journals.startCount());
    }
  }

  /** Upgrades the group from the classic protocol to KIP-848 and downgrades it again. */
  @Test
  void groupSwitchesBetweenClassicAndConsumerProtocolsWhileMembersConsume() throws Exception {
    String consumerProtocol = "group.protocol=consumer";
    try (GroupFixture group = new GroupFixture(6);
        KafkaTestSetupClient testClient = new KafkaTestSetupClient(ApacheRelease.KAFKA_4_4_0)) {
      group.join(ApacheRelease.KAFKA_2_7_2, "old", 1);
      group.awaitAssigned(1);
      group.awaitType(testClient, "Classic");
      group.join(ApacheRelease.KAFKA_4_4_0, "new", 1, consumerProtocol);
      group.awaitAssigned(2);
      group.awaitType(testClient, "Consumer");
      group.produce(RECORDS);
      group.awaitRead(RECORDS);
      group.leave("old");
      group.awaitAssigned(1);
      group.restartCoordinatorDuringConsumption();
      group.awaitRead(2 * RECORDS);
      group.join(ApacheRelease.KAFKA_2_7_2, "again", 1);
      group.awaitAssigned(2);
      group.awaitType(testClient, "Consumer");
      group.leave("new");
      group.awaitAssigned(1);
      group.awaitType(testClient, "Classic");
      group.produce(RECORDS);
      group.awaitRead(3 * RECORDS);
      group.assertNoCommitWasLost();
    }
  }

  @Test
  @FullMatrix
  void groupWithManyMembersLosesNoCommitWhenCoordinatorRestarts() throws Exception {
    int members = 300;
    try (GroupFixture group = new GroupFixture(members)) {
      group.join(ApacheRelease.KAFKA_3_9_2, "many", members * 2 / 3);
      group.join(ApacheRelease.KAFKA_4_4_0, "more", members - members * 2 / 3);
      group.awaitAssigned(members);
      group.produce(RECORDS);
      group.awaitRead(RECORDS);
      group.restartCoordinatorDuringConsumption();
      group.awaitRead(2 * RECORDS);
      group.leave("more");
      group.awaitAssigned(members * 2 / 3);
      group.assertNoCommitWasLost();
    }
  }

  /**
   * A broker, the group's consumers, and the journal files in which they record their reads and
   * commits.
   */
  private final class GroupFixture implements AutoCloseable {
    private final int partitions;
    private final int zooKeeperPort = FreePorts.free();
    private final int kafkaPort = FreePorts.free();
    private final TestServer zooKeeper;
    private TestServer broker;
    private final ConsumerProcessLauncher consumers;
    private final RecordedConsumerHistoryReader journals;
    private final Admin admin;
    private Map<Integer, Long> committed = Map.of();
    private Map<Path, Integer> journalLengths = Map.of();

    GroupFixture(int partitions) throws Exception {
      this.partitions = partitions;
      Path journalDirectory = Files.createDirectory(directory.resolve("journals"));
      journals = new RecordedConsumerHistoryReader(journalDirectory);
      zooKeeper =
          CastellanLauncher.zooKeeper(
              Files.createDirectory(directory.resolve("zookeeper")), zooKeeperPort);
      Files.createDirectory(directory.resolve("kafka"));
      broker = startBroker();
      consumers =
          new ConsumerProcessLauncher("127.0.0.1:" + kafkaPort, TOPIC, GROUP, journalDirectory);
      admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + kafkaPort));
      admin.createTopics(List.of(new NewTopic(TOPIC, partitions, (short) 1))).all().get();
    }

    private TestServer startBroker() {
      return CastellanLauncher.kafka(
          directory.resolve("kafka"), kafkaPort, "127.0.0.1:" + zooKeeperPort, BROKER_CONFIG);
    }

    void join(ApacheRelease release, String name, int count, String... configs) {
      consumers.join(release, name, count, configs);
    }

    boolean joinLibrdkafka(String name) throws Exception {
      return consumers.joinLibrdkafka(name);
    }

    void leave(String name) {
      journals.stop(name);
      consumers.awaitExit(name);
    }

    void produce(int count) throws Exception {
      AllPartitionsProducer.main(
          new String[] {"127.0.0.1:" + kafkaPort, TOPIC, String.valueOf(count)});
    }

    void awaitAssigned(int members) {
      await(
          members + " members to be assigned partitions",
          () -> journals.isFullyAssigned(members, partitions));
    }

    void awaitType(KafkaTestSetupClient testClient, String type) {
      await(
          "a group of type " + type,
          () ->
              testClient
                  .run(ApacheCliTool.GROUPS, "127.0.0.1:" + kafkaPort, "--list")
                  .matches("(?s).*" + GROUP + " +" + type + " .*"));
    }

    void awaitRead(int count) {
      await(count + " records read", () -> journals.readCount() == count);
    }

    private void await(String description, Await.Condition condition) {
      try {
        Await.until(description, TIMEOUT, () -> !consumers.allRunning() || condition.holds());
      } catch (IllegalStateException e) {
        throw new AssertionError(e.getMessage() + ": " + diagnostics(), e);
      }
      assertTrue(consumers.allRunning(), () -> "A consumer exited: " + diagnostics());
    }

    private String diagnostics() {
      return journals.assignments() + consumers.exitErrors() + describe() + broker.output();
    }

    /** Returns the coordinator's view of the group, for a failure message. */
    private String describe() {
      return admin
          .describeConsumerGroups(List.of(GROUP))
          .all()
          .toCompletionStage()
          .handle((groups, error) -> "\n" + (error == null ? groups : error) + "\n")
          .toCompletableFuture()
          .join();
    }

    /**
     * Produces records, waits until the consumer group has committed offsets for some of them, and
     * then kills and restarts the broker.
     */
    void restartCoordinatorDuringConsumption() throws Exception {
      Map<Integer, Long> earlier = journals.committed();
      produce(RECORDS);
      await("a commit of the new records", () -> !journals.committed().equals(earlier));
      broker.kill();
      committed = journals.committed();
      journalLengths = journals.lengths();
      broker = startBroker();
    }

    void assertNoCommitWasLost() {
      List<long[]> starts = journals.starts(journalLengths);
      assertFalse(starts.isEmpty(), "no member was assigned a partition after the restart");
      for (long[] start : starts) {
        long acknowledged = committed.getOrDefault((int) start[0], 0L);
        assertTrue(
            start[1] >= acknowledged,
            () ->
                "partition "
                    + start[0]
                    + " started at offset "
                    + start[1]
                    + ", committed "
                    + acknowledged);
      }
    }

    @Override
    public void close() {
      try (zooKeeper;
          TestServer last = broker;
          admin;
          consumers) {
        consumers.names().forEach(journals::stop);
        consumers.names().forEach(consumers::awaitExit);
        assertTrue(last.isAlive(), last::output);
      }
    }
  }
}
