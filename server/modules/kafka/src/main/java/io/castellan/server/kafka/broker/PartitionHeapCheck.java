package io.castellan.server.kafka.broker;

import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.metadata.MetadataSize;
import io.castellan.server.kafka.partition.LogDirectories;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks before any log is opened that the heap can hold the partitions on disk. */
final class PartitionHeapCheck {
  private static final Logger log = LoggerFactory.getLogger(PartitionHeapCheck.class);

  /** The least heap that a broker was measured to need, empty and for each idle partition. */
  private static final long MIN_BASE_BYTES = 12 << 20;

  private static final int MIN_PARTITION_BYTES = 4000;

  private PartitionHeapCheck() {}

  /** Throws if the partitions cannot fit, and warns if they exceed the budget. */
  static void run(LogDirectories directories, StateBudget budget, long heapBytes)
      throws IOException {
    Map<String, Integer> counts = new HashMap<>();
    for (LogDirectory directory : directories.online()) {
      directory.partitions().forEach(partition -> counts.merge(partition.topic(), 1, Integer::sum));
    }
    check(counts, budget, heapBytes);
  }

  static void check(Map<String, Integer> partitionCounts, StateBudget budget, long heapBytes)
      throws IOException {
    long count = 0;
    long bytes = budget.used();
    for (Map.Entry<String, Integer> topic : partitionCounts.entrySet()) {
      count += topic.getValue();
      bytes +=
          MetadataSize.ofPartitions(
              topic.getKey(), true, Collections.nCopies(topic.getValue(), List.of(0)));
    }
    if (MIN_BASE_BYTES + count * MIN_PARTITION_BYTES > heapBytes) {
      throw new IOException(LoadGuard.advice(count + " partitions", bytes));
    }
    if (bytes > budget.limit()) {
      log.warn(
          "The stored partitions exceed their share of the heap, so new state is refused and the heap may run out. Start with -Xmx{}m partitionCount={}",
          StateBudget.heapMibFor(bytes),
          count);
    }
  }
}
