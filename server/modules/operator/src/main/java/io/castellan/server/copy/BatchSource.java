package io.castellan.server.copy;

import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.Map;

/** A cluster or a backup that is being copied. Only the copier's thread uses it. */
public interface BatchSource {
  /**
   * Prepares to read partitions, whose copies end at these offsets. Each is returned or has failed.
   */
  Map<PartitionId, SourceLog> open(Map<PartitionId, Long> copyEnds, PartitionFailures failures)
      throws IOException;

  /** Returns the starts of some of these ranges. It waits briefly if there are none. */
  Map<PartitionId, Chunk> read(Map<PartitionId, OffsetRange> wanted, PartitionFailures failures)
      throws IOException, InterruptedException;
}
