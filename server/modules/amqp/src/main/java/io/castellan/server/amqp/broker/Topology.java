package io.castellan.server.amqp.broker;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.ChangeRules;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.lane.Failures;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Declares and deletes exchanges, queues and bindings, with RabbitMQ's checks in RabbitMQ's order.
 * It is called and completes on its worker's loop. A refusal is an {@link AmqpException}, which is
 * thrown or fails the future.
 *
 * <p>Where a method takes a connection, null stands for an operator, who may use exclusive queues.
 */
public final class Topology {
  private static final SecureRandom RANDOM = new SecureRandom();

  /**
   * What a client declares. An empty name asks for a generated one.
   *
   * @param atMostOnce see {@link Queue#atMostOnce}. A replicated queue ignores it
   */
  public record Declaration(
      String name,
      boolean durable,
      boolean exclusive,
      boolean autoDelete,
      FieldTable arguments,
      boolean atMostOnce) {
    public Declaration(
        String name, boolean durable, boolean exclusive, boolean autoDelete, FieldTable arguments) {
      this(name, durable, exclusive, autoDelete, arguments, false);
    }
  }

  public record Declared(Queue queue, QueueStats stats) {}

  private final AmqpBroker broker;
  private final BrokerWorker worker;
  private final Definitions definitions;

  Topology(AmqpBroker broker, BrokerWorker worker) {
    this.broker = broker;
    this.worker = worker;
    this.definitions = broker.definitions();
  }

  /** Returns a name that nobody can guess. */
  public static String uniqueName(String prefix) {
    byte[] bytes = new byte[16];
    RANDOM.nextBytes(bytes);
    return prefix + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /** Removes line breaks, as RabbitMQ does from every name that a client declares or refers to. */
  public static String strip(String name) {
    return name.replace("\n", "").replace("\r", "");
  }

  private CompletableFuture<Boolean> submit(Change change) {
    return broker
        .catalog()
        .submit(change)
        .whenCompleteAsync((changed, failure) -> {}, worker.loop());
  }

  public Exchange findExchange(VhostAccess access, String name) {
    checkNotDefault(name);
    return exchange(access.vhost(), name);
  }

  private Exchange exchange(String vhost, String name) {
    Exchange exchange = definitions.exchange(vhost, name);
    if (exchange == null) {
      throw notFound("exchange", vhost, name);
    }
    return exchange;
  }

  /** Completes with whether the exchange is new. */
  public CompletableFuture<Boolean> declareExchange(VhostAccess access, Exchange exchange) {
    String name = exchange.name();
    Arguments.checkType(exchange);
    checkNotDefault(name);
    access.checkExchange(Right.CONFIGURE, name);
    Exchange current = definitions.exchange(exchange.vhost(), name);
    if (current != null) {
      Arguments.checkEquivalent(current, exchange);
      return createDelayQueue(current).thenApply(_ -> false);
    }
    checkNotReserved("exchange", name);
    Arguments.check(exchange);
    FieldValue alternate = exchange.arguments().get("alternate-exchange");
    if (alternate != null) {
      access.checkExchange(Right.READ, name);
      access.checkExchange(Right.WRITE, requireNonNull(alternate.asString()));
    }
    // Another client may have won, so look again.
    return submit(new Change.Create(exchange))
        .thenCompose(created -> declareExchange(access, exchange).thenApply(_ -> created));
  }

  private CompletableFuture<Boolean> createDelayQueue(Exchange exchange) {
    String name = Queue.delayName(exchange.name());
    if (!exchange.type().equals(Exchange.DELAYED)
        || definitions.queue(exchange.vhost(), name) != null) {
      return completedFuture(false);
    }
    ShardId shard = broker.shards().choose(QueueType.DELAY, true, true);
    return submit(
        new Change.Create(
            new Queue(
                exchange.vhost(),
                name,
                0,
                QueueType.DELAY,
                true,
                false,
                "",
                FieldTable.EMPTY,
                shard)));
  }

  /** Completes with whether there was such an exchange. */
  public CompletableFuture<Boolean> deleteExchange(
      VhostAccess access, String name, boolean ifUnused) {
    String what = Definition.describe("exchange", access.vhost(), name);
    checkNotDefault(name);
    if (name.startsWith("amq.")) {
      throw new AmqpException(
          ReplyCode.ACCESS_REFUSED, "deletion of system " + what + " not allowed");
    }
    access.checkExchange(Right.CONFIGURE, name);
    Change.Delete delete = new Change.Delete(Exchange.key(access.vhost(), name), ifUnused);
    ChangeRules.check(definitions, delete); // A writer of release 0.3 ignores the condition.
    return submit(delete);
  }

  /** Returns a queue that the connection may use. */
  public Queue queue(String vhost, String name, @Nullable ExclusiveQueues connection) {
    Queue queue = definitions.queue(vhost, name);
    if (queue == null || queue.type() == QueueType.DELAY) {
      throw notFound("queue", vhost, name);
    } else if (queue.isExclusive()
        && connection != null
        && !queue.owner().equals(connection.id())) {
      throw locked(queue);
    }
    return queue;
  }

  /** Declares a queue passively, which in RabbitMQ 4.2.5 needs no permission on it. */
  public CompletableFuture<Declared> findQueue(
      VhostAccess access, String name, @Nullable ExclusiveQueues connection) {
    Queue queue = queue(access.vhost(), name, connection);
    return worker.queues(queue).stats(queue, true).thenApply(stats -> new Declared(queue, stats));
  }

  public CompletableFuture<Declared> declareQueue(
      VhostAccess access, Declaration declaration, @Nullable ExclusiveQueues connection) {
    return declareQueue(access, declaration, connection, List.of());
  }

  /** Declares a queue whose feed, if it is new, starts at these offsets of its topic. */
  public CompletableFuture<Declared> declareQueue(
      VhostAccess access,
      Declaration declaration,
      @Nullable ExclusiveQueues connection,
      List<Long> offsets) {
    checkNotReserved("queue", declaration.name);
    String name = declaration.name.isEmpty() ? uniqueName("amq.gen-") : declaration.name;
    access.checkQueue(Right.CONFIGURE, name);
    broker.queueDeclarations().increment();
    boolean replicated = declaration.durable && !declaration.exclusive;
    QueueType type =
        type(broker.config(), access.vhost(), definitions.vhost(access.vhost()), declaration);
    FieldValue locator = declaration.arguments.get("x-queue-leader-locator");
    Queue wanted =
        new Queue(
            access.vhost(),
            name,
            0,
            type,
            replicated,
            declaration.autoDelete,
            declaration.exclusive ? requireNonNull(connection).id() : "",
            declaration.arguments,
            broker
                .shards()
                .choose(
                    type, replicated, locator == null || "client-local".equals(locator.asString())),
            declaration.atMostOnce && !replicated,
            false);
    if (declaration.name.isEmpty() && type != QueueType.CLASSIC) {
      Arguments.check(wanted);
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          "Cannot declare a server-named queue for type rabbit_" + type.label() + "_queue");
    }
    Queue current = definitions.queue(access.vhost(), name);
    if (current != null
        && current.shard().isLocal()
        && current.type() != QueueType.STREAM
        && !broker.members().isRunning(current.shard().node())) {
      // A client that fails over would find its own queue locked.
      return broker
          .membership()
          .awaitNodeOrDeletion(current)
          .thenComposeAsync(_ -> declareQueue(access, wanted, connection, offsets), worker.loop());
    }
    return declareQueue(access, wanted, connection, offsets);
  }

  private CompletableFuture<Declared> declareQueue(
      VhostAccess access, Queue wanted, @Nullable ExclusiveQueues connection, List<Long> offsets) {
    Queue current = definitions.queue(wanted.vhost(), wanted.name());
    if (current == null) {
      Arguments.check(wanted);
      FieldValue deadLetters = wanted.arguments().get("x-dead-letter-exchange");
      if (deadLetters != null) {
        access.checkQueue(Right.READ, wanted.name());
        access.checkExchange(Right.WRITE, requireNonNull(deadLetters.asString()));
      }
      broker.bridge().checkDeclaration(access, wanted);
      if (wanted.isExclusive()) {
        requireNonNull(connection).beforeDeclaration();
      }
      // Create keeps a queue that another client has declared meanwhile. The second pass checks the
      // owner and the arguments against whichever won.
      return submit(new Change.Create(wanted))
          .thenCompose(created -> declareQueue(access, wanted, connection, offsets));
    } else if (broker.config().relaxedRedeclaration()
        && current.type() == QueueType.QUORUM
        && wanted.type() == QueueType.CLASSIC) {
      Arguments.checkRelaxed(current, wanted);
    } else if (!current.owner().equals(wanted.owner())) {
      throw locked(current);
    } else {
      Arguments.checkEquivalent(current, wanted);
    }
    return broker
        .bridge()
        .link(worker, access, current, offsets)
        .thenCompose(linked -> worker.queues(current).stats(current, true))
        .thenApply(stats -> new Declared(current, stats))
        .exceptionallyCompose(failure ->
            // The queue has just expired or lost its last consumer.
            isNotFound(failure)
                ? submit(new Change.DeleteQueue(current.id()))
                    .thenCompose(deleted -> declareQueue(access, wanted, connection, offsets))
                : failedFuture(failure));
  }

  /** Returns the type of a new queue in a vhost, whose definition may not have arrived. */
  public static QueueType type(
      AmqpConfig config, String vhost, @Nullable Vhost definition, Declaration declaration) {
    FieldValue argument = declaration.arguments.get("x-queue-type");
    if (argument != null) {
      return Arguments.queueType(vhost, declaration.name, argument);
    }
    QueueType type = QueueType.parse(definition == null ? "" : definition.defaultQueueType());
    type = type != null ? type : QueueType.parse(config.defaultQueueType());
    boolean plain =
        declaration.durable
            && !declaration.exclusive
            && !declaration.autoDelete
            && !declaration.name.isEmpty();
    return type != null && plain ? type : QueueType.CLASSIC;
  }

  /** Completes with the number of ready messages, which is 0 if there was no such queue. */
  public CompletableFuture<Long> deleteQueue(
      VhostAccess access,
      String name,
      boolean ifUnused,
      boolean ifEmpty,
      @Nullable ExclusiveQueues connection) {
    access.checkQueue(Right.CONFIGURE, name);
    if (definitions.queue(access.vhost(), name) == null) {
      return completedFuture(0L);
    }
    Queue queue = queue(access.vhost(), name, connection);
    broker.bridge().check(access, Right.CONFIGURE, queue);
    if (queue.type() == QueueType.QUORUM && (ifUnused || ifEmpty)) {
      throw new AmqpException(
          ReplyCode.NOT_IMPLEMENTED,
          "cannot delete %s. queue.delete operations with %s flag set are not supported by quorum queues"
              .formatted(queue, ifUnused ? "if-unused" : "if-empty"));
    }
    // The queue goes first, because only its leader can check the conditions. The definition is
    // deleted by id, so a retry cannot hit a new queue of the same name.
    return worker
        .queues(queue)
        .delete(queue, ifUnused, ifEmpty)
        .exceptionallyCompose(failure ->
            isNotFound(failure) ? completedFuture(QueueStats.EMPTY) : failedFuture(failure))
        .thenCompose(stats ->
            submit(new Change.DeleteQueue(queue.id())).thenApply(deleted -> stats.ready()));
  }

  /**
   * Follows a cancel, and completes once the queue's definition is gone if that has ended it, so
   * that the client can reuse the name at once. It never fails.
   */
  public CompletableFuture<Void> awaitAutoDelete(Queue queue) {
    if (!queue.autoDelete()) {
      return completedFuture(null);
    }
    return worker
        .queues(queue)
        .stats(queue, false)
        .thenApply(stats -> false)
        .exceptionallyCompose(failure ->
            isNotFound(failure)
                ? submit(new Change.DeleteQueue(queue.id()))
                : failedFuture(failure))
        .handle((deleted, failure) -> null);
  }

  /** Adds or removes a binding, and completes with whether that changed anything. */
  public CompletableFuture<Boolean> bind(
      VhostAccess access, Binding binding, boolean add, @Nullable ExclusiveQueues connection) {
    String vhost = binding.vhost();
    if (binding.toQueue()) {
      access.checkQueue(Right.WRITE, binding.destination());
    } else {
      access.checkExchange(Right.WRITE, binding.destination());
      checkNotDefault(binding.destination());
    }
    checkNotDefault(binding.source());
    access.checkExchange(Right.READ, binding.source());
    if (!add
        && (definitions.get(binding.sourceKey()) == null
            || definitions.get(binding.destinationKey()) == null)) {
      return completedFuture(false);
    }
    Exchange source = exchange(vhost, binding.source());
    access.checkTopic(Right.READ, source, binding.routingKey());
    if (!binding.toQueue()) {
      exchange(vhost, binding.destination());
    } else if (add || definitions.get(binding.key()) != null) {
      queue(vhost, binding.destination(), connection);
    }
    if (!add) {
      return submit(new Change.Delete(binding.key()));
    }
    Arguments.check(binding, source);
    return definitions.get(binding.key()) != null
        ? completedFuture(false)
        : submit(new Change.Create(binding));
  }

  private static boolean isNotFound(Throwable failure) {
    return Failures.cause(failure) instanceof AmqpException refusal
        && refusal.code() == ReplyCode.NOT_FOUND;
  }

  private static void checkNotDefault(String exchange) {
    if (exchange.isEmpty()) {
      throw new AmqpException(
          ReplyCode.ACCESS_REFUSED, "operation not permitted on the default exchange");
    }
  }

  private static void checkNotReserved(String kind, String name) {
    if (name.startsWith("amq.")) {
      throw new AmqpException(
          ReplyCode.ACCESS_REFUSED, kind + " name '" + name + "' contains reserved prefix 'amq.*'");
    }
  }

  public static AmqpException notFound(String kind, String vhost, String name) {
    return new AmqpException(ReplyCode.NOT_FOUND, "no " + Definition.describe(kind, vhost, name));
  }

  private static AmqpException locked(Queue queue) {
    return new AmqpException(
        ReplyCode.RESOURCE_LOCKED,
        "cannot obtain exclusive access to locked "
            + queue
            + ". It could be originally declared on another connection or the exclusive property value does not match that of the original declaration.");
  }
}
