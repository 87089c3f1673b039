package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.catalog.ShardHealth;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueDeletion;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.MessageMemory;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** What shards need of the rest of the node. Thread-safe. */
public interface ShardHost {
  Definitions definitions();

  /** Republishes a message, and calls back on any thread. Those of one queue keep their order. */
  void forward(Forwarding deadLetter, Consumer<Forwarding.Result> whenDone);

  /** Completes, on any thread, with the sessions that the nodes which answer have with a shard. */
  CompletableFuture<Set<Long>> sessions(ShardId shard);

  void deleteQueue(long id);

  /** Tries to store {@link Queue#consumed}. */
  void markConsumed(Queue queue);

  ShardHealth shardHealth();

  MessageMemory memory();

  DeadLetterCounters deadLetterCounters();

  /** Removes a record that its shard has stored. Completes on any thread, and may fail. */
  CompletableFuture<Boolean> retire(QueueDeletion deletion);

  /**
   * Completes, on any thread, once the definitions have every change made before the call. May
   * fail.
   */
  CompletableFuture<Boolean> syncDefinitions();

  boolean isMemoryLow();

  /** Returns whether any node has a disk alarm. Only leaders can free a follower's disk. */
  boolean isDiskLow();

  /** Returns the free bytes of this node's fullest disk. */
  long diskFree();

  /** Reports that messages were stored, which may have used up memory or the disk. */
  void onStored(int bytes);
}
