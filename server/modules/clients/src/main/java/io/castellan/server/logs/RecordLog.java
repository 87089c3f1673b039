package io.castellan.server.logs;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** This node's replica of one partition. Thread-safe. */
public interface RecordLog {
  /** The leader epoch of a replica that does not lead. */
  int FOLLOWER = -1;

  /**
   * A record. Nobody changes its arrays.
   *
   * @param bulky whether a keyed record is appended without spare copies of its value. Damage that
   *     no other replica repairs then leaves the key with the value {@link Fragments#LOST}
   */
  record Entry(long offset, byte @Nullable [] key, byte @Nullable [] value, boolean bulky) {
    public Entry(long offset, byte @Nullable [] key, byte @Nullable [] value) {
      this(offset, key, value, false);
    }
  }

  /**
   * The role and the offsets of a replica. The offsets are at least as new as the role.
   *
   * @param leaderEpoch the epoch in which this replica leads, or {@link #FOLLOWER}
   * @param committedOffset the high watermark
   */
  record State(int leaderEpoch, long startOffset, long committedOffset, long endOffset) {}

  /** Returns the replica's state, or null if this node has no usable replica. */
  @Nullable State state();

  /**
   * Appends records as one batch. Appends from one thread or lane are written, and commit, in
   * order. There is no timeout: an append waits for as long as this replica leads.
   *
   * @param entries consecutive offsets, from the end of the log. The append fails if the log ends
   *     elsewhere, so nothing follows a failed append by accident
   * @param whenDone called on any thread. True means that every in-sync replica has the records,
   *     and that there are {@code min.insync.replicas} of them. After false the records may or may
   *     not be in the log
   */
  void append(int leaderEpoch, List<Entry> entries, Consumer<Boolean> whenDone);

  /**
   * Reads whole batches, at least one, from an offset. Blocks, so call it on {@link #reader}.
   *
   * @param endOffset no record at or beyond it is returned
   * @return the records in order, or none if no record lies between the two offsets
   * @throws IOException if the offset has been deleted, or a batch is unreadable or damaged. Try
   *     again: damaged records are fetched from another in-sync replica, or else {@linkplain
   *     Fragments#salvage salvaged}. A log that is not compacted never skips an offset
   */
  List<Entry> read(long offset, long endOffset, int maxBytes) throws IOException;

  /**
   * Reports that the leader's replica lacks records, which in a compacted log only its reader can
   * tell. If another replica is in sync, this one hands over and fetches the log again.
   *
   * @return a future for whether the loss is final. Otherwise append nothing, and read again later
   */
  default CompletableFuture<Boolean> reportLoss(int leaderEpoch) {
    return CompletableFuture.completedFuture(true);
  }

  /** Returns the threads that may block on this log's disk. */
  Executor reader();

  /** Fsyncs this replica before any later {@link #deleteBefore} takes effect. */
  default void flush() {}

  /**
   * Lets later records go to a new file, unless this replica's is small. Only whole files are
   * deleted.
   */
  default void roll() {}

  /** Returns the leader epoch of a record. Logs that agree on it agree on all records up to it. */
  default int epochAt(long offset) {
    return 0;
  }

  /** Returns where this replica keeps a snapshot, or null if the log ends with the process. */
  default @Nullable ReplicaSnapshots snapshots() {
    return null;
  }

  /** Lets every replica delete the records before a committed offset. Only a leader can. */
  void deleteBefore(long offset);
}
