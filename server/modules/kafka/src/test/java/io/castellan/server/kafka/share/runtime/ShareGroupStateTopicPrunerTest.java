package io.castellan.server.kafka.share.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShareGroupStateTopicPrunerTest {

  @Test
  void fsyncsTheSnapshotsBeforeItDeletesWhatTheyReplace(@TempDir Path directory) throws Exception {
    try (PartitionLeaderFixture partitions = new PartitionLeaderFixture(directory)) {
      PartitionHandle partition = partitions.lead(0, 1);
      PartitionLeaderFixture.append(partition);
      PartitionLeaderFixture.append(partition);
      new ShareGroupStateTopicPruner(null, partitions.table(), partition.lane(), 1000)
          .delete(partition, 0, 1);
      Await.strictly(() -> partition.view().logStartOffset() == 1);
      assertEquals(partition.view().logEndOffset(), partition.partition().log().recoveryPoint());
    }
  }

  @Test
  void logsWarningWhenDeletingOldShareStateRecordsFails(@TempDir Path directory) throws Exception {
    try (PartitionLeaderFixture partitions = new PartitionLeaderFixture(directory);
        BrokerLoggingCapture lines = new BrokerLoggingCapture()) {
      PartitionHandle partition = partitions.lead(0, 1);
      ShareGroupStateTopicPruner pruner =
          new ShareGroupStateTopicPruner(null, partitions.table(), partition.lane(), 1000);

      pruner.delete(partition, 0, 5);
      // The appended record itself does not matter. The append runs on the same lane after the
      // deletion, so the deletion has finished when this call returns.
      PartitionLeaderFixture.append(partition);

      lines.assertOne("WARN", "__share_group_state", "partition=0 error=OFFSET_OUT_OF_RANGE");
      assertEquals(List.of(), lines.containing("INFO", "__share_group_state"));
    }
  }
}
