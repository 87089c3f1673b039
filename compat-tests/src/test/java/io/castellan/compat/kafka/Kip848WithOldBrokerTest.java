package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_2_7;
import static io.castellan.compat.harness.KafkaServer.APACHE_3_9;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.testing.Await;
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
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class Kip848WithOldBrokerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void kip848GroupsAreRejectedUntilOldBrokerIsUpgraded(@TempDir Path directory) throws IOException {
    try (KafkaCluster cluster =
        KafkaCluster.withZooKeeper(
                directory, List.of("zookeeper.session.timeout.ms=6000"), "minSessionTimeout=1000")
            .add(Roles.BROKER, 0, 1)) {
      cluster.start(CASTELLAN, 0);
      cluster.start(APACHE_2_7, 1);
      cluster.topics().createFullyReplicated("__consumer_offsets", 1);
      awaitJoinResult(cluster, ErrorCode.UNSUPPORTED_VERSION);

      cluster.stop(1);
      cluster.topics().awaitOnlyIsrMember("__consumer_offsets", 0);
      assertEquals(ErrorCode.UNSUPPORTED_VERSION, join(cluster.port(0)));

      cluster.start(APACHE_3_9, 1);
      awaitJoinResult(cluster, ErrorCode.NONE);
      cluster.stop(1);
      cluster.stopAll();
    }
  }

  /**
   * Asserts that joining a KIP-848 group returns the expected error code. The join is retried while
   * it fails with any other error.
   */
  private static void awaitJoinResult(KafkaCluster cluster, ErrorCode expected) {
    AtomicReference<ErrorCode> lastError = new AtomicReference<>();
    Await.until(
        "a join to return " + expected,
        TIMEOUT,
        () -> {
          ErrorCode error = join(cluster.port(0));
          lastError.set(error);
          return error == expected || error == ErrorCode.NONE;
        });
    assertEquals(expected, lastError.get());
  }

  /** Joins a new KIP-848 group and returns the error code. */
  private static ErrorCode join(int port) throws IOException {
    try (RawKafkaConnection connection = new RawKafkaConnection(port)) {
      ConsumerGroupHeartbeat.Response response =
          connection.sendAndReceive(
              ApiKey.CONSUMER_GROUP_HEARTBEAT,
              0,
              new ConsumerGroupHeartbeat.Request(
                  "g", "", 0, null, null, 60_000, List.of("t"), null, null, List.of()),
              ConsumerGroupHeartbeat.Response.class);
      if (response == null) {
        throw new IOException("connection closed");
      }
      return requireNonNull(ErrorCode.forCode(response.errorCode()));
    }
  }
}
