package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how long a KIP-848 group takes to assign partitions to a thousand members, and then to a
 * hundred more.
 */
@ExtendWith(ProcessLeakCheck.class)
class LargeConsumerGroupParityTest {
  private static final Logger log = LoggerFactory.getLogger(LargeConsumerGroupParityTest.class);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int MEMBERS = 1000;
  private static final int EXTRA_MEMBERS = 100;
  private static final int PARTITIONS = 2000;

  /**
   * How long the group took to assign partitions to its initial members, and how long it took to
   * rebalance after more members joined.
   */
  private record Durations(Duration initialJoin, Duration rebalance) {}

  @Test
  @FullMatrix
  void assignsThousandMembersAtLeastAsFastAsApacheKafka() throws Exception {
    try (TempServerDirectories workspace = new TempServerDirectories("crowd")) {
      Durations castellan;
      Durations apache;
      try (SingleBroker servers =
          SingleBroker.castellan(workspace.directory("castellan"), List.of())) {
        castellan = measure(servers);
      }
      try (SingleBroker servers =
          SingleBroker.kraft(
              ApacheRelease.KAFKA_4_4_0,
              workspace.directory("apache"),
              JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
        apache = measure(servers);
      }
      log.info(
          "Assignment times for a group of {} members castellan={} apache={}",
          MEMBERS,
          castellan,
          apache);
      assertTrue(
          castellan
                  .initialJoin
                  .plus(castellan.rebalance)
                  .compareTo(apache.initialJoin.plus(apache.rebalance))
              <= 0,
          () -> "Castellan: " + castellan + ", Apache Kafka: " + apache);
    }
  }

  private static Durations measure(SingleBroker servers) throws Exception {
    try (RawKafkaConnection connection = new RawKafkaConnection(servers.kafkaPort())) {
      ConsumerGroupHeartbeatParityTest.createTopic(connection, "t", PARTITIONS);
      Await.until(
          "a coordinator",
          TIMEOUT,
          () -> ConsumerGroupHeartbeatParityTest.hasCoordinator(connection));
      new RecordingConsumerGroupHeartbeatClient(connection).awaitCoordinator("crowd");
    }
    try (SimulatedGroupMembers simulatedMembers =
        new SimulatedGroupMembers(servers.kafkaPort(), "crowd", "t")) {
      long startNanos = System.nanoTime();
      simulatedMembers.join(MEMBERS);
      await(simulatedMembers, MEMBERS);
      long joinedNanos = System.nanoTime();
      simulatedMembers.join(EXTRA_MEMBERS);
      await(simulatedMembers, MEMBERS + EXTRA_MEMBERS);
      return new Durations(
          Duration.ofNanos(joinedNanos - startNanos),
          Duration.ofNanos(System.nanoTime() - joinedNanos));
    }
  }

  private static void await(SimulatedGroupMembers simulatedMembers, int members) {
    try {
      Await.until(
          members + " members to be assigned partitions",
          TIMEOUT,
          () -> simulatedMembers.isAssigned(members, PARTITIONS));
    } catch (IllegalStateException timeout) {
      throw new AssertionError(simulatedMembers.toString(), timeout);
    }
  }
}
