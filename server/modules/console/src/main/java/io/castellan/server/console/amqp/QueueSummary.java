package io.castellan.server.console.amqp;

import io.castellan.server.console.client.AmqpName;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state of a queue. Its figures are null until the server has sampled them. */
public record QueueSummary(
    String vhost,
    String name,
    String type,
    String state,
    @OpenApiDescription("Such as Transient or Exclusive") List<String> features,
    @Nullable Long ready,
    @Nullable Long unacknowledged,
    @Nullable Long consumers,
    @OpenApiDescription("Messages per second") double publishRate,
    @OpenApiDescription("Messages per second") double deliverRate) {

  static QueueSummary of(ApiValue queue) {
    List<String> features = new ArrayList<>();
    if (queue.isTrue("exclusive")) {
      features.add("Exclusive");
    } else if (!queue.isTrue("durable")) {
      features.add("Transient");
    }
    if (queue.isTrue("auto_delete")) {
      features.add("Auto-delete");
    }
    return new QueueSummary(
        queue.text("vhost"),
        queue.text("name"),
        queue.text("type"),
        queue.text("state"),
        features,
        queue.number("messages_ready"),
        queue.number("messages_unacknowledged"),
        queue.number("consumers"),
        queue.rate("publish"),
        queue.rate("deliver_get"));
  }

  public AmqpName id() {
    return new AmqpName(vhost, name);
  }

  public boolean isStream() {
    return type.equals("stream");
  }
}
