package io.castellan.compat.kafka;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a one-way network failure in which a broker's responses to other brokers are dropped,
 * although it still receives their requests and its own requests succeed. The controller is
 * affected first and, in the full matrix, another broker next.
 */
@ExtendWith(LeakCheck.class)
class UnheardBrokerTest {
  private static final int PARTITIONS = 3;

  @Test
  void losesNoRecordsAndRestoresIsrAfterResponsesAreDropped(@TempDir Path directory) {
    try (FragileCluster fragile = new FragileCluster(directory)) {
      MixedCluster cluster = fragile.cluster();
      cluster.createSpread("t", PARTITIONS);
      cluster.awaitInSync("t", FragileCluster.BROKERS, PARTITIONS);
      try (NumberedRecords records = new NumberedRecords(cluster.bootstrap(), "t", PARTITIONS)) {
        for (int unheard : Matrix.isFull() ? List.of(0, 1) : List.of(0)) {
          records.awaitMore(100);
          fragile.toBroker(unheard).cutAnswers();
          cluster.awaitAloneInSync("t", unheard);
          records.awaitMore(100); // on the partitions that other brokers lead
          fragile.toBroker(unheard).mend();
          cluster.awaitInSync("t", FragileCluster.BROKERS, PARTITIONS);
        }
        records.endAndCheck();
      }
      fragile.stopAll();
      ReplicaFiles.assertAlike(
          IntStream.range(0, FragileCluster.BROKERS).mapToObj(cluster::directory).toList(),
          "t",
          PARTITIONS);
    }
  }
}
