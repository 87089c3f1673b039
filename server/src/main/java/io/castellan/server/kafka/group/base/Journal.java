package io.castellan.server.kafka.group.base;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs a group's operations and writes their changes to the log, one batch at a time. Owned by its
 * group.
 *
 * <p>A {@link Turn} changes the group's {@link RecordTable}s immediately, so the next operation in
 * the batch sees the changes, but no response is sent until they are committed. Operations that
 * arrive during a write wait and share the next batch, so batches grow with load.
 *
 * <p>If a write fails, its changes are undone in reverse order and its operations are rejected.
 * Some records may have reached the log anyway (a timeout is ambiguous), and the next coordinator
 * would load them. The restored rows are therefore rewritten before any later change and before any
 * response, even for a read-only operation.
 *
 * <p>A rebalance of thousands of members exceeds the maximum batch size and is split into several
 * batches. A coordinator that loads only the first ones sees a group epoch greater than the
 * assignment epoch and recomputes the target assignment.
 */
public final class Journal {
  /** The maximum batch size, well below the topic's default max.message.bytes of 1 MiB. */
  private static final int MAX_BATCH_BYTES = 512 * 1024;

  private record Change(CoordinatorRecord record, Undo undo) {}

  /** Reverts one change. */
  interface Undo {
    /** Reverts the change and returns the record of the restored row. */
    CoordinatorRecord run();
  }

  private final Assigning assigning;
  private final Written after;
  private final Deque<Turn> waiting = new ArrayDeque<>();
  private List<Change> changes = new ArrayList<>();
  private final Map<Bytes, CoordinatorRecord> doubtful = new LinkedHashMap<>();

  /**
   * Whether a failed write may have left records in the log that differ from the in-memory state.
   */
  private boolean inDoubt;

  private boolean writing;
  private @Nullable ErrorCode closed;

  /** Updates the target assignment if an update is due. */
  public interface Assigning {
    /** Runs after the operations of a batch have applied their changes and before they respond. */
    void run(long nowMs);
  }

  /** Runs after a write, outside any operation. */
  public interface Written {
    /** Runs the callback. The next batch may already be in flight. */
    void run(long nowMs, Effects out);
  }

  /**
   * Creates a queue.
   *
   * @param assigning runs once per batch of operations
   * @param after runs after each write, whether it succeeded or failed
   */
  public Journal(Assigning assigning, Written after) {
    this.assigning = assigning;
    this.after = after;
  }

  /** Runs an operation now, or after the in-flight write completes. */
  public void take(Turn turn, long nowMs, Effects out) {
    if (closed != null) {
      turn.refuse(closed, out);
      return;
    }
    waiting.add(turn);
    if (!writing) {
      decide(nowMs, out);
    }
  }

  /** Adds records to the start of the next write, without triggering one. */
  public void precede(List<CoordinatorRecord> records) {
    records.forEach(this::writeFirst);
  }

  private void writeFirst(CoordinatorRecord record) {
    Bytes key = Bytes.wrap(record.key());
    doubtful.remove(key);
    doubtful.put(key, record);
  }

  /**
   * Returns the tombstones that delete the whole group, including those still queued for rows that
   * are in the log but not in its tables.
   *
   * @param ofTables the tombstones for the rows in its tables
   */
  public List<CoordinatorRecord> tombstones(List<CoordinatorRecord> ofTables) {
    List<CoordinatorRecord> all = new ArrayList<>();
    doubtful.values().stream().filter(record -> record.value() == null).forEach(all::add);
    all.addAll(ofTables);
    return all;
  }

  /** Returns whether the queue is closed and rejects all operations. */
  public boolean isClosed() {
    return closed != null;
  }

  /** Returns whether no write is in flight. */
  public boolean isSettled() {
    return !writing;
  }

  /**
   * Returns whether the log matches the tables, with no write in flight and no records left to
   * rewrite.
   */
  public boolean isCertain() {
    return !writing && doubtful.isEmpty();
  }

  /** Registers a row change for the current batch. */
  void changed(CoordinatorRecord record, Undo undo) {
    changes.add(new Change(record, undo));
  }

  private void decide(long nowMs, Effects out) {
    List<Turn> turns = new ArrayList<>(waiting);
    waiting.clear();
    turns.forEach(turn -> turn.change(nowMs));
    assigning.run(nowMs);
    Effects answers = new Effects();
    turns.forEach(turn -> turn.answer(nowMs, answers));
    if (changes.isEmpty() && !inDoubt) {
      out.addAnswers(answers);
      return;
    }
    writing = true;
    List<Change> decided = changes;
    changes = new ArrayList<>();
    List<CoordinatorRecord> records = new ArrayList<>(doubtful.values());
    decided.forEach(change -> records.add(change.record));
    write(parts(records), 0, decided, turns, answers, out);
  }

  private void write(
      List<List<CoordinatorRecord>> parts,
      int part,
      List<Change> decided,
      List<Turn> turns,
      Effects answers,
      Effects out) {
    out.append(
        parts.get(part),
        (error, nowMs, next) -> {
          if (error == ErrorCode.NONE && part + 1 < parts.size()) {
            write(parts, part + 1, decided, turns, answers, next);
            return;
          }
          writing = false;
          if (error == ErrorCode.NONE) {
            doubtful.clear();
            inDoubt = false;
            next.addAnswers(answers);
          } else {
            // NOT_ENOUGH_REPLICAS is raised before the append, so it needs no repair, and it may
            // persist.
            inDoubt |= part > 0 || error != ErrorCode.NOT_ENOUGH_REPLICAS;
            undo(decided);
            ErrorCode refusal = AppendErrors.ofModernGroup(error);
            turns.forEach(turn -> turn.refuse(refusal, next));
          }
          if (!waiting.isEmpty()) {
            decide(nowMs, next);
          }
          if (closed == null) { // once closed, another coordinator may be writing
            after.run(nowMs, next);
          }
        });
  }

  private void undo(List<Change> decided) {
    for (int i = decided.size() - 1; i >= 0; i--) {
      writeFirst(decided.get(i).undo.run());
    }
    changes.clear();
  }

  /** Splits records into batches that fit the log's size limit, preserving their order. */
  public static List<List<CoordinatorRecord>> parts(List<CoordinatorRecord> records) {
    List<List<CoordinatorRecord>> parts = new ArrayList<>();
    List<CoordinatorRecord> part = new ArrayList<>();
    int size = 0;
    for (CoordinatorRecord record : records) {
      byte[] value = record.value();
      int recordSize = record.key().length + (value == null ? 0 : value.length);
      if (!part.isEmpty() && size + recordSize > MAX_BATCH_BYTES) {
        parts.add(part);
        part = new ArrayList<>();
        size = 0;
      }
      part.add(record);
      size += recordSize;
    }
    parts.add(part);
    return parts;
  }

  /**
   * Writes the group's tombstones and the records of its replacement, while operations wait. The
   * queue must be idle.
   *
   * @param whenWritten runs once the records are committed, and must close the queue
   * @param otherwise the records that repair the log if the write fails and the group continues
   */
  public void writeLast(
      List<CoordinatorRecord> records,
      Written whenWritten,
      List<CoordinatorRecord> otherwise,
      Effects out) {
    writing = true;
    writeLast(parts(records), 0, whenWritten, otherwise, out);
  }

  private void writeLast(
      List<List<CoordinatorRecord>> parts,
      int part,
      Written whenWritten,
      List<CoordinatorRecord> otherwise,
      Effects out) {
    out.append(
        parts.get(part),
        (error, nowMs, next) -> {
          if (error == ErrorCode.NONE && part + 1 < parts.size()) {
            writeLast(parts, part + 1, whenWritten, otherwise, next);
            return;
          }
          writing = false;
          if (error == ErrorCode.NONE) {
            whenWritten.run(nowMs, next);
            return;
          }
          inDoubt = true;
          precede(otherwise);
          if (!waiting.isEmpty()) {
            decide(nowMs, next);
          }
        });
  }

  /**
   * Rejects all waiting and future operations. Operations of the in-flight batch complete with its
   * append.
   */
  public void close(ErrorCode error, Effects out) {
    closed = error;
    waiting.forEach(turn -> turn.refuse(error, out));
    waiting.clear();
  }
}
