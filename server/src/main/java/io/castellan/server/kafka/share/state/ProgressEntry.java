package io.castellan.server.kafka.share.state;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareStateRecord;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.share.ShareKey;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A share partition's entry in the share coordinator. One record is written at a time, and requests
 * that arrive in the meantime wait. Owned by its shard.
 */
final class ProgressEntry {
  /**
   * The limit on queued requests. Callers wait for each response, so only a faulty one reaches it.
   */
  private static final int MAX_WAITING = 100;

  final ShareKey key;

  /** The committed state; null if the log has none. */
  @Nullable GroupProgress progress;

  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);
  private boolean writing;

  /**
   * Whether a failed append may have reached the log, in which case the next record must be a
   * snapshot.
   */
  private boolean doubtful;

  /** A request that runs when no write is in flight. */
  interface Request {
    void run(long nowMs, Effects out);
  }

  private record Waiting(Request request, Consumer<ErrorCode> refusal) {}

  ProgressEntry(ShareKey key) {
    this.key = key;
  }

  /**
   * Runs a request now, or after the in-flight write completes.
   *
   * @param refusal called instead if the request cannot run
   */
  void decide(Request request, Consumer<ErrorCode> refusal, long nowMs, Effects out) {
    if (!writing) {
      request.run(nowMs, out);
    } else if (waiting.size() < MAX_WAITING) {
      waiting.add(new Waiting(request, refusal));
    } else {
      out.answer(refusal, ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
  }

  /**
   * Writes a state change, as an update record or a new snapshot.
   *
   * @param updatesPerSnapshot the maximum number of updates after a snapshot
   * @param answer receives {@code NONE} once the record is committed, or the error
   */
  void update(
      GroupProgress before,
      ShareStateRecord.Update update,
      int updatesPerSnapshot,
      Consumer<ErrorCode> answer,
      long nowMs,
      Effects out) {
    if (before.updates() < updatesPerSnapshot && !doubtful) {
      append(ShareStateRecords.update(key, update), () -> before.apply(update), answer, out);
      return;
    }
    GroupProgress after = new GroupProgress(before.snapshot(before.snapshotEpoch(), nowMs));
    after.apply(update);
    snapshot(after.snapshot(before.snapshotEpoch() + 1, nowMs), answer, out);
  }

  /** Writes a snapshot record. */
  void snapshot(ShareStateRecord.Snapshot snapshot, Consumer<ErrorCode> answer, Effects out) {
    append(
        ShareStateRecords.snapshot(key, snapshot),
        () -> {
          progress = new GroupProgress(snapshot);
          doubtful = false;
        },
        answer,
        out);
  }

  /** Writes a tombstone. */
  void delete(Consumer<ErrorCode> answer, Effects out) {
    append(ShareStateRecords.deleted(key), () -> progress = null, answer, out);
  }

  private void append(
      CoordinatorRecord record, Runnable whenWritten, Consumer<ErrorCode> answer, Effects out) {
    writing = true;
    out.append(
        List.of(record),
        (error, nowMs, next) -> {
          writing = false;
          if (error == ErrorCode.NONE) {
            whenWritten.run();
          } else {
            doubtful = true;
          }
          next.answer(answer, answerTo(error));
          while (!writing && !waiting.isEmpty()) {
            waiting.remove().request.run(nowMs, next);
          }
        });
  }

  /** Returns whether the entry has no state and no pending work, so it can be removed. */
  boolean isVacant() {
    return progress == null && !writing && waiting.isEmpty();
  }

  /** Fails the queued requests because the coordinator has moved. */
  void abandon(Effects out) {
    waiting.forEach(one -> out.answer(one.refusal, ErrorCode.NOT_COORDINATOR));
    waiting.clear();
  }

  /** Maps an append error to the coordinator error for the caller. */
  private static ErrorCode answerTo(ErrorCode append) {
    return switch (append) {
      case UNKNOWN_TOPIC_OR_PARTITION,
          NOT_ENOUGH_REPLICAS,
          NOT_ENOUGH_REPLICAS_AFTER_APPEND,
          REQUEST_TIMED_OUT ->
          ErrorCode.COORDINATOR_NOT_AVAILABLE;
      case NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR -> ErrorCode.NOT_COORDINATOR;
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE -> ErrorCode.UNKNOWN_SERVER_ERROR;
      default -> append;
    };
  }
}
