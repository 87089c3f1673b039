package io.castellan.server.copy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.json.JsonMappers;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** AMQP's definitions as the management API exports them. A backup adds its feeds' offsets. */
public record AmqpExport(ObjectNode json) {
  public static final String OFFSETS = "feed_offsets";

  /** A classic or quorum queue that is fed from a topic. */
  public record FedQueue(ObjectNode json) {
    String vhost() {
      return json.path("vhost").asText();
    }

    String name() {
      return json.path("name").asText();
    }

    public String topic() {
      return json.path("arguments").path("x-kafka-topic").asText();
    }

    /** Returns the offsets by partition, or none for the topic's start. */
    public List<Long> offsets() {
      return json.path(OFFSETS).valueStream().map(JsonNode::asLong).toList();
    }

    public void setOffsets(List<Long> offsets) {
      offsets.forEach(json.putArray(OFFSETS)::add);
    }

    public Difference difference(String text) {
      return Kind.QUEUE.of(name(), this + " " + text);
    }

    @Override
    public String toString() {
      return "Queue " + name() + " of vhost " + vhost();
    }
  }

  public static AmqpExport parse(ByteBuf content) throws IOException {
    return new AmqpExport(JsonMappers.DEFAULT.readValue(content.toString(UTF_8), ObjectNode.class));
  }

  public List<FedQueue> feeds() {
    return json.path("queues")
        .valueStream()
        .filter(AmqpExport::isFed)
        .map(queue -> new FedQueue((ObjectNode) queue))
        .toList();
  }

  /** Removes a queue and its bindings. */
  public void remove(FedQueue queue) {
    json.withArrayProperty("queues").removeIf(queue.json::equals);
    json.withArrayProperty("bindings")
        .removeIf(each ->
            each.path("destination_type").asText().equals("queue")
                && each.path("vhost").asText().equals(queue.vhost())
                && each.path("destination").asText().equals(queue.name()));
  }

  /** Returns the part that creates the streams' topics, and starts no feed or shovel. */
  public AmqpExport streams() {
    ObjectNode part = only("vhosts", "policies");
    part.putArray("queues")
        .addAll(json.path("queues").valueStream().filter(AmqpExport::isStream).toList());
    return new AmqpExport(part);
  }

  /** Returns a part that changes no login. */
  public AmqpExport topology() {
    return new AmqpExport(only("vhosts", "policies", "exchanges", "queues", "bindings"));
  }

  /** Returns the vhosts, policies, exchanges and queues that another export does not have. */
  public List<String> missingIn(AmqpExport other) {
    Set<String> present = other.names().collect(Collectors.toSet());
    return names().filter(name -> !present.contains(name)).toList();
  }

  private Stream<String> names() {
    return Stream.of("vhosts", "policies", "exchanges", "queues")
        .flatMap(list ->
            json.path(list)
                .valueStream()
                .filter(each ->
                    !each.path("name").asText().startsWith("amq.")) // No import creates these.
                .map(each ->
                    "%s among the %s%s"
                        .formatted(
                            each.path("name"),
                            list,
                            each.has("vhost") ? " of vhost " + each.path("vhost") : "")));
  }

  private ObjectNode only(String... lists) {
    return json.objectNode().<ObjectNode>setAll(json).retain(lists);
  }

  private static boolean isStream(JsonNode queue) {
    return queue.path("arguments").path("x-queue-type").asText().equals("stream");
  }

  private static boolean isFed(JsonNode queue) {
    return queue.path("arguments").has("x-kafka-topic") && !isStream(queue);
  }
}
