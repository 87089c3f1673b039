package io.castellan.server.amqp.connection;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ExchangeMethod;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.DirectReplies;
import io.castellan.server.amqp.broker.ExclusiveQueues;
import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Queue;

/** A channel's exchange and queue methods. */
final class ChannelDeclarations {
  private final AmqpChannel channel;
  private final VhostAccess access;
  private final Topology topology;
  private final ExclusiveQueues exclusives;

  /** What an empty queue name stands for. */
  private String lastQueue = "";

  ChannelDeclarations(AmqpChannel channel) {
    this.channel = channel;
    this.access = channel.access;
    this.topology = channel.connection.worker.topology();
    this.exclusives = channel.connection.client.exclusives;
  }

  void handle(Method method) {
    switch (method) {
      case ExchangeMethod.Declare declare -> declareExchange(declare);
      case ExchangeMethod.Delete delete ->
          channel.await(
              topology.deleteExchange(access, Topology.strip(delete.exchange()), delete.ifUnused()),
              deleted -> channel.reply(delete.noWait(), new ExchangeMethod.DeleteOk()));
      case ExchangeMethod.Bind bind ->
          bind(
              binding(
                  bind.source(), bind.destination(), false, bind.routingKey(), bind.arguments()),
              true,
              bind.noWait(),
              new ExchangeMethod.BindOk());
      case ExchangeMethod.Unbind unbind ->
          bind(
              binding(
                  unbind.source(),
                  unbind.destination(),
                  false,
                  unbind.routingKey(),
                  unbind.arguments()),
              false,
              unbind.noWait(),
              new ExchangeMethod.UnbindOk());
      case QueueMethod.Declare declare -> declareQueue(declare);
      case QueueMethod.Bind bind ->
          bind(
              queueBinding(bind.exchange(), bind.queue(), bind.routingKey(), bind.arguments()),
              true,
              bind.noWait(),
              new QueueMethod.BindOk());
      case QueueMethod.Unbind unbind ->
          bind(
              queueBinding(
                  unbind.exchange(), unbind.queue(), unbind.routingKey(), unbind.arguments()),
              false,
              false,
              new QueueMethod.UnbindOk());
      case QueueMethod.Purge purge -> {
        Queue queue = readable(purge.queue());
        channel.await(
            channel.connection.worker.queues(queue).purge(queue),
            stats -> channel.reply(purge.noWait(), new QueueMethod.PurgeOk(stats.ready())));
      }
      case QueueMethod.Delete delete ->
          channel.await(
              topology.deleteQueue(
                  access,
                  queueName(delete.queue()),
                  delete.ifUnused(),
                  delete.ifEmpty(),
                  exclusives),
              count -> channel.reply(delete.noWait(), new QueueMethod.DeleteOk(count)));
      default -> throw AmqpChannel.unexpected();
    }
  }

  /** Returns a queue that this channel may read. */
  Queue readable(String name) {
    String resolved = queueName(name);
    access.checkQueue(Right.READ, resolved);
    Queue queue = topology.queue(access.vhost(), resolved, exclusives);
    channel.connection.broker.bridge().check(access, Right.READ, queue);
    return queue;
  }

  private String queueName(String name) {
    if (name.isEmpty() && lastQueue.isEmpty()) {
      throw new AmqpException(ReplyCode.NOT_FOUND, "no previously declared queue");
    }
    return name.isEmpty() ? lastQueue : Topology.strip(name);
  }

  private void declareExchange(ExchangeMethod.Declare declare) {
    String name = Topology.strip(declare.exchange());
    if (declare.passive()) {
      topology.findExchange(access, name);
      channel.reply(declare.noWait(), new ExchangeMethod.DeclareOk());
      return;
    }
    Exchange exchange =
        new Exchange(
            access.vhost(),
            name,
            declare.type(),
            declare.durable(),
            declare.autoDelete(),
            declare.internal(),
            declare.arguments());
    channel.await(
        topology.declareExchange(access, exchange),
        created -> channel.reply(declare.noWait(), new ExchangeMethod.DeclareOk()));
  }

  private void declareQueue(QueueMethod.Declare declare) {
    String name = Topology.strip(declare.queue());
    if (name.startsWith(DirectReplies.QUEUE)) {
      channel.await(
          DirectReplies.isName(name)
              ? channel.connection.broker.directReplies().send(access.vhost(), name, null)
              : completedFuture(name.equals(DirectReplies.QUEUE)),
          exists -> {
            if (!exists) {
              throw Topology.notFound("queue", access.vhost(), name);
            }
            channel.reply(declare.noWait(), new QueueMethod.DeclareOk(name, 0, 1));
          });
      return;
    }
    Topology.Declaration declaration =
        new Topology.Declaration(
            name,
            declare.durable(),
            declare.exclusive(),
            declare.autoDelete(),
            declare.arguments());
    channel.await(
        declare.passive()
            ? topology.findQueue(access, name, exclusives)
            : topology.declareQueue(access, declaration, exclusives),
        declared -> {
          lastQueue = declared.queue().name();
          channel.reply(
              declare.noWait(),
              new QueueMethod.DeclareOk(
                  lastQueue, declared.stats().ready(), declared.stats().consumers()));
        });
  }

  private Binding queueBinding(String exchange, String queue, String key, FieldTable arguments) {
    String name = queueName(queue);
    return binding(exchange, name, true, queue.isEmpty() && key.isEmpty() ? name : key, arguments);
  }

  private Binding binding(
      String source, String destination, boolean toQueue, String key, FieldTable arguments) {
    return new Binding(
        access.vhost(),
        Topology.strip(source),
        Topology.strip(destination),
        toQueue,
        key,
        arguments.sorted());
  }

  private void bind(Binding binding, boolean add, boolean noWait, Method ok) {
    channel.await(
        topology.bind(access, binding, add, exclusives), changed -> channel.reply(noWait, ok));
  }
}
