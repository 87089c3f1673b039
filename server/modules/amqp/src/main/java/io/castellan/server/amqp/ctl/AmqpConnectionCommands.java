package io.castellan.server.amqp.ctl;

import static io.castellan.server.amqp.ctl.CliCommand.both;
import static io.castellan.server.amqp.ctl.CliCommand.ctl;
import static io.castellan.server.amqp.ctl.NodeClient.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** The commands for connections, channels and consumers. */
final class AmqpConnectionCommands {
  static final List<CliCommand> ALL =
      List.of(
          both(
              "list_connections [<column>...]",
              "Lists connections",
              AmqpConnectionCommands::listConnections),
          both(
              "list_channels [<column>...]",
              "Lists channels",
              AmqpConnectionCommands::listChannels),
          both(
              "list_consumers [<column>...] [--vhost <vhost>]",
              "Lists consumers",
              AmqpConnectionCommands::listConsumers),
          ctl(
              "close_connection <pid> <explanation>",
              "Closes the connection with a pid from list_connections",
              AmqpConnectionCommands::closeOne),
          ctl(
              "close_all_connections <explanation> [--vhost <vhost>] [--global] [--limit <count>] [--per-connection-delay <ms>]",
              "Closes the node's connections to one vhost or to all",
              AmqpConnectionCommands::closeAll),
          ctl(
              "close_all_user_connections <username> <explanation>",
              "Closes a user's connections",
              AmqpConnectionCommands::closeForUser));

  private static final String CONNECTION_COLUMNS =
      """
      pid name port host ssl ssl_protocol ssl_key_exchange ssl_cipher ssl_hash peer_cert_subject peer_cert_issuer
      peer_cert_validity channels protocol auth_mechanism vhost container_id timeout frame_max channel_max
      client_properties recv_oct recv_cnt send_oct send_cnt send_pend connected_at
      """;

  private static final String CHANNEL_COLUMNS =
      """
      connection name number vhost transactional confirm messages_uncommitted acks_uncommitted messages_unconfirmed
      prefetch_count global_prefetch_count
      """;

  private AmqpConnectionCommands() {}

  /** Returns what stands for an Erlang process id: a 64-bit FNV-1a hash of the object's name. */
  static String pid(String node, String name) {
    long hash = 0xcbf29ce484222325L;
    for (int i = 0; i < name.length(); i++) {
      hash = (hash ^ name.charAt(i)) * 0x100000001b3L;
    }
    return "<" + node + "." + (hash >>> 32) + "." + (hash & 0xffffffffL) + ".0>";
  }

  private static String pid(JsonNode object) {
    return pid(object.path("node").asText(), object.path("name").asText());
  }

  private static void listConnections(CliContext s) {
    CliTable table = CliTable.choose(s, "user peer_host peer_port state", CONNECTION_COLUMNS);
    s.banner("Listing connections ...");
    JsonNode connections = s.client().get(api("connections"));
    for (JsonNode connection : connections) {
      ObjectNode row = ((ObjectNode) connection).put("pid", pid(connection));
      if (s.isJson()) {
        row.putArray("protocol").add(0).add(9).add(1);
      } else {
        row.put("protocol", "{0,9,1}");
      }
    }
    table.print(connections);
  }

  private static void listChannels(CliContext s) {
    CliTable table =
        CliTable.choose(s, "pid user consumer_count messages_unacknowledged", CHANNEL_COLUMNS);
    s.banner("Listing channels ...");
    JsonNode channels = s.client().get(api("channels"));
    for (JsonNode channel : channels) {
      String connection = channel.at("/connection_details/name").asText();
      ((ObjectNode) channel)
          .put("pid", pid(channel))
          .put("connection", pid(channel.path("node").asText(), connection));
    }
    table.print(channels);
  }

  private static void listConsumers(CliContext s) {
    CliTable table =
        CliTable.choose(
            s,
            "queue_name channel_pid consumer_tag ack_required prefetch_count active arguments",
            "activity_status");
    s.banner("Listing consumers in vhost %s ...", s.args().vhost());
    JsonNode consumers = QueueCommands.inVhost(s, "consumers", "");
    for (JsonNode consumer : consumers) {
      ((ObjectNode) consumer)
          .put("queue_name", consumer.at("/queue/name").asText())
          .put("channel_pid", pid(consumer.path("channel_details")));
    }
    table.print(consumers);
  }

  private static void closeOne(CliContext s) {
    String pid = s.args().get(0);
    s.banner("Closing connection %s, reason: %s...", pid, s.args().get(1));
    if (!pid.matches("<.+>")) {
      throw CliFailure.error(
          CliFailure.UNAVAILABLE, pid + " is not a pid. See list_connections pid name");
    }
    close(s, connection -> pid(connection).equals(pid), s.args().get(1));
  }

  private static void closeAll(CliContext s) {
    CliArguments args = s.args();
    boolean global = args.has("global");
    int limit = args.number("limit", 0);
    s.banner(
        "Closing %s connections %s, reason: %s...",
        limit > 0 ? limit : "all",
        global ? "to node " + s.node() + " (across all vhosts)" : "in vhost " + args.vhost(),
        args.get(0));
    int closed =
        close(
            s,
            connection ->
                connection.path("node").asText().equals(s.node())
                    && (global || connection.path("vhost").asText().equals(args.vhost())),
            args.get(0));
    s.message("Closed %s connections", closed);
  }

  private static void closeForUser(CliContext s) {
    String user = s.args().get(0);
    s.banner("Closing connections of user %s, reason: %s...", user, s.args().get(1));
    close(s, connection -> connection.path("user").asText().equals(user), s.args().get(1));
  }

  private static int close(CliContext s, Predicate<JsonNode> chosen, String reason) {
    int limit = s.args().number("limit", 0);
    int delayMs = s.args().number("per-connection-delay", 0);
    int closed = 0;
    for (JsonNode connection :
        s.client().get(api("connections") + "?columns=name,node,user,vhost")) {
      if (chosen.test(connection) && (limit <= 0 || closed < limit)) {
        CliContext.pause(closed == 0 ? 0 : delayMs);
        String path = api("connections", connection.path("name").asText());
        closed += s.client().delete(path, Map.of("X-Reason", reason)) ? 1 : 0;
      }
    }
    return closed;
  }
}
