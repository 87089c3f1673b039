package io.castellan.server.kafka.shard;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The output of a coordinator shard for one event: responses to send and records to append. The
 * shard fills it and the runtime applies it, both on the same lane.
 */
public final class Effects {

  /** The continuation that runs when an append is committed or fails. */
  public interface Committed {
    /**
     * Handles the result of the append.
     *
     * @param error {@link ErrorCode#NONE}, or the append error
     * @param next collects any further effects
     */
    void onCommitted(ErrorCode error, long nowMs, Effects next);
  }

  /** The producer id and epoch of a transactional append. */
  public record Producer(long id, short epoch) {}

  /**
   * Records that are appended as one batch.
   *
   * @param producer the transactional producer, in which case the records are {@link Shard#replay
   *     replayed} when the transaction commits; null for a non-transactional append
   */
  public record Append(
      List<CoordinatorRecord> records, @Nullable Producer producer, Committed whenCommitted) {}

  private final List<Runnable> answers = new ArrayList<>();
  private final List<Append> appends = new ArrayList<>();

  /** Queues a response for the callback. */
  public <R> void answer(Consumer<R> to, R result) {
    answers.add(() -> to.accept(result));
  }

  /** Queues responses that were collected in another instance. */
  public void addAnswers(Effects held) {
    answers.addAll(held.answers);
  }

  /** Queues a non-transactional append and its continuation. */
  public void append(List<CoordinatorRecord> records, Committed whenCommitted) {
    appends.add(new Append(records, null, whenCommitted));
  }

  /**
   * Queues an append and its continuation.
   *
   * @param producer the transactional producer; null for a non-transactional append
   */
  public void append(
      List<CoordinatorRecord> records, @Nullable Producer producer, Committed whenCommitted) {
    appends.add(new Append(records, producer, whenCommitted));
  }

  /** Returns the queued responses, in order. */
  public List<Runnable> answers() {
    return answers;
  }

  /** Returns the queued appends, in order. */
  public List<Append> appends() {
    return appends;
  }
}
