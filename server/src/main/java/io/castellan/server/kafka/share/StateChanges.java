package io.castellan.server.kafka.share;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends a share partition's state changes to the share coordinator. One write is in flight at a
 * time, and changes made in the meantime are batched into the next. Acknowledgements take effect,
 * and complete, only once they are written. Owned by its share partition.
 */
final class StateChanges {
  /** How long a write is retried. Clients time out after 30 seconds. */
  private static final int PATIENCE_MS = 15_000;

  private static final int FIRST_PAUSE_MS = 100;
  private static final int LONGEST_PAUSE_MS = 2_000;

  private final ShareKey key;
  private final int stateEpoch;
  private final int leaderEpoch;
  private final DeliveryWindow window;
  private final StateWriter writer;
  private Parcel gathered = new Parcel();
  private @Nullable Parcel sent;
  private boolean underWay;
  private int failures;
  private long giveUpAtMs;
  private long retryAtMs = Long.MAX_VALUE;

  /** The changes that are sent in one write. */
  private static final class Parcel {
    /**
     * Changes from acknowledgements. They are rolled back if the write fails, so the members keep
     * the records.
     */
    final List<StateBatch> asked = new ArrayList<>();

    /**
     * Changes from lock expiry, departed members or dead-lettering. They apply even if the write
     * fails.
     */
    final List<StateBatch> forced = new ArrayList<>();

    final List<Consumer<ErrorCode>> answers = new ArrayList<>();

    /** Whether the start offset must be written even without other changes. */
    boolean startIsNews;

    boolean isEmpty() {
      return asked.isEmpty() && forced.isEmpty() && !startIsNews;
    }
  }

  StateChanges(
      ShareKey key, int stateEpoch, int leaderEpoch, DeliveryWindow window, StateWriter writer) {
    this.key = key;
    this.stateEpoch = stateEpoch;
    this.leaderEpoch = leaderEpoch;
    this.window = window;
    this.writer = writer;
  }

  /**
   * Queues state changes from an acknowledgement.
   *
   * @param answer receives {@code NONE} once they are persisted, or the error
   */
  void ask(List<StateBatch> batches, Consumer<ErrorCode> answer) {
    gathered.asked.addAll(batches);
    gathered.answers.add(answer);
  }

  /** Queues state changes that apply even if the write fails. */
  void force(List<StateBatch> batches) {
    gathered.forced.addAll(batches);
  }

  /** Queues a write of the newly chosen start offset, so that the next leader uses the same one. */
  void keepStart() {
    gathered.startIsNews = true;
  }

  /** Sends the queued changes unless a write is in progress. */
  void send(long nowMs) {
    if (sent == null && !gathered.isEmpty()) {
      sent = gathered;
      gathered = new Parcel();
      failures = 0;
      giveUpAtMs = nowMs + PATIENCE_MS;
      write(sent);
    }
  }

  private void write(Parcel parcel) {
    underWay = true;
    retryAtMs = Long.MAX_VALUE;
    List<StateBatch> batches = new ArrayList<>(parcel.asked);
    batches.addAll(parcel.forced);
    writer.write(
        new StateWrite(
            key, stateEpoch, leaderEpoch, window.start(), window.completeCount(), batches));
  }

  /**
   * Handles the result of the write.
   *
   * @return true if the write is complete, false if it will be retried
   */
  boolean onWritten(ErrorCode error, long nowMs) {
    Parcel parcel = sent;
    if (parcel == null || !underWay) {
      return false;
    }
    underWay = false;
    if (isPassing(error) && nowMs < giveUpAtMs) {
      retryAtMs = nowMs + Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS << Math.min(failures++, 8));
      return false;
    }
    sent = null;
    for (StateBatch batch : parcel.asked) {
      window.update(
          batch.firstOffset(),
          batch.lastOffset(),
          error == ErrorCode.NONE ? Delivery::settled : Delivery::reverted);
    }
    for (StateBatch batch : parcel.forced) {
      window.update(batch.firstOffset(), batch.lastOffset(), Delivery::settled);
    }
    window.advance();
    parcel.answers.forEach(answer -> answer.accept(answerTo(error)));
    return true;
  }

  /** Returns whether the error is transient. */
  private static boolean isPassing(ErrorCode error) {
    return switch (error) {
      case NOT_COORDINATOR,
          COORDINATOR_NOT_AVAILABLE,
          COORDINATOR_LOAD_IN_PROGRESS,
          REQUEST_TIMED_OUT,
          NETWORK_EXCEPTION ->
          true;
      default -> false;
    };
  }

  /** Maps a share coordinator error to the error for a share consumer. */
  static ErrorCode answerTo(ErrorCode error) {
    return switch (error) {
      case NONE, UNKNOWN_TOPIC_OR_PARTITION, GROUP_ID_NOT_FOUND -> error;
      case FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH -> ErrorCode.NOT_LEADER_OR_FOLLOWER;
      default ->
          isPassing(error) ? ErrorCode.COORDINATOR_NOT_AVAILABLE : ErrorCode.UNKNOWN_SERVER_ERROR;
    };
  }

  /** Returns the time at which {@link #onTime} must next be called. */
  long wakeAtMs() {
    return retryAtMs;
  }

  /** Retries the failed write if its backoff has elapsed. */
  void onTime(long nowMs) {
    Parcel parcel = sent;
    if (parcel != null && retryAtMs <= nowMs) {
      write(parcel);
    }
  }

  /** Returns whether no change is queued or being written. */
  boolean isIdle() {
    return sent == null && gathered.isEmpty();
  }

  /** Drops all pending changes and fails their callbacks. */
  void abandon(ErrorCode error) {
    List<Consumer<ErrorCode>> answers = new ArrayList<>(gathered.answers);
    if (sent != null) {
      answers.addAll(0, sent.answers);
    }
    sent = null;
    gathered = new Parcel();
    retryAtMs = Long.MAX_VALUE;
    answers.forEach(answer -> answer.accept(error));
  }
}
