package io.castellan.server.amqp.shovel;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.Content;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.config.AmqpUri;
import io.castellan.server.amqp.config.ShovelConfig;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Gives a message the route, the properties and the headers with which a shovel publishes it. */
final class ShovelRewriter {
  private static final String HISTORY = "x-shovelled";

  private final ShovelConfig.Destination destination;
  private final Clock clock;
  private final FieldTable hop;

  ShovelRewriter(ShovelConfig shovel, String cluster, AmqpUri from, AmqpUri to, Clock clock) {
    this.destination = shovel.destination();
    this.clock = clock;
    Map<String, FieldValue> fields = new LinkedHashMap<>();
    String prefix = destination.side().local() ? "x-opt-" : "";
    fields.put(prefix + "shovelled-by", FieldValue.of(cluster));
    fields.put(prefix + "shovel-type", FieldValue.of(shovel.isStatic() ? "static" : "dynamic"));
    fields.put(prefix + "shovel-name", FieldValue.of(shovel.name()));
    if (!destination.side().local()) {
      fields.put("src-uri", FieldValue.of(from.display()));
      fields.put("dest-uri", FieldValue.of(to.display()));
      if (!shovel.isStatic()) {
        fields.put("shovel-vhost", FieldValue.of(shovel.vhost()));
        fields.putAll(shovel.source().side().labels().entries());
        fields.putAll(destination.side().labels().entries());
      }
    }
    hop = FieldTable.of(fields);
  }

  static BasicMethod.Publish route(ShovelConfig shovel, BasicMethod.Deliver delivery) {
    ShovelConfig.Destination destination = shovel.destination();
    // An exchange may drop what it cannot route, but a queue that is gone must be declared again.
    boolean mandatory =
        shovel.ackMode() == ShovelConfig.AckMode.ON_CONFIRM && destination.isOneQueue();
    return new BasicMethod.Publish(
        requireNonNullElse(destination.exchange(), delivery.exchange()),
        requireNonNullElse(destination.routingKey(), delivery.routingKey()),
        mandatory,
        false);
  }

  Content rewrite(Content content) {
    if (destination.properties().isEmpty()
        && !destination.forwardHeaders()
        && !destination.timestampHeader()) {
      return content;
    }
    BasicProperties old = BasicProperties.parse(content.properties());
    FieldValue headers = destination.properties().get("headers");
    FieldValue timestamp = destination.properties().get("timestamp");
    BasicProperties properties =
        new BasicProperties(
            text("content_type", old.contentType()),
            text("content_encoding", old.contentEncoding()),
            addHeaders(headers == null ? old.headers() : headers.asTable()),
            octet("delivery_mode", old.deliveryMode()),
            octet("priority", old.priority()),
            text("correlation_id", old.correlationId()),
            text("reply_to", old.replyTo()),
            text("expiration", old.expiration()),
            text("message_id", old.messageId()),
            timestamp == null ? old.timestamp() : timestamp.asLong(),
            text("type", old.type()),
            text("user_id", old.userId()),
            text("app_id", old.appId()),
            text("cluster_id", old.clusterId()));
    return new Content(properties.toBytes(), content.body());
  }

  private @Nullable FieldTable addHeaders(@Nullable FieldTable given) {
    if (!destination.forwardHeaders() && !destination.timestampHeader()) {
      return given;
    }
    boolean local = destination.side().local();
    Map<String, FieldValue> headers =
        new LinkedHashMap<>(requireNonNullElse(given, FieldTable.EMPTY).entries());
    if (destination.forwardHeaders() && local) {
      headers.putAll(hop.entries());
    } else if (destination.forwardHeaders()) {
      List<FieldValue> hops = new ArrayList<>(List.of(FieldValue.of(hop)));
      hops.addAll(
          requireNonNullElse(headers.getOrDefault(HISTORY, FieldValue.VOID).asList(), List.of()));
      headers.put(HISTORY, FieldValue.of(hops));
    }
    if (destination.timestampHeader()) {
      long nowMs = clock.wallClockMs();
      headers.put(
          local ? "x-opt-shovelled-timestamp" : "x-shovelled-timestamp",
          FieldValue.of(local ? nowMs : nowMs / 1000));
    }
    return FieldTable.of(headers);
  }

  private @Nullable String text(String name, @Nullable String old) {
    FieldValue value = destination.properties().get(name);
    return value == null ? old : value.asString();
  }

  private @Nullable Integer octet(String name, @Nullable Integer old) {
    FieldValue value = destination.properties().get(name);
    if (value == null) {
      return old;
    }
    return value.asLong() == null ? null : requireNonNull(value.asLong()).intValue();
  }
}
