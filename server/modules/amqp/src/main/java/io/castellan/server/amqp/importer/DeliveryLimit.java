package io.castellan.server.amqp.importer;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.ConfirmMethod;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.client.AmqpLink;
import io.castellan.server.amqp.client.RefusedException;
import io.castellan.server.amqp.client.Subscription;
import io.castellan.server.amqp.client.Subscription.Delivery;
import io.castellan.server.http.HttpTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a failed import from costing messages of a quorum queue. RabbitMQ drops a message that is
 * returned at its delivery limit, so such a message is published to the queue again instead.
 */
record DeliveryLimit(ImportEndpoint source, SourceQueue queue, long limit, ImportSummary summary) {
  /** RabbitMQ 4's default. Earlier releases have none. */
  private static final int DEFAULT = 20;

  static DeliveryLimit of(ImportEndpoint source, SourceQueue queue, ImportSummary summary)
      throws IOException {
    ImportApiClient api = new ImportApiClient(source);
    String vhost = HttpTarget.encode(queue.vhost());
    JsonNode fields = api.get("queues/" + vhost + "/" + HttpTarget.encode(queue.name()));
    List<JsonNode> limits =
        new ArrayList<>(
            List.of(
                fields.at("/arguments/x-delivery-limit"),
                fields.at("/effective_policy_definition/delivery-limit")));
    if (!fields.has("effective_policy_definition")) {
      // Statistics are off or late, so any policy may be the queue's.
      for (String kind : List.of("policies/", "operator-policies/")) {
        limits.addAll(api.get(kind + vhost).findValues("delivery-limit"));
      }
    }
    long limit =
        limits.stream()
            .filter(JsonNode::isNumber)
            .mapToLong(value -> value.asLong() < 0 ? Long.MAX_VALUE : value.asLong())
            .min()
            .orElse(DEFAULT);
    return new DeliveryLimit(source, queue, limit, summary);
  }

  boolean isReached(Delivery delivery) {
    FieldTable headers =
        delivery.method().redelivered()
            ? BasicProperties.parse(delivery.content().properties()).headers()
            : null;
    FieldValue count = headers == null ? null : headers.get("x-delivery-count");
    return (count == null ? 0 : Objects.requireNonNullElse(count.asLong(), 0L)) >= limit;
  }

  /**
   * Ends a subscription, and republishes what is at the limit among its deliveries and one that is
   * held.
   */
  void republish(AmqpLink from, Subscription subscription, @Nullable Delivery held) {
    try (AmqpLink to = source.open(queue.vhost(), FieldTable.EMPTY)) {
      to.call(new ConfirmMethod.Select(false), ConfirmMethod.SelectOk.class);
      int count = 0;
      // The consumer goes first, or it would get the new copies.
      subscription.cancel();
      for (Delivery next = held != null ? held : subscription.finish();
          next != null;
          next = subscription.finish()) {
        if (isReached(next)) {
          to.publish(new BasicMethod.Publish("", queue.name(), true, false), next.content());
          if (!(to.receive().method() instanceof BasicMethod.Ack)) {
            throw new RefusedException("RabbitMQ rejected one");
          }
          from.send(new BasicMethod.Ack(next.method().deliveryTag(), false));
          count++;
        }
      }
      from.inspect(queue.name());
      if (count > 0) {
        summary.say(
            "%s: %d %s at its delivery limit %s published to it again, through the default exchange",
            queue, count, count == 1 ? "message" : "messages", count == 1 ? "was" : "were");
      }
    } catch (IOException e) {
      summary.leave(
          queue.toString(),
          "RabbitMQ drops or dead-letters any messages that were at its delivery limit, which could not be published again: "
              + e.getMessage());
    }
  }
}
