package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.Waiting;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a cluster with a broker that is too old to read the coordinator records of KIP-848 groups.
 */
@ExtendWith(LeakCheck.class)
class OldBrokerTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @Test
  void kip848GroupsAreRejectedUntilOldBrokerIsUpgraded(@TempDir Path directory) throws IOException {
    int port = Ports.free();
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedCluster cluster =
            new MixedCluster(
                directory,
                "127.0.0.1:" + port,
                List.of("zookeeper.session.timeout.ms=6000"),
                StockRelease.KAFKA_2_7_2)) {
      ServerProcess ours = cluster.startOurs(0);
      ServerProcess old = cluster.startStock(1, StockRelease.KAFKA_2_7_2);
      Waiting.until(
          "the offsets topic to be created on both brokers", LIMIT, () -> spreadGroups(cluster));
      awaitJoined(cluster, ErrorCode.UNSUPPORTED_VERSION);

      old.stop();
      cluster.awaitAloneInSync("__consumer_offsets", 0);
      assertEquals(ErrorCode.UNSUPPORTED_VERSION, join(cluster.port(0)));

      ServerProcess newer = cluster.startStock(1, StockRelease.KAFKA_3_9_2);
      awaitJoined(cluster, ErrorCode.NONE);
      newer.stop();
      ours.stop();
      zooKeeper.stop();
    }
  }

  private static boolean spreadGroups(MixedCluster cluster) {
    cluster.createSpread("__consumer_offsets", 1);
    return true;
  }

  /**
   * Retries the join until it returns the expected error or succeeds, and asserts that the result
   * is the expected one.
   */
  private static void awaitJoined(MixedCluster cluster, ErrorCode expected) {
    AtomicReference<ErrorCode> told = new AtomicReference<>();
    Waiting.until(
        "a join to return " + expected,
        LIMIT,
        () -> {
          ErrorCode now = join(cluster.port(0));
          told.set(now);
          return now == expected || now == ErrorCode.NONE;
        });
    assertEquals(expected, told.get());
  }

  /** Joins a new KIP-848 group and returns the error code. */
  private static ErrorCode join(int port) throws IOException {
    try (MessageSession session = new MessageSession(port)) {
      ConsumerGroupHeartbeat.Response answer =
          session.ask(
              ApiKey.CONSUMER_GROUP_HEARTBEAT,
              0,
              new ConsumerGroupHeartbeat.Request(
                  "g", "", 0, null, null, 60_000, List.of("t"), null, null, List.of()),
              ConsumerGroupHeartbeat.Response.class);
      if (answer == null) {
        throw new IOException("connection closed");
      }
      return requireNonNull(ErrorCode.forCode(answer.errorCode()));
    }
  }
}
