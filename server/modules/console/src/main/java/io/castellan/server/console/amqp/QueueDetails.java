package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A queue with its settings, consumers and bindings. */
public record QueueDetails(
    QueueSummary queue,
    @Nullable Long messageBytes,
    @OpenApiDescription("The node that owns the queue") String node,
    @OpenApiDescription("The nodes that have a replica") List<String> members,
    Map<String, String> arguments,
    @OpenApiDescription("Empty if none applies") String policy,
    String operatorPolicy,
    @OpenApiDescription("What the two policies set") Map<String, String> policyDefinition,
    ListPage<Consumer> consumers,
    ListPage<Binding> bindings) {

  /** A queue, and the pages of its two lists. */
  public record Query(
      String vhost, String name, @Nullable Integer page, @Nullable Integer bindingPage) {}

  /** A consumer of the queue. */
  public record Consumer(
      String tag,
      String connection,
      @Nullable Long channel,
      boolean manualAck,
      @OpenApiDescription("0 for no limit") @Nullable Long prefetch,
      @OpenApiDescription("False while it waits to become the single active consumer")
          boolean active) {

    private static Consumer of(ApiValue consumer) {
      ApiValue channel = consumer.get("channel_details");
      return new Consumer(
          consumer.text("consumer_tag"),
          channel.text("connection_name"),
          channel.number("number"),
          consumer.isTrue("ack_required"),
          consumer.number("prefetch_count"),
          consumer.isTrue("active"));
    }
  }

  static QueueDetails fetch(ManagementClient api, Query input) {
    String path = path("queues", input.vhost(), input.name());
    ApiValue queue = api.get(path);
    // Every queue has the binding from the default exchange, which cannot be removed.
    List<Binding> bindings =
        api.get(path + "/bindings").stream()
            .map(Binding::of)
            .filter(binding -> !binding.source().isEmpty())
            .toList();
    return new QueueDetails(
        QueueSummary.of(queue),
        queue.number("message_bytes"),
        queue.text("node"),
        queue.get("members").map(ApiValue::text),
        FieldTables.format(queue.get("arguments")),
        queue.text("policy"),
        queue.text("operator_policy"),
        FieldTables.format(queue.get("effective_policy_definition")),
        ListPage.of(queue.get("consumer_details").map(Consumer::of), input.page(), null),
        ListPage.of(bindings, input.bindingPage(), null));
  }
}
