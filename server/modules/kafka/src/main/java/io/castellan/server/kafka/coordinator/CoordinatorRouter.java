package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * Routes a request to the coordinator shard of its key, such as a group id or transactional id.
 * Thread-safe.
 *
 * @param <S> the shard type
 */
public final class CoordinatorRouter<S extends CoordinatorShard> {
  private final CoordinatorRuntime<S> runtime;
  private final IntSupplier partitionCount;

  /**
   * Creates a router.
   *
   * @param partitionCount supplies the partition count of the internal topic; 0 while the topic
   *     does not exist
   */
  public CoordinatorRouter(CoordinatorRuntime<S> runtime, IntSupplier partitionCount) {
    this.runtime = runtime;
    this.partitionCount = partitionCount;
  }

  /**
   * Returns the internal topic partition for a key, as Apache Kafka computes it: the absolute value
   * of the key's hash code, modulo the partition count. A hash code of {@code Integer.MIN_VALUE}
   * counts as 0. Masking off the sign bit, as Apache Kafka does elsewhere, would give different
   * partitions.
   */
  public static int partitionOf(String key, int partitionCount) {
    int hash = key.hashCode();
    return (hash == Integer.MIN_VALUE ? 0 : Math.abs(hash)) % partitionCount;
  }

  /**
   * Submits a task to the shard of a key.
   *
   * @param onError called instead of the task if this broker cannot run it; see {@link
   *     CoordinatorRuntime#submit}
   */
  public void submit(String key, CoordinatorRuntime.Task<S> task, Consumer<ErrorCode> onError) {
    int count = partitionCount.getAsInt();
    if (count == 0) {
      onError.accept(ErrorCode.NOT_COORDINATOR);
    } else {
      runtime.submit(partitionOf(key, count), task, onError);
    }
  }

  /** Submits a short task to the shard of a key; see {@link CoordinatorRuntime#submitBrief}. */
  public void submitBrief(
      String key, CoordinatorRuntime.Task<S> task, Consumer<ErrorCode> onError) {
    int count = partitionCount.getAsInt();
    if (count == 0) {
      onError.accept(ErrorCode.NOT_COORDINATOR);
    } else {
      runtime.submitBrief(partitionOf(key, count), task, onError);
    }
  }

  /**
   * Continues an operation by running a task on the shard that owns the key; see {@link
   * CoordinatorRuntime#resume}.
   *
   * <p>Just after startup, the internal topic's partition count may be unknown, so the owning shard
   * cannot be determined. The task then runs on every loaded shard. A shard that did not start the
   * operation must ignore the task.
   */
  public void resume(String key, CoordinatorRuntime.Task<S> task) {
    int count = partitionCount.getAsInt();
    if (count > 0) {
      runtime.resume(partitionOf(key, count), task);
    } else {
      runtime.forEach(task, error -> {});
    }
  }

  /** Runs a task on every loaded shard; see {@link CoordinatorRuntime#forEach}. */
  public void forEach(CoordinatorRuntime.Task<S> task, Consumer<ErrorCode> onComplete) {
    runtime.forEach(task, onComplete);
  }
}
