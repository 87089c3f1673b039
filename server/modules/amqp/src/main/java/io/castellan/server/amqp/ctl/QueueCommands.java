package io.castellan.server.amqp.ctl;

import static io.castellan.server.amqp.ctl.CliCommand.both;
import static io.castellan.server.amqp.ctl.CliCommand.ctl;
import static io.castellan.server.amqp.ctl.NodeClient.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/** The commands for queues, exchanges and bindings. */
final class QueueCommands {
  static final List<CliCommand> ALL =
      List.of(
          both(
              "list_queues [<column>...] [--vhost <vhost>] [--online] [--offline] [--local]",
              "Lists queues",
              QueueCommands::listQueues),
          both(
              "list_exchanges [<column>...] [--vhost <vhost>]",
              "Lists exchanges",
              QueueCommands::listExchanges),
          both(
              "list_bindings [<column>...] [--vhost <vhost>]",
              "Lists bindings",
              QueueCommands::listBindings),
          ctl(
              "purge_queue <queue> [--vhost <vhost>]",
              "Removes a queue's ready messages",
              QueueCommands::purge),
          ctl(
              "delete_queue <queue> [--vhost <vhost>] [--if-empty] [--if-unused] [--force]",
              "Deletes a queue",
              QueueCommands::delete));

  private static final String QUEUE_COLUMNS =
      """
      durable auto_delete arguments policy operator_policy effective_policy_definition pid owner_pid exclusive
      exclusive_consumer_pid exclusive_consumer_tag messages_ready messages_unacknowledged messages_ready_ram
      messages_unacknowledged_ram messages_ram messages_persistent message_bytes message_bytes_ready
      message_bytes_unacknowledged message_bytes_ram message_bytes_persistent head_message_timestamp disk_reads
      disk_writes consumers consumer_utilisation consumer_capacity memory state type leader members online
      messages_dlx message_bytes_dlx
      """;

  private QueueCommands() {}

  private static void listQueues(CliContext s) {
    CliArguments args = s.args();
    CliTable table = CliTable.choose(s, "name messages", QUEUE_COLUMNS);
    s.banner("Timeout: %s seconds ...", s.timeoutMs(60) / 1000.0);
    s.banner("Listing queues for vhost %s ...", args.vhost());
    String columns =
        "?columns=name,node,state,owner_pid_details," + String.join(",", table.columns());
    boolean filtered = args.has("online") || args.has("offline") || args.has("local");
    ArrayNode rows = CliJson.array();
    for (JsonNode queue : inVhost(s, "queues", columns)) {
      String node = queue.path("node").asText();
      boolean down = queue.path("state").asText().equals("down");
      if (!filtered
          || args.has(down ? "offline" : "online")
          || (args.has("local") && node.equals(s.node()))) {
        ObjectNode row = (ObjectNode) queue;
        row.put(
            "pid",
            AmqpConnectionCommands.pid(node, args.vhost() + "/" + queue.path("name").asText()));
        if (queue.hasNonNull("owner_pid_details")) {
          row.put(
              "owner_pid",
              AmqpConnectionCommands.pid(node, queue.at("/owner_pid_details/name").asText()));
        }
        rows.add(row);
      }
    }
    table.print(rows);
  }

  private static void listExchanges(CliContext s) {
    CliTable table =
        CliTable.choose(
            s, "name type", "durable auto_delete internal arguments policy messages_delayed");
    s.banner("Listing exchanges for vhost %s ...", s.args().vhost());
    table.print(inVhost(s, "exchanges", ""));
  }

  private static void listBindings(CliContext s) {
    CliTable table =
        CliTable.choose(
            s,
            "source_name source_kind destination_name destination_kind routing_key arguments",
            "");
    s.banner("Listing bindings for vhost %s...", s.args().vhost());
    JsonNode bindings = inVhost(s, "bindings", "");
    for (JsonNode binding : bindings) {
      ((ObjectNode) binding)
          .put("source_name", binding.path("source").asText())
          .put("source_kind", "exchange")
          .put("destination_name", binding.path("destination").asText())
          .put("destination_kind", binding.path("destination_type").asText());
    }
    table.print(bindings);
  }

  /** As in RabbitMQ, a vhost that does not exist is empty. */
  static JsonNode inVhost(CliContext s, String collection, String query) {
    JsonNode rows = s.client().find(api(collection, s.args().vhost()) + query);
    return rows == null ? CliJson.array() : rows;
  }

  private static void purge(CliContext s) {
    CliArguments args = s.args();
    s.banner("Purging queue '%s' in vhost '%s' ...", args.get(0), args.vhost());
    if (!s.client().delete(api("queues", args.vhost(), args.get(0), "contents"))) {
      throw CliFailure.plain(
          CliFailure.DATA_ERROR, "Object (queue, stream, exchange, etc) was not found");
    }
  }

  private static void delete(CliContext s) {
    CliArguments args = s.args();
    boolean ifEmpty = args.has("if-empty");
    boolean ifUnused = args.has("if-unused");
    s.banner(
        "Deleting queue '%s' on vhost '%s' %s%s%s...",
        args.get(0),
        args.vhost(),
        ifEmpty ? "if queue is empty " : "",
        ifEmpty && ifUnused ? "and " : "",
        ifUnused ? "if queue is unused " : "");
    String path = api("queues", args.vhost(), args.get(0));
    JsonNode queue = s.client().find(path);
    if (queue == null
        || !s.client().delete(path + "?if-empty=" + ifEmpty + "&if-unused=" + ifUnused)) {
      throw CliFailure.error(CliFailure.USAGE, "No such queue was found");
    }
    s.message(
        "Queue was successfully deleted with %s ready messages",
        queue.path("messages_ready").asLong());
  }
}
