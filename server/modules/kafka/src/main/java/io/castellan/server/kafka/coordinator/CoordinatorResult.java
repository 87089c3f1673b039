package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The output of a coordinator shard for one event: responses to send and records to append. The
 * shard fills it and the runtime applies it, both on the same lane.
 */
public final class CoordinatorResult {

  /** The callback that runs when a log append is committed or fails. */
  public interface CommitCallback {
    /**
     * Handles the result of the append.
     *
     * @param error {@link ErrorCode#NONE}, or the append error
     * @param next collects any further effects
     */
    void onCommitted(ErrorCode error, long nowMs, CoordinatorResult next);
  }

  /** The producer id and epoch of a transactional append. */
  public record Producer(long id, short epoch) {}

  /**
   * Records that are appended as one batch.
   *
   * @param producer the transactional producer, or null for a non-transactional append.
   *     Transactional records are {@link CoordinatorShard#replay replayed} when their transaction
   *     commits.
   */
  public record Append(
      List<CoordinatorRecord> records, @Nullable Producer producer, CommitCallback whenCommitted) {}

  private final List<Runnable> responses = new ArrayList<>();
  private final List<Append> appends = new ArrayList<>();

  /** Queues a response, to be passed to the given callback later. */
  public <R> void respond(Consumer<R> callback, R result) {
    responses.add(() -> callback.accept(result));
  }

  /** Adds the responses collected in another {@code CoordinatorResult} to this one. */
  public void addResponses(CoordinatorResult deferred) {
    responses.addAll(deferred.responses);
  }

  /** Queues a non-transactional log append and the callback for its result. */
  public void append(List<CoordinatorRecord> records, CommitCallback whenCommitted) {
    appends.add(new Append(records, null, whenCommitted));
  }

  /**
   * Queues a log append and the callback for its result.
   *
   * @param producer the transactional producer; null for a non-transactional append
   */
  public void append(
      List<CoordinatorRecord> records, @Nullable Producer producer, CommitCallback whenCommitted) {
    appends.add(new Append(records, producer, whenCommitted));
  }

  /** Returns the queued responses, in order. */
  public List<Runnable> responses() {
    return responses;
  }

  /** Returns the queued appends, in order. */
  public List<Append> appends() {
    return appends;
  }
}
