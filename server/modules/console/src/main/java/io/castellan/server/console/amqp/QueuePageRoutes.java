package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;
import static io.castellan.server.text.NumberAndTimeFormatter.count;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.castellan.server.console.client.AmqpName;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ManagementClient;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The routes that list, show, create, purge and delete queues. */
public final class QueuePageRoutes {
  private static final String QUEUES = "/amqp/queues";

  private QueuePageRoutes() {}

  /** A queue to create. */
  public record NewQueue(
      String vhost,
      String name,
      @OpenApiDescription("classic, quorum or stream. The vhost's default if omitted")
          @Nullable String type,
      @OpenApiDescription("True by default") @Nullable Boolean durable,
      boolean autoDelete,
      Map<String, String> arguments) {

    AmqpName id() {
      return new AmqpName(vhost, name);
    }
  }

  static void addTo(RouteTable routes, Function<UserSession, ManagementClient> api) {
    routes
        .query(
            QUEUES,
            "List queues",
            QueueList.Search.class,
            QueueList.class,
            (session, input) -> QueueList.fetch(api.apply(session), input))
        .page("amqp/queues.jte");
    routes
        .query(
            QUEUES + "/details",
            "Describe a queue",
            QueueDetails.Query.class,
            QueueDetails.class,
            (session, input) -> QueueDetails.fetch(api.apply(session), input))
        .page("amqp/queue.jte");
    routes
        .query(
            QUEUES + "/new",
            "Show the form for a new queue",
            VhostChoice.Query.class,
            VhostChoice.class,
            (session, input) -> VhostChoice.fetch(api.apply(session), input))
        .pageOnly("amqp/newQueue.jte");
    routes
        .action(
            "POST",
            QUEUES,
            "Create a queue",
            NewQueue.class,
            (session, input) -> create(api.apply(session), input))
        .describedAs(input -> "Create queue " + input.id())
        .thenShow(input -> input.id().queueUrl());
    routes
        .action(
            "DELETE",
            QUEUES,
            "Delete a queue",
            AmqpName.class,
            (session, queue) -> delete(api.apply(session), queue))
        .describedAs(queue -> "Delete queue " + queue)
        .confirm(queue -> "Its messages and bindings are deleted, and its consumers are cancelled.")
        .thenShow(queue -> QUEUES);
    addMessageRoutes(routes, api);
  }

  private static void addMessageRoutes(
      RouteTable routes, Function<UserSession, ManagementClient> api) {
    String messages = QUEUES + "/messages";
    routes
        .query(
            messages,
            "Peek at the first messages of a queue",
            QueueMessages.Query.class,
            QueueMessages.class,
            (session, input) -> QueueMessages.fetch(api.apply(session), input))
        .page("amqp/messages.jte");
    routes
        .action(
            "DELETE",
            messages,
            "Purge a queue",
            AmqpName.class,
            (session, queue) -> purge(api.apply(session), queue))
        .describedAs(queue -> "Purge queue " + queue)
        .confirm(queue -> "All ready messages are deleted. Unacknowledged ones stay.")
        .thenShow(AmqpName::queueUrl);
    routes
        .action(
            "POST",
            QUEUES + "/redrive",
            "Move dead letters back to the queues that they came from",
            QueueMessages.Move.class,
            (session, input) -> QueueMessages.moveBack(api.apply(session), input))
        .describedAs(input ->
            "Move up to "
                + count(input.count(), "dead letter")
                + " out of queue "
                + new AmqpName(input.vhost(), input.name()))
        .confirm(
            input -> "Each goes back to the queue that dead-lettered it, and is delivered again.")
        .thenShow(input -> new AmqpName(input.vhost(), input.name()).url(messages));
  }

  private static String create(ManagementClient api, NewQueue input) {
    Map<String, JsonNode> arguments = FieldTables.parse(input.arguments());
    if (input.type() != null) {
      arguments.put("x-queue-type", TextNode.valueOf(input.type()));
    }
    Map<String, Object> body =
        Map.of(
            "durable",
            Objects.requireNonNullElse(input.durable(), true),
            "auto_delete",
            input.autoDelete(),
            "arguments",
            arguments);
    if (!api.put(path("queues", input.vhost(), input.name()), body)) {
      throw OperationException.conflict("Queue " + input.id() + " already exists.");
    }
    return "Created queue " + input.name() + ".";
  }

  private static String delete(ManagementClient api, AmqpName queue) {
    api.delete(path("queues", queue.vhost(), queue.name()));
    return "Deleted queue " + queue.name() + ".";
  }

  private static String purge(ManagementClient api, AmqpName queue) {
    api.delete(path("queues", queue.vhost(), queue.name(), "contents"));
    return "Purged queue " + queue.name() + ".";
  }
}
