package io.castellan.server.amqp.frontend;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.DirectReplies;
import io.castellan.server.amqp.broker.PublishCounters;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient;
import io.castellan.server.amqp.routing.ExchangeRouter;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A user's publishes and deliveries: those of an AMQP channel, or of a whole connection in a
 * protocol without channels.
 */
public final class ClientChannel {
  private static final int PUBLISH_BYTES = 256;

  /** What each of its queues adds to a publish, in its session and in its block. */
  private static final int COPY_BYTES = 64;

  /** A message with its queues. */
  public record Routed(List<Queue> queues, Message message) {
    public int heapBytes() {
      return PUBLISH_BYTES + message.size() + COPY_BYTES * queues.size();
    }
  }

  public final ClientSocket client;
  public final int number;
  public final VhostAccess access;
  public final ChannelCounters counters;

  /**
   * Counts the publishes, acks and cancels that their queues have not yet confirmed. It cannot
   * complete before the protocol ends the creator's part.
   */
  public final Confirm work;

  /** Completes with {@link #work}. */
  public final CompletableFuture<Void> ended = new CompletableFuture<>();

  final String protocol;

  private final PublishCounters publishes;
  private final Set<QueueClient.Subscription> paused = new LinkedHashSet<>();

  /** The last exchange that passed the checks, which hold while the definitions are the same. */
  private ExchangeRouter.@Nullable Table checked;

  private long checkedVersion;

  /**
   * Creates a channel.
   *
   * @param protocol the label of its metrics, such as {@code mqtt311}
   */
  public ClientChannel(ClientSocket client, int number, VhostAccess access, String protocol) {
    this.client = client;
    this.number = number;
    this.access = access;
    this.protocol = protocol;
    counters = new ChannelCounters(client.registry.totals(access.vhost(), client.worker, protocol));
    publishes = client.worker.publishes(protocol);
    work = new Confirm(ok -> ended.complete(null));
  }

  /** Returns an exchange to which the user may publish with a routing key, or throws. */
  public ExchangeRouter.Table target(String exchange, String routingKey) {
    long version = client.broker.definitions().version();
    if (checked == null
        || checkedVersion != version
        || !checked.equals(client.broker.router().table(access.vhost(), exchange))) {
      checked = client.worker.target(access, exchange);
      checkedVersion = version;
    }
    access.checkTopic(Right.WRITE, checked.exchange(), routingKey);
    return checked;
  }

  /** Throws 406 if the user may not publish under this name. */
  public void checkUserId(@Nullable String userId) {
    if (userId != null && !userId.equals(access.user()) && !access.hasTag("impersonator")) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          "user_id property set to '"
              + userId
              + "' but authenticated user was '"
              + access.user()
              + "'");
    }
  }

  /** Applies the interceptors, and finds the queues. The caller may remove some of them. */
  public Routed route(ExchangeRouter.Table table, Message published) {
    Message message = client.broker.intercept(published);
    return new Routed(
        isReply(message) ? new ArrayList<>() : client.broker.router().route(table, message),
        message);
  }

  /** Returns whether a message goes to a channel that waits for it, instead of to queues. */
  public static boolean isReply(Message message) {
    return message.exchange().isEmpty() && DirectReplies.isName(message.routingKey());
  }

  /** Sends a message to its queues. The callback learns whether all have stored it. */
  public void store(Routed routed, boolean confirming, Consumer<Boolean> whenStored) {
    boolean reply = isReply(routed.message);
    if (routed.queues.isEmpty() && !reply) {
      counters.add(ChannelCounters.Kind.DROP_UNROUTABLE);
    }
    beginStore(routed, reply, confirming, whenStored).done(true);
  }

  /** Like {@link #store}, but the caller ends the creator's part of the confirm. */
  public Confirm beginStore(
      Routed routed, boolean reply, boolean confirming, Consumer<Boolean> whenStored) {
    Message message = routed.message;
    int bytes = routed.heapBytes();
    client.input.countStoring(bytes);
    work.expect();
    Confirm confirm =
        new Confirm(
            delayed -> client.verdict(confirming, delayed),
            ok -> {
              client.input.countStoring(-bytes);
              whenStored.accept(ok);
              work.done(true);
            });
    counters.add(ChannelCounters.Kind.PUBLISH);
    publishes.add(message, reply ? 1 : routed.queues.size(), confirming);
    if (reply) {
      confirm.expect();
      client
          .broker
          .directReplies()
          .send(access.vhost(), message.routingKey(), message)
          .thenRunAsync(() -> confirm.done(true), client.worker.loop());
      return confirm;
    }
    try {
      client.worker.enqueue(access, routed.queues, message, confirm);
    } catch (AmqpException refusal) {
      confirm.done(false);
      throw refusal;
    }
    Tracer.published(this, message, routed.queues);
    return confirm;
  }

  /** Traces a delivery that has been written, and counts it if it is a repeated one. */
  public void onDelivered(Queue queue, QueueClient.Delivery delivery) {
    Tracer.delivered(this, queue, delivery);
    if (delivery.redelivered()) {
      counters.add(ChannelCounters.Kind.REDELIVER);
    }
  }

  /** Returns how long a delivery from a queue may stay unacknowledged. */
  public long ackTimeoutMs(Queue queue) {
    long own = QueueSettings.of(client.broker.definitions(), queue).consumerTimeoutMs();
    return own == QueueSettings.NONE ? client.broker.config().consumerTimeoutMs() : own;
  }

  /** Returns the error for a delivery that has stayed longer. */
  public AmqpException ackTimeout(long timeoutMs) {
    return new AmqpException(
        ReplyCode.PRECONDITION_FAILED,
        "delivery acknowledgement on channel %s timed out. Timeout value used: %s ms. This timeout value can be configured, see consumers doc guide to learn more"
            .formatted(number, timeoutMs));
  }

  /** Lets a consumer have further messages once the socket has taken those that it has got. */
  public void resume(QueueClient.Subscription subscription) {
    if (client.output.isWritable()) {
      subscription.resume();
    } else if (paused.add(subscription)) {
      client
          .output
          .drained()
          .thenRun(() -> {
            paused.remove(subscription);
            subscription.resume();
          });
    }
  }
}
