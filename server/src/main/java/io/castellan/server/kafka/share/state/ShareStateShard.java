package io.castellan.server.kafka.share.state;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareStateRecord;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import io.castellan.server.kafka.shard.Shard;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.StateWrite;
import io.castellan.server.kafka.share.StoredState;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The share coordinator state of one {@code __share_group_state} partition. Owned by its lane.
 *
 * <p>Two epochs fence stale writers: the leader epoch, which rises when a new partition leader
 * reads the state, and the state epoch, which rises when an admin resets the offsets.
 */
public final class ShareStateShard implements Shard {
  private final int updatesPerSnapshot;
  private final Map<ShareKey, ProgressEntry> entries = new HashMap<>();

  /**
   * Creates an empty shard.
   *
   * @param updatesPerSnapshot {@code share.coordinator.snapshot.update.records.per.snapshot}
   */
  public ShareStateShard(int updatesPerSnapshot) {
    this.updatesPerSnapshot = updatesPerSnapshot;
  }

  // ---- requests ----

  private ProgressEntry entry(ShareKey key) {
    return entries.computeIfAbsent(key, ProgressEntry::new);
  }

  /**
   * Initializes or resets a share partition. Repeating a request with the same state epoch changes
   * nothing, even if the group has made progress since.
   *
   * @param startOffset the start offset; -1 to use the group's auto offset reset config
   * @param answer receives {@code NONE} once the state is written, {@code FENCED_STATE_EPOCH}, or
   *     the write error
   */
  public void initialize(
      ShareKey key,
      int stateEpoch,
      long startOffset,
      Consumer<ErrorCode> answer,
      long nowMs,
      Effects out) {
    ProgressEntry entry = entry(key);
    entry.decide(
        (now, next) -> {
          GroupProgress before = entry.progress;
          if (before != null && before.stateEpoch() > stateEpoch) {
            next.answer(answer, ErrorCode.FENCED_STATE_EPOCH);
          } else if (before != null && before.stateEpoch() == stateEpoch) {
            next.answer(answer, ErrorCode.NONE);
          } else {
            entry.snapshot(
                new ShareStateRecord.Snapshot(
                    before == null ? 0 : before.snapshotEpoch() + 1,
                    stateEpoch,
                    before == null ? 0 : before.leaderEpoch(),
                    startOffset,
                    startOffset < 0 ? -1 : 0,
                    now,
                    now,
                    List.of()),
                answer,
                next);
          }
        },
        answer,
        nowMs,
        out);
  }

  /**
   * Reads a share partition's state for its leader, and fences earlier leaders.
   *
   * @param leaderEpoch the caller's leader epoch; -1 to read without fencing
   * @param answer receives {@code NONE} and the state, {@code INVALID_REQUEST} if the share
   *     partition is not initialized, or {@code FENCED_LEADER_EPOCH}
   */
  public void read(
      ShareKey key,
      int leaderEpoch,
      BiConsumer<ErrorCode, @Nullable StoredState> answer,
      long nowMs,
      Effects out) {
    ProgressEntry entry = entries.get(key);
    Consumer<ErrorCode> refusal = error -> answer.accept(error, null);
    if (entry == null) {
      out.answer(refusal, ErrorCode.INVALID_REQUEST);
      return;
    }
    entry.decide(
        (now, next) -> {
          GroupProgress before = entry.progress;
          if (before == null) {
            next.answer(refusal, ErrorCode.INVALID_REQUEST);
          } else if (leaderEpoch >= 0 && before.leaderEpoch() > leaderEpoch) {
            next.answer(refusal, ErrorCode.FENCED_LEADER_EPOCH);
          } else if (leaderEpoch < 0 || before.leaderEpoch() == leaderEpoch) {
            StoredState state = before.stored();
            next.answer(error -> answer.accept(error, state), ErrorCode.NONE);
          } else {
            StoredState state = before.stored();
            entry.update(
                before,
                new ShareStateRecord.Update(
                    before.snapshotEpoch(),
                    leaderEpoch,
                    before.startOffset(),
                    before.completeCount(),
                    List.of()),
                updatesPerSnapshot,
                error -> answer.accept(error, error == ErrorCode.NONE ? state : null),
                now,
                next);
          }
        },
        refusal,
        nowMs,
        out);
  }

  /**
   * Writes record state changes from the partition leader.
   *
   * @param answer receives {@code NONE} once they are written, {@code INVALID_REQUEST} if the share
   *     partition is not initialized, or {@code FENCED_LEADER_EPOCH} or {@code FENCED_STATE_EPOCH}
   *     for a stale epoch
   */
  public void write(StateWrite write, Consumer<ErrorCode> answer, long nowMs, Effects out) {
    ProgressEntry entry = entries.get(write.key());
    if (entry == null) {
      out.answer(answer, ErrorCode.INVALID_REQUEST);
      return;
    }
    entry.decide(
        (now, next) -> {
          GroupProgress before = entry.progress;
          if (before == null) {
            next.answer(answer, ErrorCode.INVALID_REQUEST);
          } else if (before.leaderEpoch() > write.leaderEpoch()) {
            next.answer(answer, ErrorCode.FENCED_LEADER_EPOCH);
          } else if (before.stateEpoch() > write.stateEpoch()) {
            next.answer(answer, ErrorCode.FENCED_STATE_EPOCH);
          } else {
            // A delayed write must not move the start offset backwards.
            boolean isLate = write.startOffset() < before.startOffset();
            entry.update(
                before,
                new ShareStateRecord.Update(
                    before.snapshotEpoch(),
                    before.leaderEpoch(),
                    isLate ? before.startOffset() : write.startOffset(),
                    isLate ? before.completeCount() : write.completeCount(),
                    write.batches().stream()
                        .map(
                            batch ->
                                new ShareStateRecord.StateBatch(
                                    batch.firstOffset(),
                                    batch.lastOffset(),
                                    batch.state().code(),
                                    batch.deliveryCount()))
                        .toList()),
                updatesPerSnapshot,
                answer,
                now,
                next);
          }
        },
        answer,
        nowMs,
        out);
  }

  /** Deletes a share partition's state. Succeeds if there is none. */
  public void delete(ShareKey key, Consumer<ErrorCode> answer, long nowMs, Effects out) {
    ProgressEntry entry = entries.get(key);
    if (entry == null) {
      out.answer(answer, ErrorCode.NONE);
      return;
    }
    entry.decide(
        (now, next) -> {
          if (entry.progress == null) {
            next.answer(answer, ErrorCode.NONE);
          } else {
            entry.delete(answer, next);
          }
        },
        answer,
        nowMs,
        out);
  }

  /** Returns the summary of a share partition's state. */
  public StateSummary summary(ShareKey key) {
    ProgressEntry entry = entries.get(key);
    GroupProgress progress = entry == null ? null : entry.progress;
    return progress == null
        ? StateSummary.NONE
        : new StateSummary(
            progress.stateEpoch(),
            progress.leaderEpoch(),
            progress.startOffset(),
            progress.completeCount());
  }

  /**
   * Writes a new snapshot of every share partition, which makes all earlier records redundant.
   *
   * @param answer receives {@code NONE} once all snapshots are written, or the first error
   */
  public void snapshotAll(Consumer<ErrorCode> answer, long nowMs, Effects out) {
    entries.values().removeIf(ProgressEntry::isVacant);
    Snapshots snapshots = new Snapshots(entries.size() + 1, answer);
    for (ProgressEntry entry : entries.values()) {
      entry.decide(
          (now, next) -> {
            GroupProgress before = entry.progress;
            if (before == null) {
              next.answer(snapshots, ErrorCode.NONE);
            } else {
              entry.snapshot(before.snapshot(before.snapshotEpoch() + 1, now), snapshots, next);
            }
          },
          snapshots,
          nowMs,
          out);
    }
    out.answer(snapshots, ErrorCode.NONE);
  }

  /** Combines several results into one, keeping the first error. */
  private static final class Snapshots implements Consumer<ErrorCode> {
    private final Consumer<ErrorCode> answer;
    private int left;
    private ErrorCode worst = ErrorCode.NONE;

    Snapshots(int count, Consumer<ErrorCode> answer) {
      this.left = count;
      this.answer = answer;
    }

    @Override
    public void accept(ErrorCode error) {
      worst = worst == ErrorCode.NONE ? error : worst;
      if (--left == 0) {
        answer.accept(worst);
      }
    }
  }

  // ---- loading ----

  @Override
  public void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    ShareStateRecords.Key read = ShareStateRecords.readKey(key);
    if (value == null) {
      entries.remove(read.of());
    } else if (read.isSnapshot()) {
      GroupProgress progress =
          new GroupProgress(ShareStateRecords.read(ShareStateRecord.Snapshot.class, value));
      entry(read.of()).progress = progress;
    } else {
      ProgressEntry entry = entries.get(read.of());
      ShareStateRecord.Update update = ShareStateRecords.read(ShareStateRecord.Update.class, value);
      if (entry != null && entry.progress != null) {
        // an update whose snapshot has been deleted is obsolete
        entry.progress.apply(update);
      }
    }
  }

  /**
   * Returns true. Otherwise a partition leader could act on state that the next coordinator does
   * not have, and redeliver completed records.
   */
  @Override
  public boolean waitsForReplicas() {
    return true;
  }

  @Override
  public boolean startsOverWhenClockIsSet() {
    return false;
  }

  @Override
  public void onLoaded(int leaderEpoch, PendingRecords pending, long nowMs, Effects out) {}

  /**
   * Does nothing. No coordinator writes transactionally to this topic, but a client with write
   * access can; its records have been replayed like any others.
   */
  @Override
  public void onTransactionCommitted(long nowMs) {}

  @Override
  public void onUnloaded(long nowMs, Effects out) {
    entries.values().forEach(entry -> entry.abandon(out));
    entries.clear();
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    return Long.MAX_VALUE;
  }

  @Override
  public void onTime(long nowMs, Effects out) {}
}
