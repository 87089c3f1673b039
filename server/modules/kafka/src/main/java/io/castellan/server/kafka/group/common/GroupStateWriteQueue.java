package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a group's operations and writes their changes to the log, one write at a time. Owned by its
 * group.
 *
 * <p>A {@link GroupCoordinatorOperation} changes the group's {@link GroupTable}s immediately, so
 * the next operation sees the changes. No response is sent until the changes are committed.
 * Operations that arrive during a write wait and share the next write, so writes grow with load.
 *
 * <p>If a write fails, its changes are undone in reverse order and its operations are rejected.
 * After a timeout, some of its records may still have reached the log, and the next coordinator
 * would load them. The restored state is therefore written to the log before any later change and
 * before any response, even to a read-only operation.
 *
 * <p>A write that exceeds the maximum record batch size, as in a rebalance of thousands of members,
 * is split into several record batches. A new coordinator may find only the first few in the log.
 * It then sees a group epoch greater than the assignment epoch and recomputes the target
 * assignment.
 */
public final class GroupStateWriteQueue {
  /**
   * The maximum size of a record batch written to {@code __consumer_offsets}, well below the
   * topic's default max.message.bytes of 1 MiB.
   */
  private static final int MAX_BATCH_BYTES = 512 * 1024;

  private record Change(CoordinatorRecord record, Undo undo) {}

  private record PostponedRequest(WriteCallback retry, Consumer<ErrorCode> onClosed) {}

  /** Reverts one change to the group's in-memory state after its log write has failed. */
  interface Undo {
    /**
     * Reverts one change to the group's state, and returns the log record that stores the restored
     * value.
     */
    CoordinatorRecord run();
  }

  private final AssignmentUpdater assignmentUpdater;
  private final WriteCallback afterWrite;
  private final Deque<GroupCoordinatorOperation> waiting = new ArrayDeque<>();
  private List<Change> changes = new ArrayList<>();
  private final Map<Bytes, CoordinatorRecord> recordsToPrepend = new LinkedHashMap<>();

  /**
   * Whether a failed write may have left records in the log that differ from the in-memory state.
   */
  private boolean logMayDiverge;

  /** The requests that wait for {@link #writeFinal}; null unless that write is in flight. */
  private @Nullable List<PostponedRequest> postponed;

  private boolean writing;
  private @Nullable ErrorCode closeError;

  /** Updates the target assignment if an update is due. */
  public interface AssignmentUpdater {
    /**
     * Recomputes the group's target assignment if needed. Runs after a batch of operations has
     * changed the group's state, and before their responses are sent.
     */
    void run(long nowMs);
  }

  /**
   * A callback that runs after each of the group's log writes, whether the write succeeded or
   * failed.
   */
  public interface WriteCallback {
    /** Called after a log write completes. The group's next write may already be in flight. */
    void run(long nowMs, CoordinatorResult out);
  }

  /**
   * Creates the queue that orders a group's operations and log writes.
   *
   * @param assignmentUpdater updates the target assignment, once per batch of operations
   * @param afterWrite runs after each log write, whether it succeeded or failed
   */
  public GroupStateWriteQueue(AssignmentUpdater assignmentUpdater, WriteCallback afterWrite) {
    this.assignmentUpdater = assignmentUpdater;
    this.afterWrite = afterWrite;
  }

  /** Queues an operation to run just before the next submitted one, in the same log write. */
  public void defer(GroupCoordinatorOperation operation) {
    waiting.add(operation);
  }

  /** Runs an operation now, or after the in-flight write completes. */
  public void submit(GroupCoordinatorOperation operation, long nowMs, CoordinatorResult out) {
    if (closeError != null) {
      operation.reject(closeError, out);
      return;
    }
    waiting.add(operation);
    if (!writing) {
      processBatch(nowMs, out);
    }
  }

  /**
   * Queues records to be written at the start of the group's next log write. This call does not
   * start a write.
   */
  public void prependToNextWrite(List<CoordinatorRecord> records) {
    records.forEach(this::prependRecord);
  }

  private void prependRecord(CoordinatorRecord record) {
    Bytes key = Bytes.wrap(record.key());
    recordsToPrepend.remove(key);
    recordsToPrepend.put(key, record);
  }

  /**
   * Returns all tombstones needed to delete the group: the given ones, plus those queued for the
   * next log write. For example, tombstones are queued for records that a failed write may have
   * left in the log.
   *
   * @param tableTombstones the tombstones for the group's in-memory state
   */
  public List<CoordinatorRecord> tombstones(List<CoordinatorRecord> tableTombstones) {
    List<CoordinatorRecord> all = new ArrayList<>();
    recordsToPrepend.values().stream().filter(record -> record.value() == null).forEach(all::add);
    all.addAll(tableTombstones);
    return all;
  }

  /** Returns whether the queue is closed and rejects all operations. */
  public boolean isClosed() {
    return closeError != null;
  }

  /** Returns whether no write is in flight. */
  public boolean isIdle() {
    return !writing;
  }

  /**
   * Returns whether the log matches the group's in-memory state. That is the case if no write is in
   * flight and no records are queued to be written.
   */
  public boolean isConsistentWithLog() {
    return !writing && recordsToPrepend.isEmpty();
  }

  /**
   * Adds a group state change to the next log write, together with the action that undoes the
   * change if the write fails.
   */
  void recordChange(CoordinatorRecord record, Undo undo) {
    changes.add(new Change(record, undo));
  }

  private void processBatch(long nowMs, CoordinatorResult out) {
    List<GroupCoordinatorOperation> operations = new ArrayList<>(waiting);
    waiting.clear();
    operations.forEach(operation -> operation.apply(nowMs));
    assignmentUpdater.run(nowMs);
    CoordinatorResult responses = new CoordinatorResult();
    operations.forEach(operation -> operation.respond(nowMs, responses));
    if (changes.isEmpty() && !logMayDiverge) {
      out.addResponses(responses);
      return;
    }
    writing = true;
    List<Change> batchChanges = changes;
    changes = new ArrayList<>();
    List<CoordinatorRecord> records = new ArrayList<>(recordsToPrepend.values());
    batchChanges.forEach(change -> records.add(change.record));
    write(splitIntoBatches(records), 0, batchChanges, operations, responses, out);
  }

  private void write(
      List<List<CoordinatorRecord>> batches,
      int batchIndex,
      List<Change> batchChanges,
      List<GroupCoordinatorOperation> operations,
      CoordinatorResult responses,
      CoordinatorResult out) {
    out.append(
        batches.get(batchIndex),
        (error, nowMs, next) -> {
          if (error == ErrorCode.NONE && batchIndex + 1 < batches.size()) {
            write(batches, batchIndex + 1, batchChanges, operations, responses, next);
            return;
          }
          writing = false;
          if (error == ErrorCode.NONE) {
            recordsToPrepend.clear();
            logMayDiverge = false;
            next.addResponses(responses);
          } else {
            // A failed write may still have reached the log, so the rolled-back state must normally
            // be rewritten. NOT_ENOUGH_REPLICAS on the first batch means that nothing was appended,
            // so no rewrite is needed. That matters because this error can last a long time, and
            // reads are blocked until a rewrite succeeds.
            logMayDiverge |= batchIndex > 0 || error != ErrorCode.NOT_ENOUGH_REPLICAS;
            undo(batchChanges);
            ErrorCode rejection = GroupAppendErrorMapper.forModernGroup(error);
            operations.forEach(operation -> operation.reject(rejection, next));
          }
          if (!waiting.isEmpty()) {
            processBatch(nowMs, next);
          }
          if (closeError == null) {
            // Run the afterWrite callback only while the write queue is open. Once the queue is
            // closed, the group may have moved to another coordinator.
            afterWrite.run(nowMs, next);
          }
        });
  }

  private void undo(List<Change> batchChanges) {
    for (int i = batchChanges.size() - 1; i >= 0; i--) {
      prependRecord(batchChanges.get(i).undo.run());
    }
    changes.clear();
  }

  /** Splits records into batches that fit the log's size limit, preserving their order. */
  public static List<List<CoordinatorRecord>> splitIntoBatches(List<CoordinatorRecord> records) {
    List<List<CoordinatorRecord>> batches = new ArrayList<>();
    List<CoordinatorRecord> batch = new ArrayList<>();
    int size = 0;
    for (CoordinatorRecord record : records) {
      byte[] value = record.value();
      int recordSize = record.key().length + (value == null ? 0 : value.length);
      if (!batch.isEmpty() && size + recordSize > MAX_BATCH_BYTES) {
        batches.add(batch);
        batch = new ArrayList<>();
        size = 0;
      }
      batch.add(record);
      size += recordSize;
    }
    batches.add(batch);
    return batches;
  }

  /**
   * Replaces this group with another group in the log, by writing this group's tombstones and the
   * new group's records. No other write may be in flight, and new operations wait during this
   * write.
   *
   * @param whenWritten runs once the records are committed, and must close this write queue
   * @param repairRecords the records that restore this group in the log if the write fails
   */
  public void writeFinal(
      List<CoordinatorRecord> records,
      WriteCallback whenWritten,
      List<CoordinatorRecord> repairRecords,
      CoordinatorResult out) {
    postponed = new ArrayList<>();
    writing = true;
    writeFinal(splitIntoBatches(records), 0, whenWritten, repairRecords, out);
  }

  /**
   * Postpones a request if the group is being replaced, and returns whether it did.
   *
   * @param retry routes the request again, to whichever group then has the id
   * @param onClosed called instead if the coordinator gives up the group
   */
  public boolean postpone(WriteCallback retry, Consumer<ErrorCode> onClosed) {
    return postponed != null && postponed.add(new PostponedRequest(retry, onClosed));
  }

  private List<PostponedRequest> takePostponed() {
    List<PostponedRequest> taken = postponed == null ? List.of() : postponed;
    postponed = null;
    return taken;
  }

  private void writeFinal(
      List<List<CoordinatorRecord>> batches,
      int batchIndex,
      WriteCallback whenWritten,
      List<CoordinatorRecord> repairRecords,
      CoordinatorResult out) {
    out.append(
        batches.get(batchIndex),
        (error, nowMs, next) -> {
          if (error == ErrorCode.NONE && batchIndex + 1 < batches.size()) {
            writeFinal(batches, batchIndex + 1, whenWritten, repairRecords, next);
            return;
          }
          writing = false;
          List<PostponedRequest> requests = takePostponed();
          if (error == ErrorCode.NONE) {
            whenWritten.run(nowMs, next);
          } else {
            logMayDiverge = true;
            prependToNextWrite(repairRecords);
            if (!waiting.isEmpty()) {
              processBatch(nowMs, next);
            }
          }
          requests.forEach(request -> request.retry.run(nowMs, next));
        });
  }

  /**
   * Rejects all waiting and future operations. Operations whose log write is already in flight
   * complete when that write does.
   */
  public void close(ErrorCode error, CoordinatorResult out) {
    closeError = error;
    takePostponed().forEach(request -> out.respond(request.onClosed, error));
    waiting.forEach(operation -> operation.reject(error, out));
    waiting.clear();
  }
}
