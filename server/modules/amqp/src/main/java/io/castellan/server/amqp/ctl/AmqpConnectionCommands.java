package io.castellan.server.amqp.ctl;

import static io.castellan.server.amqp.ctl.CliCommand.both;
import static io.castellan.server.amqp.ctl.CliCommand.ctl;
import static io.castellan.server.amqp.ctl.NodeClient.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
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
              "Lists AMQP connections",
              AmqpConnectionCommands::listConnections),
          both(
              "list_mqtt_connections [<column>...] [--verbose]",
              "Lists MQTT connections",
              s -> listMqtt(s, "MQTT")),
          both(
              "list_web_mqtt_connections [<column>...] [--verbose]",
              "Lists MQTT connections over WebSockets",
              s -> listMqtt(s, "Web MQTT")),
          both(
              "list_stomp_connections [<column>...] [--verbose]",
              "Lists STOMP connections, also over WebSockets",
              AmqpConnectionCommands::listStomp),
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

  private static final String MQTT_COLUMNS =
      """
      pid protocol host port peer_host peer_port ssl ssl_protocol ssl_key_exchange ssl_cipher ssl_hash vhost user
      user_property connection_state ssl_login_name recv_cnt recv_oct send_cnt send_oct send_pend clean_sess will_msg
      retainer_pid exchange prefetch messages_unconfirmed messages_unacknowledged
      """;

  private static final String STOMP_COLUMNS =
      """
      connection connection_state channel version implicit_connect auth_login auth_mechanism peer_addr host port
      peer_host peer_port protocol channels channel_max frame_max client_properties ssl ssl_protocol
      ssl_key_exchange ssl_cipher ssl_hash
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
    JsonNode connections = connections(s, protocol -> protocol.startsWith("AMQP"));
    for (JsonNode connection : connections) {
      ObjectNode row = (ObjectNode) connection;
      if (s.isJson()) {
        row.putArray("protocol").add(0).add(9).add(1);
      } else {
        row.put("protocol", "{0,9,1}");
      }
    }
    table.print(connections);
  }

  private static void listMqtt(CliContext s, String kind) {
    CliTable table = CliTable.choose(s, "client_id conn_name", MQTT_COLUMNS);
    s.banner("Listing %s connections ...", kind);
    JsonNode connections = connections(s, protocol -> protocol.startsWith(kind));
    for (JsonNode row : connections) {
      ((ObjectNode) row)
          .put("client_id", row.at("/client_properties/client_id").asText())
          .put(
              "protocol",
              "{'%s', {%s}}".formatted(kind, row.path("version").asText().replace('-', ',')));
    }
    table.print(connections);
  }

  private static void listStomp(CliContext s) {
    CliTable table = CliTable.choose(s, "session_id conn_name", STOMP_COLUMNS);
    s.banner("Listing STOMP connections ...");
    JsonNode connections = connections(s, protocol -> protocol.contains("STOMP"));
    for (JsonNode row : connections) {
      ((ObjectNode) row)
          .put("session_id", row.at("/client_properties/session_id").asText())
          .put("connection", pid(row))
          .put("channel", pid(row.path("node").asText(), row.path("name").asText() + " (1)"))
          .put("auth_login", row.path("user").asText())
          .put("peer_addr", row.path("peer_host").asText());
    }
    table.print(connections);
  }

  /** Returns the connections of some protocols, with the columns that the lists share. */
  private static JsonNode connections(CliContext s, Predicate<String> wanted) {
    ArrayNode rows = CliJson.array();
    for (JsonNode row : s.client().get(api("connections"))) {
      String protocol = row.path("protocol").asText();
      if (wanted.test(protocol)) {
        rows.add(
            ((ObjectNode) row)
                .put("pid", pid(row))
                .put("conn_name", row.path("name").asText())
                .put("connection_state", row.path("state").asText())
                .put("version", protocol.substring(protocol.lastIndexOf(' ') + 1)));
      }
    }
    return rows;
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
