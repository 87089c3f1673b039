package io.castellan.server.amqp.client;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.Command;
import io.castellan.amqp.protocol.Content;
import io.castellan.amqp.protocol.FieldTable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A consumer. After the last message that it needs, call {@link #finish}. */
public final class Subscription {
  /** A message, and how it was delivered. */
  public record Delivery(BasicMethod.Deliver method, Content content) {
    public FieldTable headers() {
      return requireNonNullElse(
          BasicProperties.parse(content.properties()).headers(), FieldTable.EMPTY);
    }
  }

  private final AmqpLink link;
  private final String queue;
  private final boolean noAck;
  private String tag;
  private long renewals;
  private boolean cancelled;
  private boolean ended;

  public Subscription(AmqpLink link, String queue, int prefetch, FieldTable arguments)
      throws IOException {
    this(link, queue, prefetch, false, arguments);
  }

  public Subscription(
      AmqpLink link, String queue, int prefetch, boolean noAck, FieldTable arguments)
      throws IOException {
    this.link = link;
    this.queue = queue;
    this.noAck = noAck;
    link.call(new BasicMethod.Qos(0, prefetch, false), BasicMethod.QosOk.class);
    tag =
        link.call(
                new BasicMethod.Consume(queue, "", false, noAck, false, false, arguments),
                BasicMethod.ConsumeOk.class)
            .consumerTag();
  }

  /** Replaces the consumer by one with an empty prefetch window. Its deliveries stay open. */
  public void renew(FieldTable arguments) {
    String old = tag;
    tag = "renewal-" + ++renewals;
    // In this order, or an auto-delete queue would be deleted.
    link.send(new BasicMethod.Consume(queue, tag, false, noAck, false, true, arguments));
    link.send(new BasicMethod.Cancel(old, true));
  }

  /** Returns null if nothing arrives for that long. */
  public @Nullable Delivery poll(int timeoutMs) throws IOException {
    return delivery(link.poll(timeoutMs));
  }

  /** Cancels the consumer, and returns the messages that were already sent, until null. */
  public @Nullable Delivery finish() throws IOException {
    cancel();
    Delivery rest = ended ? null : delivery(link.receive());
    ended = rest == null;
    return rest;
  }

  public void cancel() {
    if (!cancelled) {
      cancelled = true;
      link.send(new BasicMethod.Cancel(tag, false));
    }
  }

  private static @Nullable Delivery delivery(@Nullable Command command) {
    return command != null && command.method() instanceof BasicMethod.Deliver deliver
        ? new Delivery(deliver, requireNonNull(command.content()))
        : null;
  }
}
