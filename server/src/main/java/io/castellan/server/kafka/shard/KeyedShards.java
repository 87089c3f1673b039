package io.castellan.server.kafka.shard;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * Routes a request to the coordinator shard of its key, such as a group id or transactional id.
 * Thread-safe.
 *
 * @param <S> the shard type
 */
public final class KeyedShards<S extends Shard> {
  private final ShardRuntime<S> runtime;
  private final IntSupplier partitionCount;

  /**
   * Creates a router.
   *
   * @param partitionCount supplies the partition count of the internal topic; 0 while the topic
   *     does not exist
   */
  public KeyedShards(ShardRuntime<S> runtime, IntSupplier partitionCount) {
    this.runtime = runtime;
    this.partitionCount = partitionCount;
  }

  /**
   * Returns the internal topic partition for a key, as Apache Kafka computes it. It uses the
   * absolute value of the hash, with {@code Integer.MIN_VALUE} as 0, and not the sign-bit mask that
   * Apache Kafka uses elsewhere.
   */
  public static int partitionOf(String key, int partitionCount) {
    int hash = key.hashCode();
    return (hash == Integer.MIN_VALUE ? 0 : Math.abs(hash)) % partitionCount;
  }

  /**
   * Submits a task to the shard of a key.
   *
   * @param refused called instead of the task if this broker cannot run it; see {@link
   *     ShardRuntime#submit}
   */
  public void submit(String key, ShardRuntime.Task<S> task, Consumer<ErrorCode> refused) {
    int count = partitionCount.getAsInt();
    if (count == 0) {
      refused.accept(ErrorCode.NOT_COORDINATOR);
    } else {
      runtime.submit(partitionOf(key, count), task, refused);
    }
  }

  /** Submits a short task to the shard of a key; see {@link ShardRuntime#submitBrief}. */
  public void submitBrief(String key, ShardRuntime.Task<S> task, Consumer<ErrorCode> refused) {
    int count = partitionCount.getAsInt();
    if (count == 0) {
      refused.accept(ErrorCode.NOT_COORDINATOR);
    } else {
      runtime.submitBrief(partitionOf(key, count), task, refused);
    }
  }

  /**
   * Continues an operation on the shard of a key; see {@link ShardRuntime#goOn}. A broker that has
   * just started may have loaded shards before it knows the partition count. The task then runs on
   * every shard, and shards that did not start the operation must ignore it.
   */
  public void goOn(String key, ShardRuntime.Task<S> task) {
    int count = partitionCount.getAsInt();
    if (count > 0) {
      runtime.goOn(partitionOf(key, count), task);
    } else {
      runtime.forEach(task, seen -> {});
    }
  }

  /** Runs a task on every loaded shard; see {@link ShardRuntime#forEach}. */
  public void forEach(ShardRuntime.Task<S> task, Consumer<ErrorCode> whenSeen) {
    runtime.forEach(task, whenSeen);
  }
}
