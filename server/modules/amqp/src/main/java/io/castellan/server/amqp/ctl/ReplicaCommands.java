package io.castellan.server.amqp.ctl;

import static io.castellan.server.amqp.ctl.CliCommand.queues;
import static io.castellan.server.amqp.ctl.NodeClient.api;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.castellan.server.amqp.ctl.CliCommand.Tool;
import io.castellan.server.http.HttpTarget;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The commands of {@code rabbitmq-queues}. The cluster places replicas itself, so a command that
 * would add or remove one succeeds only if that is so already.
 */
final class ReplicaCommands {
  private static final String PATTERNS = " [--vhost-pattern <pattern>] [--queue-pattern <pattern>]";
  private static final String MEMBERSHIP = " [--membership promotable|voter]";
  private static final List<String> TYPES = List.of("classic", "quorum", "stream");
  private static final int PEEK_BYTES = 64;

  static final List<CliCommand> ALL =
      List.of(
          queues(
              "rebalance [<type>]" + PATTERNS,
              "Balances the leaders of all, classic, quorum or stream queues",
              ReplicaCommands::rebalance),
          inspection(
              "quorum_status <queue> [--vhost <vhost>]",
              "Lists a quorum queue's replicas",
              s -> status(s, "quorum")),
          inspection(
              "stream_status <queue> [--vhost <vhost>]",
              "Lists a stream's replicas",
              s -> status(s, "stream")),
          queues(
              "peek <queue> <position> [--vhost <vhost>]",
              "Shows a ready message, and leaves it in its queue",
              ReplicaCommands::peek),
          queues(
              "grow <node> <all|even>" + PATTERNS + MEMBERSHIP + " [--errors-only]",
              "Waits until a node that has joined has its share of the replicas",
              ReplicaCommands::grow),
          queues(
              "shrink <node> [--errors-only]",
              "Checks that a node has no replicas of quorum queues. forget_cluster_node moves them",
              ReplicaCommands::shrink),
          queues(
              "add_member <queue> <node> [--vhost <vhost>]" + MEMBERSHIP,
              "Checks that a queue has a replica on a node",
              s -> member(s, true)),
          queues(
              "delete_member <queue> <node> [--vhost <vhost>]",
              "Checks that a queue has no replica on a node",
              s -> member(s, false)),
          inspection(
              "list_policies_with_classic_queue_mirroring",
              "Lists the policies with ha-mode, which has no effect",
              s -> listMirroring(s, "policies")),
          inspection(
              "list_operator_policies_with_classic_queue_mirroring",
              "Lists the operator policies with ha-mode",
              s -> listMirroring(s, "operator-policies")),
          inspection(
              "check_if_cluster_has_classic_queue_mirroring_policy",
              "Checks that no policy has ha-mode",
              ReplicaCommands::checkMirroring));

  private ReplicaCommands() {}

  /** Returns a command that {@code rabbitmq-diagnostics} has too. */
  private static CliCommand inspection(String usage, String summary, Consumer<CliContext> action) {
    return queues(usage, summary, action).alsoIn(Tool.DIAGNOSTICS);
  }

  private static void rebalance(CliContext s) {
    String type = s.args().size() == 0 ? "all" : s.args().get(0);
    if (!type.equals("all") && !TYPES.contains(type)) {
      throw CliFailure.error(
          CliFailure.UNAVAILABLE,
          "type " + type + " is not supported. Try one of all, classic, quorum, stream.");
    }
    s.banner("Re-balancing leaders of %s queues...", type);
    printLeaders(s, type);
  }

  /** Rebalances, and prints how many queues each node then leads. */
  static void printLeaders(CliContext s, String type) {
    Map<String, String> columns = new LinkedHashMap<>();
    columns.put("", "Node name");
    TYPES.stream()
        .filter(known -> type.equals("all") || type.equals(known))
        .forEach(known ->
            columns.put(
                known, "Number of " + (known.equals("stream") ? "streams" : known + " queues")));
    ArrayNode rows = CliJson.array();
    for (var node : settle(s, type).properties()) {
      ObjectNode row = rows.addObject();
      columns.forEach((key, title) -> row.put(title, node.getValue().path(key).asInt()));
      row.put("Node name", node.getKey());
    }
    new CliTable(s, List.copyOf(columns.values())).printPretty(rows);
  }

  /** Waits for the replicas that are being copied and for the leaders, and returns their counts. */
  private static JsonNode settle(CliContext s, String type) {
    String path =
        api("node/rebalance")
            + "?type="
            + type
            + "&vhost_pattern="
            + HttpTarget.encode(s.args().option("vhost-pattern", ""))
            + "&queue_pattern="
            + HttpTarget.encode(s.args().option("queue-pattern", ""));
    JsonNode[] last = new JsonNode[1];
    long timeoutMs = s.timeoutMs(300);
    if (!CliContext.await(
        timeoutMs,
        () -> {
          last[0] = s.client().post(path);
          return last[0].path("complete").asBoolean();
        })) {
      throw s.client().timedOut(timeoutMs);
    }
    return last[0].path("leaders");
  }

  private static JsonNode queue(CliContext s) {
    JsonNode queue = s.client().find(api("queues", s.args().vhost(), s.args().get(0)));
    if (queue == null) {
      throw CliFailure.plain(
          CliFailure.DATA_ERROR, "Object (queue, stream, exchange, etc) was not found");
    }
    return queue;
  }

  private static void status(CliContext s, String type) {
    boolean stream = type.equals("stream");
    s.banner(
        "Status of %s %s on node %s ...",
        stream ? type : "quorum queue", s.args().get(0), s.node());
    String actual = queue(s).path("type").asText();
    if (!actual.equals(type)) {
      throw CliFailure.error(
          CliFailure.UNAVAILABLE, "Cannot get " + type + " status of a " + actual + " queue");
    }
    JsonNode replicas =
        s.client().get(api("queues/quorum", s.args().vhost(), s.args().get(0), "status"));
    for (JsonNode replica : replicas) {
      String state = replica.path("Raft State").asText();
      ((ObjectNode) replica)
          .put(
              "role",
              state.equals("leader") ? "writer" : state.equals("follower") ? "replica" : state)
          .put("node", replica.path("Node Name").asText())
          .put("epoch", replica.path("Term").asInt());
    }
    new CliTable(
            s,
            stream
                ? List.of("role", "node", "epoch")
                : List.of("Node Name", "Raft State", "Membership", "Term"))
        .printPretty(replicas);
  }

  private static void peek(CliContext s) {
    CliArguments args = s.args();
    int position = CliArguments.integer("The position", args.get(1));
    if (position < 1) {
      throw CliFailure.usage("position value must be a positive integer");
    }
    s.banner(
        "Peeking at quorum queue %s at position %s on node %s ...",
        args.get(0), position, s.node());
    long ready = queue(s).path("messages_ready").asLong();
    JsonNode message =
        s.client()
            .get(
                api("queues", args.vhost(), args.get(0), "peek")
                    + "?truncate="
                    + PEEK_BYTES
                    + "&count="
                    + Math.min(position, ready))
            .path(position - 1);
    if (message.isMissingNode()) {
      throw CliFailure.error(
          CliFailure.UNAVAILABLE,
          position > ready
              ? "Target queue does not have a message at that position"
              : "Only the first 10,000 messages, or 4 MiB of them, can be peeked at");
    }
    ArrayNode rows = CliJson.array();
    BiConsumer<String, JsonNode> row =
        (key, value) -> rows.addObject().put("keys", key).set("values", value);
    row.accept("routing_keys", message.path("routing_key"));
    row.accept("exchange", message.path("exchange"));
    row.accept(
        "payload (max " + PEEK_BYTES + " bytes)",
        TextNode.valueOf(
            new String(Base64.getDecoder().decode(message.path("payload").asText()), UTF_8)));
    message
        .path("properties")
        .propertyStream()
        .filter(property -> !property.getKey().equals("headers"))
        .forEach(property -> row.accept(property.getKey(), property.getValue()));
    message
        .at("/properties/headers")
        .forEachEntry((name, value) -> row.accept("header." + name, value));
    new CliTable(s, "keys values").printPretty(rows);
  }

  private static void grow(CliContext s) {
    String node = s.environment().qualify(s.args().get(0));
    if (!s.args().get(1).matches("all|even")) {
      throw CliFailure.usage("strategy '" + s.args().get(1) + "' is not recognised.");
    }
    requireJoined(s, node);
    s.banner("Growing %s quorum queues on %s...", s.args().get(1), node);
    if (!settle(s, "quorum").has(node)) {
      throw CliFailure.error(CliFailure.UNAVAILABLE, node + " is not running");
    }
    s.message(
        "%s has replicas of %s quorum queues. Castellan keeps up to three of each",
        node, countReplicas(s, node));
  }

  private static void requireJoined(CliContext s, String node) {
    if (!CliJson.texts(s.client().status().path("members")).contains(node)) {
      throw CliFailure.plain(
          CliFailure.USAGE, "Error: node " + node + " is not a member of the cluster");
    }
  }

  private static void shrink(CliContext s) {
    String node = s.environment().qualify(s.args().get(0));
    s.banner("Shrinking quorum queues on %s...", node);
    if (countReplicas(s, node) > 0) {
      throw cannotRemove(node);
    }
  }

  private static long countReplicas(CliContext s, String node) {
    return s.client()
        .get(api("queues") + "?columns=type,members")
        .valueStream()
        .filter(queue -> queue.path("type").asText().equals("quorum") && isMember(queue, node))
        .count();
  }

  private static void member(CliContext s, boolean wanted) {
    String node = s.environment().qualify(s.args().get(1));
    s.banner(
        wanted
            ? "Adding a replica for queue %s on node %s..."
            : "Removing a replica of queue %s on node %s...",
        s.args().get(0),
        node);
    JsonNode queue = queue(s);
    if (wanted && !isMember(queue, node)) {
      requireJoined(s, node);
      throw CliFailure.error(
          CliFailure.UNAVAILABLE,
          "Castellan places replicas itself, up to three of each queue. This one's are on %s. To replace one whose node is lost, run rabbitmqctl forget_cluster_node with that node"
              .formatted(CliJson.texts(queue.path("members"))));
    } else if (!wanted && isMember(queue, node)) {
      throw cannotRemove(node);
    }
  }

  private static boolean isMember(JsonNode queue, String node) {
    return CliJson.texts(queue.path("members")).contains(node);
  }

  private static CliFailure cannotRemove(String node) {
    return CliFailure.error(
        CliFailure.UNAVAILABLE,
        "Castellan places replicas itself, and moves them when their node leaves the cluster. To remove %s, run rabbitmqctl stop_app and rabbitmqctl reset on it, or rabbitmqctl forget_cluster_node %1$s if it is lost. For a restart, rabbitmq-upgrade drain is enough"
            .formatted(node));
  }

  private static ArrayNode mirroring(CliContext s, String collection) {
    return CliJson.array()
        .addAll(
            s.client()
                .get(api(collection))
                .valueStream()
                .filter(policy -> policy.path("definition").has("ha-mode"))
                .toList());
  }

  private static void listMirroring(CliContext s, String collection) {
    s.banner("Listing %s with classic queue mirroring ...", collection.replace('-', ' '));
    new CliTable(s, "vhost name pattern apply-to definition priority")
        .print(mirroring(s, collection));
  }

  private static void checkMirroring(CliContext s) {
    s.banner("Checking if cluster has any classic queue mirroring policy ...");
    if (!mirroring(s, "policies").isEmpty() || !mirroring(s, "operator-policies").isEmpty()) {
      throw CliFailure.error(
          CliFailure.UNAVAILABLE,
          "Some policies have ha-mode. See list_policies_with_classic_queue_mirroring");
    }
    HealthCommands.passed(s, "Cluster reported no policies that enable classic queue mirroring");
  }
}
