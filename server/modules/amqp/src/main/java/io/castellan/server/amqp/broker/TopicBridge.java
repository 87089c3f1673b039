package io.castellan.server.amqp.broker;

import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.relay.QueueClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * What ties queues to Kafka topics. For a queue without a topic, each check passes. Thread-safe.
 */
public interface TopicBridge extends AutoCloseable {
  String TOPIC_ARGUMENT = "x-kafka-topic";

  /** Starts the background work, once the node has the definitions. */
  void start();

  /** Creates a worker's client of streams. */
  QueueClient streams(BrokerWorker worker);

  /** Checks that a user may declare a new queue over its topic. Throws 403, 404 or 406. */
  void checkDeclaration(VhostAccess access, Queue wanted);

  /**
   * Ties a declared queue to its topic, which it may create. Completes on the worker's loop.
   *
   * @param offsets where a new feed starts, by partition; in the others at the earliest record
   */
  CompletableFuture<Void> link(
      BrokerWorker worker, VhostAccess access, Queue queue, List<Long> offsets);

  /** Returns the offsets from which a new feed would bring all that a queue has not finished. */
  CompletableFuture<List<Long>> position(BrokerWorker worker, Queue queue);

  /** Checks that a user may read, write or delete ({@code CONFIGURE}) a stream's topic. */
  void check(VhostAccess access, VhostAccess.Right right, Queue queue);

  /** Returns whether a queue takes the messages that no user publishes, such as dead letters. */
  boolean acceptsForwarded(Queue queue);

  /**
   * Orders queues so that an import gives each topic to the same stream. An import has every
   * permission, so a queue loses a topic of another vhost that it may not read.
   */
  List<Queue> forExport(List<Queue> queues);

  @Override
  void close();
}
