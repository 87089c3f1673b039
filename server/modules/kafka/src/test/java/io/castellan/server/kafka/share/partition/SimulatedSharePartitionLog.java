package io.castellan.server.kafka.share.partition;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** A simulated partition log with data batches, undeliverable batches and compaction gaps. */
final class SimulatedSharePartitionLog {
  private final Random random;
  private final List<RecordBatchOffsetRange> batches = new ArrayList<>();

  /** The offsets of the records that must be delivered to the share group. */
  final Set<Long> records = new HashSet<>();

  long end;

  SimulatedSharePartitionLog(Random random) {
    this.random = random;
  }

  void append() {
    int roll = random.nextInt(10);
    if (roll == 0) {
      // Skip a few offsets, as if compaction had removed their records.
      end += 1 + random.nextInt(3);
    }
    long last = roll == 1 ? end : end + random.nextInt(12);
    boolean skipped = roll == 1 || roll == 2;
    batches.add(new RecordBatchOffsetRange(end, last, skipped));
    for (long offset = end; offset <= last && !skipped; offset++) {
      records.add(offset);
    }
    end = last + 1;
  }

  /**
   * Reads one to four record batches from the simulated log, starting with the batch that contains
   * the offset.
   */
  List<RecordBatchOffsetRange> read(long offset) {
    List<RecordBatchOffsetRange> found = new ArrayList<>();
    int limit = 1 + random.nextInt(4);
    for (RecordBatchOffsetRange batch : batches) {
      if (batch.lastOffset() >= offset && found.size() < limit) {
        found.add(batch);
      }
    }
    return found;
  }
}
