package io.castellan.server.kafka.log.producer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateKind;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Counts a partition's producer ids in the state budget, and admits new ones. Owned by its lane.
 */
public final class ProducerBudget {
  /** A producer with all its retained batches, which need no further admission. */
  private static final int PRODUCER_BYTES = 340;

  /** How many producers are loaded between two looks at the heap. */
  private static final int LOAD_STEP = 4096;

  /** What the table of producers allocates for each of them when it doubles, at a power of two. */
  private static final int REHASH_BYTES = 48;

  /** A partition with fewer producers is not the target of a flood, and may use the last room. */
  private static final int FEW_PRODUCERS = 100;

  private static final ProducerStateManager.Rejection NO_ROOM =
      new ProducerStateManager.Rejection(
          ErrorCode.POLICY_VIOLATION,
          "The broker has no room for more producer ids. Reuse producers, or raise the broker's heap. A lower producer.id.expiration.ms also helps, but below delivery.timeout.ms a retry can duplicate records");

  private final ProducerStateManager producers;
  private final TxnVerificationState verifications;
  private final Account account;
  private volatile int producerCount;

  public ProducerBudget(
      ProducerStateManager producers, TxnVerificationState verifications, StateBudget budget) {
    this.producers = producers;
    this.verifications = verifications;
    this.account = budget.open(StateKind.PRODUCER_IDS);
    count();
  }

  /** Returns the rejection for a client's batch whose producer is new and has no room, or null. */
  public ProducerStateManager.@Nullable Rejection check(RecordBatch batch) {
    if (producers.get(batch.producerId()) != null) {
      return null;
    }
    boolean admitted =
        size() < FEW_PRODUCERS
            ? account.admitsGrowth(PRODUCER_BYTES)
            : account.admitsNew(PRODUCER_BYTES);
    return admitted ? null : NO_ROOM;
  }

  /** Counts the current producers. Touches nothing shared unless their number has changed. */
  public void count() {
    account.set(size() * PRODUCER_BYTES);
    if (producerCount != producers.size()) {
      producerCount = producers.size();
    }
  }

  /** Returns the number of producer ids at the last {@link #count}. Thread-safe. */
  public int producerCount() {
    return producerCount;
  }

  /** Estimates the heap for the producers in a log's latest snapshot; 0 if it has none. */
  public static long storedBytes(Path directory) {
    var latest = ProducerStateSnapshotFile.list(directory).lastEntry();
    try {
      return latest == null ? 0 : heapBytes(Files.size(latest.getValue()));
    } catch (IOException e) {
      throw StorageException.failed("read a snapshot's size in", directory, e);
    }
  }

  /** Reads a file of producers. Throws {@link LoadGuard.HeapTooSmall} if it is too large. */
  public static byte[] read(Path file) throws IOException {
    long size = Files.size(file);
    requireRoom(heapBytes(size), size);
    return Files.readAllBytes(file);
  }

  private static long heapBytes(long fileBytes) {
    return fileBytes / ProducerStateSnapshotFile.ENTRY_BYTES * PRODUCER_BYTES;
  }

  /** Throws {@link LoadGuard.HeapTooSmall} if a log's load cannot go on after so many producers. */
  public static void onLoaded(int count) {
    if (count % LOAD_STEP == 0) {
      requireRoom(
          (long) count * PRODUCER_BYTES,
          Integer.bitCount(count) == 1 ? (long) count * REHASH_BYTES : 0);
    }
  }

  private static void requireRoom(long uncountedBytes, long allocationBytes) {
    long bytes = StateBudget.PROCESS.used() + uncountedBytes;
    if (uncountedBytes >= LOAD_STEP * PRODUCER_BYTES
        && bytes > StateBudget.PROCESS.limit()
        && LoadGuard.lacksRoom(allocationBytes)) {
      throw new LoadGuard.HeapTooSmall(StateKind.PRODUCER_IDS.label(), bytes);
    }
  }

  private long size() {
    return (long) producers.size() + producers.inheritedSize() + verifications.size();
  }

  public void close() {
    account.close();
  }
}
