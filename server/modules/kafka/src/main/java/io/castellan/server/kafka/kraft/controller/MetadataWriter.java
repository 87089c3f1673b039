package io.castellan.server.kafka.kraft.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecordType;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.raft.RaftClient;
import io.castellan.server.kafka.raft.core.RaftBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends the active controller's records, and keeps the image that includes them.
 *
 * <p>Invariant: {@link #latest} is the committed image plus what this controller has appended in
 * its epoch. Deciding on uncommitted records is safe because the log commits in order: a decision's
 * records survive a failover only if all that it was based on does. Results are reported through
 * {@link #afterCommit}, so no client acts on a change that can still be lost. Owned by the quorum
 * lane.
 */
public final class MetadataWriter {
  private static final Logger log = LoggerFactory.getLogger(MetadataWriter.class);

  private static final int MAX_BATCH_BYTES = RaftClient.MAX_BATCH_BYTES - 1024;
  private static final int INACTIVE = -1;

  /** A write that completes when the record at {@code offset} is committed. */
  private record Pending(long offset, Consumer<ErrorCode> done) {}

  private final RaftClient raft;
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();
  private final LongAdder errors = new LongAdder();
  private MetadataImage committed;
  private volatile MetadataImage latest;
  private volatile int epoch = INACTIVE;

  public MetadataWriter(RaftClient raft, MetadataImage committed) {
    this.raft = raft;
    this.committed = committed;
    this.latest = committed;
  }

  /** Returns whether this is the active controller. Thread-safe. */
  public boolean isActive() {
    return epoch != INACTIVE;
  }

  /** Returns the epoch in which this controller is active, or -1. Thread-safe. */
  public int epoch() {
    return epoch;
  }

  /** Returns the state with every record that this controller has appended. Thread-safe. */
  MetadataImage latest() {
    return latest;
  }

  /** Returns the number of decisions that failed unexpectedly. Thread-safe. */
  long errors() {
    return errors.sum();
  }

  /** Returns the offset that the next record will have. */
  long nextOffset() {
    return raft.endOffset();
  }

  void activate(int leaderEpoch) {
    epoch = leaderEpoch;
  }

  /** Forgets the uncommitted records. Those that the next leader commits are replayed later. */
  void deactivate() {
    // First, because the callbacks below may append, or learn of the failure from isActive.
    epoch = INACTIVE;
    latest = committed;
    while (!pending.isEmpty()) {
      pending.remove().done.accept(ErrorCode.NOT_CONTROLLER);
    }
  }

  void onCommitted(MetadataImage image) {
    committed = image;
    if (!isActive() || image.offset() >= latest.offset()) {
      latest = image; // Otherwise the heap would hold every topic twice.
    }
    while (!pending.isEmpty() && pending.element().offset <= image.offset()) {
      pending.remove().done.accept(ErrorCode.NONE);
    }
  }

  /**
   * Returns a task that decides on a request. If that throws before it has appended a record, the
   * state is unchanged, and only the request fails.
   */
  Runnable isolated(Consumer<ErrorCode> onFailure, Runnable decision) {
    return () -> {
      long before = nextOffset();
      try {
        decision.run();
      } catch (RuntimeException | StackOverflowError e) {
        if (nextOffset() != before) {
          throw e;
        }
        errors.increment();
        log.error("The controller failed to process a request, and changed nothing", e);
        onFailure.accept(ErrorCode.UNKNOWN_SERVER_ERROR);
      }
    };
  }

  /**
   * Calls back once everything that has been appended is committed, so that it may be reported. If
   * nothing is outstanding it calls back at once, which does not prove that this node still leads.
   */
  void afterCommit(Consumer<ErrorCode> done) {
    if (!isActive()) {
      done.accept(ErrorCode.NOT_CONTROLLER);
    } else if (latest.offset() <= committed.offset() && pending.isEmpty()) {
      done.accept(ErrorCode.NONE);
    } else {
      pending.add(new Pending(latest.offset(), done));
    }
  }

  /**
   * Appends records that take effect together or not at all.
   *
   * @param done receives {@code NONE} once they are committed, {@code NOT_CONTROLLER} if their fate
   *     is unknown, {@code UNSUPPORTED_VERSION} if the finalized version forbids one, or {@code
   *     POLICY_VIOLATION} if they do not fit in a batch
   */
  void write(List<? extends MetadataRecord> records, Consumer<ErrorCode> done) {
    ErrorCode error = append(records, true);
    if (error == ErrorCode.NONE) {
      afterCommit(done);
    } else {
      done.accept(error);
    }
  }

  /**
   * Appends records in as many batches as they need. Every prefix of them must be a valid state.
   */
  void append(List<? extends MetadataRecord> records) {
    ErrorCode error = append(records, false);
    if (error != ErrorCode.NONE && error != ErrorCode.NOT_CONTROLLER) {
      throw new IllegalStateException("The controller's own records were refused: " + error);
    }
  }

  private ErrorCode append(List<? extends MetadataRecord> records, boolean atomic) {
    if (!isActive() || records.isEmpty()) {
      return isActive() ? ErrorCode.NONE : ErrorCode.NOT_CONTROLLER;
    }
    // Replay and encode first: a record that cannot be replayed would stop every node.
    MetadataImage next;
    try {
      next = latest.with(records, raft.endOffset() + records.size() - 1);
    } catch (RuntimeException e) {
      errors.increment();
      log.error("Refused a change whose metadata records cannot be replayed", e);
      return ErrorCode.INVALID_REQUEST;
    }
    MetadataVersion version = next.version();
    List<List<byte[]>> batches = new ArrayList<>();
    long bytes = MAX_BATCH_BYTES;
    for (MetadataRecord record : records) {
      if (!version.allows(MetadataRecordType.of(record))) {
        return ErrorCode.UNSUPPORTED_VERSION;
      }
      byte[] value;
      try {
        value = version.versioned(record).encode();
      } catch (IllegalArgumentException e) {
        log.warn("Refused a change that no metadata record can hold: {}", e.getMessage());
        return ErrorCode.INVALID_REQUEST;
      }
      int size = value.length + RaftBatch.RECORD_OVERHEAD;
      if (bytes + size > MAX_BATCH_BYTES) {
        if (size > MAX_BATCH_BYTES || (atomic && !batches.isEmpty())) {
          return ErrorCode.POLICY_VIOLATION;
        }
        batches.add(new ArrayList<>());
        bytes = 0;
      }
      batches.get(batches.size() - 1).add(value);
      bytes += size;
    }
    for (List<byte[]> batch : batches) {
      // Raft refuses the batch if the leadership is lost. The image advances all the same, because
      // the caller's next steps expect its records. Nothing is reported as committed: deactivate
      // runs before any further image arrives, drops this one and fails the pending writes.
      var _ = raft.append(epoch, batch);
    }
    latest = next;
    return ErrorCode.NONE;
  }
}
