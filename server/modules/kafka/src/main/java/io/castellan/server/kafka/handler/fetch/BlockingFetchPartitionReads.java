package io.castellan.server.kafka.handler.fetch;

import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.partition.PartitionHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The partitions of one fetch whose reads may block on disk. Each is read on the threads of its own
 * log directory, so that a stalled disk occupies no thread of another disk. Used by one thread at a
 * time.
 */
final class BlockingFetchPartitionReads {
  /**
   * A postponed read.
   *
   * @param index the index of the partition's entry in the fetch results
   * @param executor the disk read threads of the partition's log directory
   */
  record Read(
      int index,
      String topic,
      FetchRequestPartition target,
      PartitionHandle partition,
      LogView view,
      Executor executor) {}

  private final List<Read> reads = new ArrayList<>();

  void add(Read read) {
    reads.add(read);
  }

  boolean isEmpty() {
    return reads.isEmpty();
  }

  /**
   * Runs an action for each postponed partition read, in order and on that read's executor. There
   * must be at least one read.
   *
   * @param onDone runs after the last action, on the same thread
   * @param onFailure runs instead if an action throws; the remaining reads are skipped
   */
  void forEachAsync(Consumer<Read> action, Runnable onDone, Consumer<RuntimeException> onFailure) {
    submit(0, action, onDone, onFailure);
  }

  private void submit(
      int first, Consumer<Read> action, Runnable onDone, Consumer<RuntimeException> onFailure) {
    Executor executor = reads.get(first).executor();
    executor.execute(() -> {
      int next = first;
      try {
        while (next < reads.size() && reads.get(next).executor().equals(executor)) {
          action.accept(reads.get(next++));
        }
      } catch (RuntimeException e) {
        onFailure.accept(e);
        return;
      }
      if (next < reads.size()) {
        submit(next, action, onDone, onFailure);
      } else {
        onDone.run();
      }
    });
  }
}
