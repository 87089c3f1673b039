package io.castellan.compat.kafka;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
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
    try (FaultInjectionKafkaCluster faultCluster = new FaultInjectionKafkaCluster(directory)) {
      MixedApacheCastellanKafkaCluster cluster = faultCluster.cluster();
      cluster.createFullyReplicatedTopic("t", PARTITIONS);
      cluster.awaitInSync("t", FaultInjectionKafkaCluster.BROKERS, PARTITIONS);
      try (AckedRecordDurabilityVerifier producers =
          new AckedRecordDurabilityVerifier(cluster.bootstrap(), "t", PARTITIONS)) {
        for (int isolated : CompatibilityMatrix.isFull() ? List.of(0, 1) : List.of(0)) {
          producers.awaitMore(100);
          faultCluster.interBrokerProxy(isolated).dropResponses();
          cluster.awaitOnlyIsrMember("t", isolated);
          // while this broker is isolated, writes must continue on the partitions that other
          // brokers lead
          producers.awaitMore(100);
          faultCluster.interBrokerProxy(isolated).restore();
          cluster.awaitInSync("t", FaultInjectionKafkaCluster.BROKERS, PARTITIONS);
        }
        producers.stopAndVerify();
      }
      faultCluster.stopAll();
      ReplicaLogAssertions.assertReplicasIdentical(
          IntStream.range(0, FaultInjectionKafkaCluster.BROKERS)
              .mapToObj(cluster::directory)
              .toList(),
          "t",
          PARTITIONS);
    }
  }
}
