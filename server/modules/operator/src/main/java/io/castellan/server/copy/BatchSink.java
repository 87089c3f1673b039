package io.castellan.server.copy;

import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A cluster or a backup that receives a copy. Only the copier's thread uses it. */
public interface BatchSink {
  /**
   * One partition's part of a write.
   *
   * @param expectedEnd where the copy must end: at the chunk's start, or at 0 if it is new
   */
  record Append(long expectedEnd, Chunk chunk) {}

  /** Prepares to write partitions. Each is returned or has failed. */
  Map<PartitionId, CopyTail> open(Collection<PartitionId> ids, PartitionFailures failures);

  /** Starts a write, which follows the earlier ones. Its result has the partitions that failed. */
  CompletableFuture<Map<PartitionId, ClusterException>> write(Map<PartitionId, Append> appends)
      throws IOException;
}
