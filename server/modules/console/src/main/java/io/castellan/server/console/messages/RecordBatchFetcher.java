package io.castellan.server.console.messages;

import io.castellan.server.ops.records.FetchedBatch;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads record batches from the partitions of one topic. */
interface RecordBatchFetcher {
  /**
   * The fetch parameters for one partition.
   *
   * @param stable whether the offset is below the last stable offset
   */
  record Read(int partition, long offset, int maxBytes, boolean stable) {}

  /**
   * What was read from one partition.
   *
   * @param batches empty if the log has no records from the requested offset on
   * @param error why the partition cannot be read at the moment, or null
   */
  record Result(List<FetchedBatch> batches, @Nullable String error) {}

  /**
   * Fetches from several partitions. If the size limit is reached, partitions earlier in the list
   * take priority.
   *
   * @return the results by partition. Partitions that were cut off by the size limit, or timed out
   *     in remote storage, are omitted and must be requested again
   */
  Map<Integer, Result> fetch(List<Read> reads, RecordScanLimiter budget);
}
