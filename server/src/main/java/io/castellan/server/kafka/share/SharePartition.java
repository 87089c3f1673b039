package io.castellan.server.kafka.share;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The partition leader's state of one share partition: which member has acquired which record, and
 * the outcome of earlier deliveries. Owned by one lane.
 *
 * <p>A record is held by one member at a time, until the member acknowledges it, its lock expires,
 * or the member leaves. An acknowledgement takes effect once it is written to the share
 * coordinator; until then the record can be neither acquired nor acknowledged.
 */
public final class SharePartition {
  private final Supplier<ShareSettings> settings;
  private final DeliveryWindow window;
  private final StateChanges changes;
  private final DyingRecords dying;
  private long lockEndMs = Long.MAX_VALUE;
  private boolean fenced;

  /**
   * Restores a share partition from its persisted state.
   *
   * @param settings supplies the group's current config
   * @param leaderEpoch this broker's leader epoch
   * @param state the state read from the share coordinator, with a start offset
   * @param writer sends state changes to the share coordinator
   */
  public SharePartition(
      ShareKey key,
      Supplier<ShareSettings> settings,
      int leaderEpoch,
      StoredState state,
      StateWriter writer) {
    this.settings = settings;
    this.window = new DeliveryWindow(state.startOffset(), state.batches());
    this.changes = new StateChanges(key, state.stateEpoch(), leaderEpoch, window, writer);
    this.dying = new DyingRecords(window);
  }

  /**
   * Persists a start offset that this leader has just chosen. Otherwise the next leader would
   * choose another one and skip the records in between.
   */
  public void keepStart(long nowMs) {
    changes.keepStart();
    changes.send(nowMs);
  }

  /** Returns the share-partition start offset: the first record whose delivery is not complete. */
  public long startOffset() {
    return window.start();
  }

  /** Returns the offset from which the next fetch reads the log. */
  public long fetchOffset() {
    return window.firstAvailable();
  }

  /**
   * Returns whether a member could acquire records: some are available, or the window is below the
   * lock limit.
   */
  public boolean hasRoom() {
    return window.firstAvailable() < window.end() || window.size() < settings.get().maxLocks();
  }

  /** Returns how many records could be acquired now, given the log end offset. */
  public long available(long logEndOffset) {
    boolean isFull = window.size() >= settings.get().maxLocks();
    return window.availableCount() + (isFull ? 0 : Math.max(0, logEndOffset - window.end()));
  }

  /** Advances the window if the log start offset has moved past it. */
  public void onLogStart(long logStartOffset) {
    window.startAt(logStartOffset);
  }

  /**
   * Acquires records for a member.
   *
   * @param fetchOffset the offset from which the log was read
   * @param batches the batches read from that offset, in order
   * @return the acquired ranges; may be empty even if batches were read, for example control
   *     batches
   */
  public List<AcquiredRecords> acquire(
      AcquireWish wish, long fetchOffset, List<FetchedBatch> batches, long nowMs) {
    ShareSettings now = settings.get();
    List<AcquiredRecords> acquired =
        new Acquisition(window, wish, now, nowMs).run(fetchOffset, batches);
    if (!acquired.isEmpty()) {
      lockEndMs = Math.min(lockEndMs, nowMs + now.lockMs());
    }
    return acquired;
  }

  /**
   * Applies a member's acknowledgements atomically. None is applied unless the member holds all the
   * records.
   *
   * @param all {@linkplain Acknowledgement#areSound valid} batches, in order
   * @param answer receives {@code NONE} once the change is persisted, {@code INVALID_RECORD_STATE},
   *     or the write error
   */
  public void acknowledge(
      String memberId, List<Acknowledgement> all, Consumer<ErrorCode> answer, long nowMs) {
    ShareSettings now = settings.get();
    for (Acknowledgement one : all) {
      if (!has(memberId, one)) {
        answer.accept(ErrorCode.INVALID_RECORD_STATE);
        return;
      }
      if (!now.renews() && one.types().contains(Acknowledgement.RENEW)) {
        answer.accept(ErrorCode.INVALID_REQUEST);
        return;
      }
    }
    List<StateBatch> asked = new ArrayList<>();
    for (Acknowledgement one : all) {
      long next = Math.max(one.firstOffset(), window.start());
      while (next <= one.lastOffset()) {
        long last = one.lastAlike(next);
        apply(one.typeAt(next), next, last, now, nowMs, asked);
        next = last + 1;
      }
    }
    if (asked.isEmpty()) {
      answer.accept(ErrorCode.NONE);
      return;
    }
    changes.ask(asked, answer);
    changes.send(nowMs);
  }

  /**
   * Returns whether the member holds the acknowledged records. Offsets before the window are
   * complete, and acknowledging them again is harmless.
   */
  private boolean has(String memberId, Acknowledgement one) {
    if (one.lastOffset() >= window.end()) {
      return false;
    }
    return window.between(Math.max(one.firstOffset(), window.start()), one.lastOffset()).stream()
        .allMatch(run -> run.value().isHeldBy(memberId));
  }

  private void apply(
      byte type, long first, long last, ShareSettings now, long nowMs, List<StateBatch> asked) {
    if (type == Acknowledgement.RENEW) {
      window.update(first, last, before -> before.lockedUntil(nowMs + now.lockMs()));
      return;
    }
    if (now.deadLetters()) {
      dying.onJudged(first, last, type == Acknowledgement.REJECT);
    }
    for (OffsetRuns.Run<Delivery> run : window.between(first, last)) {
      RecordState next =
          switch (type) {
            case Acknowledgement.ACCEPT -> RecordState.ACKNOWLEDGED;
            case Acknowledgement.RELEASE -> returned(run.value(), now);
            // there is no record to dead-letter
            case Acknowledgement.GAP -> RecordState.ARCHIVED;
            default -> givenUp(now);
          };
      asked.add(becomes(run, next));
    }
  }

  /**
   * Returns the state of a released record: available, unless it has reached the delivery limit.
   */
  private static RecordState returned(Delivery delivery, ShareSettings now) {
    return delivery.count() >= now.deliveryLimit() ? givenUp(now) : RecordState.AVAILABLE;
  }

  private static RecordState givenUp(ShareSettings now) {
    return now.deadLetters() ? RecordState.ARCHIVING : RecordState.ARCHIVED;
  }

  /**
   * Returns the records to write to the dead-letter topic, each only once. Call it after the state
   * is read and after each state write.
   */
  public List<GivenUp> takeGivenUp() {
    return dying.take();
  }

  /** Archives records whose dead-letter write has succeeded or has been abandoned. */
  public void onKept(GivenUp records, long nowMs) {
    dying.onEnd(records);
    List<StateBatch> done = new ArrayList<>();
    for (OffsetRuns.Run<Delivery> run :
        window.between(records.firstOffset(), records.lastOffset())) {
      if (run.value().isDying()) {
        done.add(becomes(run, RecordState.ARCHIVED));
      }
    }
    changes.force(done);
    changes.send(nowMs);
  }

  private StateBatch becomes(OffsetRuns.Run<Delivery> run, RecordState next) {
    window.update(run.first(), run.last(), before -> before.becoming(next));
    return new StateBatch(run.first(), run.last(), next, run.value().count());
  }

  /** Releases all records acquired by a member that has left. */
  public void release(String memberId, long nowMs) {
    takeBack(delivery -> delivery.isHeldBy(memberId), nowMs);
  }

  private void takeBack(java.util.function.Predicate<Delivery> which, long nowMs) {
    ShareSettings now = settings.get();
    List<StateBatch> returned = new ArrayList<>();
    for (OffsetRuns.Run<Delivery> run : List.copyOf(window.all())) {
      if (which.test(run.value())) {
        returned.add(becomes(run, returned(run.value(), now)));
      }
    }
    changes.force(returned);
    changes.send(nowMs);
  }

  /**
   * Handles the result of a {@linkplain StateWriter state write}.
   *
   * @return true if the write is complete, false if it will be retried
   */
  public boolean onWritten(ErrorCode error, long nowMs) {
    boolean decided = changes.onWritten(error, nowMs);
    if (decided) {
      fenced |=
          error == ErrorCode.FENCED_LEADER_EPOCH
              || error == ErrorCode.FENCED_STATE_EPOCH
              || error == ErrorCode.INVALID_REQUEST
              || error == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      // a failed write returns the records to their member
      lockEndMs = window.firstLockEndMs();
      changes.send(nowMs);
    }
    return decided;
  }

  /**
   * Returns whether this state is stale and must be read again, because an admin reset or deleted
   * it or another broker leads the partition.
   */
  public boolean isFenced() {
    return fenced;
  }

  /** Returns whether no record is acquired and no state write or dead-letter write is pending. */
  public boolean isIdle() {
    return changes.isIdle() && dying.isIdle() && window.firstLockEndMs() == Long.MAX_VALUE;
  }

  /** Fails all waiting acknowledgements, because this instance is being discarded. */
  public void abandon(ErrorCode error) {
    changes.abandon(error);
  }

  /**
   * Returns the time at which {@link #onTime} must next be called; {@link Long#MAX_VALUE} for
   * never.
   */
  public long wakeAtMs() {
    return Math.min(lockEndMs, changes.wakeAtMs());
  }

  /** Expires acquisition locks and retries failed state writes. */
  public void onTime(long nowMs) {
    changes.onTime(nowMs);
    if (lockEndMs <= nowMs) {
      takeBack(delivery -> delivery.isHeld() && delivery.lockedUntilMs() <= nowMs, nowMs);
      lockEndMs = window.firstLockEndMs();
    }
  }
}
