package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Pair;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.harness.Workspace;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how long a KIP-848 group takes to assign partitions to a thousand members, and then to a
 * hundred more.
 */
@ExtendWith(LeakCheck.class)
class CrowdedGroupTest {
  private static final Logger log = LoggerFactory.getLogger(CrowdedGroupTest.class);
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int MEMBERS = 1000;
  private static final int MORE = 100;
  private static final int PARTITIONS = 2000;

  /** The time until the initial members were assigned, and the time of the following rebalance. */
  private record Times(Duration joined, Duration shared) {}

  @Test
  void assignsThousandMembersAtLeastAsFastAsApacheKafka() throws Exception {
    Assumptions.assumeTrue(Matrix.isFull());
    try (Workspace workspace = new Workspace("crowd")) {
      Times ours;
      Times stock;
      try (Pair servers = Pair.castellan(workspace.directory("ours"), List.of())) {
        ours = measure(servers);
      }
      try (Pair servers =
          Pair.kraft(StockRelease.KAFKA_4_4_0, workspace.directory("stock"), Jvm.LIGHT)) {
        stock = measure(servers);
      }
      log.info(
          "Assignment times for a group of {} members castellan={} apache={}",
          MEMBERS,
          ours,
          stock);
      assertTrue(
          ours.joined.plus(ours.shared).compareTo(stock.joined.plus(stock.shared)) <= 0,
          () -> "Castellan: " + ours + ", Apache Kafka: " + stock);
    }
  }

  private static Times measure(Pair servers) throws Exception {
    try (MessageSession session = new MessageSession(servers.kafkaPort())) {
      HeartbeatsSideBySideTest.create(session, "t", PARTITIONS);
      Waiting.until("a coordinator", LIMIT, () -> HeartbeatsSideBySideTest.hasCoordinator(session));
      new HeartbeatScript(session).awaitCoordinator("crowd");
    }
    try (Crowd crowd = new Crowd(servers.kafkaPort(), "crowd", "t")) {
      long startNanos = System.nanoTime();
      crowd.join(MEMBERS);
      await(crowd, MEMBERS);
      long joinedNanos = System.nanoTime();
      crowd.join(MORE);
      await(crowd, MEMBERS + MORE);
      return new Times(
          Duration.ofNanos(joinedNanos - startNanos),
          Duration.ofNanos(System.nanoTime() - joinedNanos));
    }
  }

  private static void await(Crowd crowd, int members) {
    try {
      Waiting.until(
          members + " members to be assigned partitions",
          LIMIT,
          () -> crowd.shares(members, PARTITIONS));
    } catch (IllegalStateException never) {
      throw new AssertionError(crowd.toString(), never);
    }
  }
}
