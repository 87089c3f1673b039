package io.castellan.server.amqp.broker;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient;
import io.castellan.server.amqp.relay.Relay;
import io.castellan.server.amqp.routing.ExchangeRouter;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The broker as one event loop uses it. Everything here is called and completes on that loop. */
public final class BrokerWorker {
  private final AmqpBroker broker;
  private final EventLoop loop;
  private final Relay relay;
  private final Topology topology;
  private final DeadLetterRouter deadLetters;

  private final Map<String, PublishCounters> publishes = new ConcurrentHashMap<>();
  private @Nullable QueueClient streams;

  BrokerWorker(AmqpBroker broker, EventLoop loop, Relay relay) {
    this.broker = broker;
    this.loop = loop;
    this.relay = relay;

    this.topology = new Topology(broker, this);
    this.deadLetters = new DeadLetterRouter(broker, this);
  }

  public AmqpBroker broker() {
    return broker;
  }

  public EventLoop loop() {
    return loop;
  }

  public Topology topology() {
    return topology;
  }

  /** Returns the counters for a protocol's label in the metrics. Any thread may read them. */
  public PublishCounters publishes(String protocol) {
    return publishes.computeIfAbsent(protocol, first -> new PublishCounters());
  }

  public Relay relay() {
    return relay;
  }

  /** Returns the client for a queue's type. */
  public QueueClient queues(Queue queue) {
    if (queue.type() != QueueType.STREAM) {
      return relay;
    } else if (streams == null) {
      streams = broker.bridge().streams(this);
    }
    return streams;
  }

  /** Returns an exchange to which a user may publish. The routing key is checked separately. */
  public ExchangeRouter.Table target(VhostAccess access, String exchange) {
    access.checkExchange(Right.WRITE, exchange);
    ExchangeRouter.Table table = broker.router().table(access.vhost(), exchange);
    if (table == null) {
      throw Topology.notFound("exchange", access.vhost(), exchange);
    } else if (table.exchange().internal()) {
      throw new AmqpException(
          ReplyCode.ACCESS_REFUSED, "cannot publish to internal " + table.exchange());
    }
    return table;
  }

  /** Routes a message, makes the confirm wait for its queues, and returns them. */
  public List<Queue> publish(
      VhostAccess access, ExchangeRouter.Table table, Message message, Confirm confirm) {
    List<Queue> queues = broker.router().route(table, message);
    enqueue(access, queues, message, confirm);
    return queues;
  }

  /** Throws 403, and adds nothing, if the user may not write to the topic of one of the streams. */
  public void enqueue(VhostAccess access, List<Queue> queues, Message message, Confirm confirm) {
    for (int i = 0; i < queues.size(); i++) {
      broker.bridge().check(access, Right.WRITE, queues.get(i));
    }
    enqueue(queues, message, confirm);
  }

  public void enqueue(List<Queue> queues, Message message, Confirm confirm) {
    if (queues.size() == 1) {
      queues(queues.get(0)).publish(queues, message, confirm);
      return;
    }
    List<Queue> sharded = new ArrayList<>(queues.size());
    for (Queue queue : queues) {
      if (queue.type() == QueueType.STREAM) {
        queues(queue).publish(List.of(queue), message, confirm);
      } else {
        sharded.add(queue);
      }
    }
    relay.publish(sharded, message, confirm);
  }

  DeadLetterRouter deadLetters() {
    return deadLetters;
  }
}
