package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.CASTELLAN;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a one-way network failure that drops one broker's responses to other brokers. That broker
 * still receives their requests, and its own requests succeed. The affected broker is the
 * controller. With {@code castellan.matrix=full}, the test is repeated with a broker that is not
 * the controller.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
class OneWayNetworkPartitionTest {
  private static final int PARTITIONS = 3;

  @Test
  void losesNoRecordsAndRestoresIsrAfterResponsesAreDropped(@TempDir Path directory) {
    try (KafkaCluster cluster = KafkaClusterChaosTest.cluster(directory);
        BrokerProxies proxies = new BrokerProxies(cluster)) {
      cluster.brokers().forEach(id -> cluster.start(CASTELLAN, id));
      cluster.topics().createFullyReplicated("t", PARTITIONS);
      cluster.topics().awaitInSync("t", cluster.brokers().size(), PARTITIONS);
      try (AckedRecordDurabilityVerifier producers =
          new AckedRecordDurabilityVerifier(cluster.bootstrap(), "t", PARTITIONS)) {
        for (int isolated : CompatibilityMatrix.isFull() ? List.of(0, 1) : List.of(0)) {
          producers.awaitMore(100);
          proxies.interBroker(isolated).dropResponses();
          cluster.topics().awaitOnlyIsrMember("t", isolated);
          // while this broker is isolated, writes must continue on the partitions that other
          // brokers lead
          producers.awaitMore(100);
          proxies.interBroker(isolated).restore();
          cluster.topics().awaitInSync("t", cluster.brokers().size(), PARTITIONS);
        }
        producers.stopAndVerify();
      }
      cluster.stopAll();
      ReplicaLogAssertions.assertReplicasIdentical(
          cluster.brokers().stream().map(cluster::directory).toList(), "t", PARTITIONS);
    }
  }
}
