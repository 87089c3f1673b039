package io.castellan.server.ops.health;

import static io.castellan.server.ops.health.ClusterProblemKind.AMQP_ALARM;
import static io.castellan.server.ops.health.ClusterProblemKind.AMQP_NODE_DOWN;
import static io.castellan.server.ops.health.ClusterProblemKind.AMQP_UNREACHABLE;
import static io.castellan.server.ops.health.ClusterProblemKind.QUEUES_UNAVAILABLE;
import static io.castellan.server.ops.health.ClusterProblemKind.SHOVELS_STUCK;
import static io.castellan.server.ops.health.ClusterProblemKind.SHOVELS_TERMINATED;
import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.ops.AmqpLoginException;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import io.castellan.server.ops.health.AffectedResource.ResourceKind;
import io.castellan.server.ops.health.ClusterProblem.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The nodes and the problems of an AMQP cluster, as far as one user may see them.
 *
 * @param problems the most severe first
 */
public record AmqpHealth(
    List<Node> nodes, List<ClusterProblem> problems, List<SkippedHealthCheck> notChecked) {

  /** What the overview says to a user who has no AMQP login. */
  public static final SkippedHealthCheck NOT_LOGGED_IN =
      new SkippedHealthCheck(
          "AMQP",
          "Open the AMQP overview and log in to see alarms and unavailable queues here.",
          AMQP_UNREACHABLE,
          AMQP_NODE_DOWN,
          AMQP_ALARM,
          QUEUES_UNAVAILABLE,
          SHOVELS_TERMINATED,
          SHOVELS_STUCK);

  private static final Set<String> UNAVAILABLE_STATES =
      Set.of("down", "crashed", "stopped", "minority");
  private static final int MAX_LISTED = 5;

  /** A node of the cluster. The figures of a node that is down are null. */
  public record Node(
      String name,
      boolean running,
      boolean memoryAlarm,
      boolean diskAlarm,
      @Nullable Long memoryBytes,
      @Nullable Long memoryLimitBytes,
      @Nullable Long diskFreeBytes,
      @Nullable Long diskFreeLimitBytes,
      @Nullable Long uptimeMs) {

    private static Node of(ApiValue node) {
      return new Node(
          node.text("name"),
          node.isTrue("running"),
          node.isTrue("mem_alarm"),
          node.isTrue("disk_free_alarm"),
          node.number("mem_used"),
          node.number("mem_limit"),
          node.number("disk_free"),
          node.number("disk_free_limit"),
          node.number("uptime"));
    }
  }

  public boolean isReachable() {
    return problems.stream().noneMatch(problem -> problem.kind() == AMQP_UNREACHABLE);
  }

  /** Returns whether a queue in this state cannot take or deliver messages. */
  public static boolean isUnavailable(String queueState) {
    return UNAVAILABLE_STATES.contains(queueState);
  }

  /**
   * Runs the checks that the user is allowed to.
   *
   * @throws AmqpLoginException if the server no longer accepts the user's credentials
   */
  public static AmqpHealth inspect(ManagementClient client) {
    List<Node> nodes = new ArrayList<>();
    List<ClusterProblem> problems = new ArrayList<>();
    List<SkippedHealthCheck> skipped = new ArrayList<>();
    try {
      nodes.addAll(fetchNodes(client, skipped));
      nodes.forEach(node -> checkNode(node, problems));
      checkQueues(client, problems);
      // The shovels' status needs the same tag as the nodes.
      if (skipped.isEmpty()) {
        checkShovels(fetchShovels(client, skipped), problems);
      }
    } catch (AmqpLoginException e) {
      throw e;
    } catch (OperationException e) {
      problems.add(
          problem(
              AMQP_UNREACHABLE,
              "",
              "The AMQP server does not respond",
              e.getMessage(),
              "Check that the server is running, and read its log."));
    }
    problems.sort(Comparator.comparing(ClusterProblem::severity));
    return new AmqpHealth(nodes, problems, skipped);
  }

  private static List<Node> fetchNodes(ManagementClient client, List<SkippedHealthCheck> skipped) {
    try {
      return client.get("/nodes").map(Node::of);
    } catch (OperationException e) {
      if (e.kind() != Kind.FORBIDDEN) {
        throw e;
      }
      skipped.add(
          new SkippedHealthCheck(
              "AMQP nodes, alarms, shovels and other vhosts",
              "This needs the tag monitoring or administrator.",
              AMQP_NODE_DOWN,
              AMQP_ALARM,
              SHOVELS_TERMINATED,
              SHOVELS_STUCK));
      return List.of();
    }
  }

  private static void checkNode(Node node, List<ClusterProblem> problems) {
    if (!node.running()) {
      problems.add(
          problem(
              AMQP_NODE_DOWN,
              node.name(),
              "Node " + node.name() + " is down",
              "Its clients must connect to another node, and replicated queues have one copy less.",
              "Start it. If it is running, check the network between it and the other nodes. If it is gone for good, remove it with rabbitmqctl forget_cluster_node. Messages that only it had are then lost."));
    }
    if (node.memoryAlarm()) {
      problems.add(
          problem(
              AMQP_ALARM,
              node.name() + ":memory",
              "Node " + node.name() + " has a memory alarm",
              "Publishers are blocked. It uses %s, and the limit is %s."
                  .formatted(bytes(node.memoryBytes()), bytes(node.memoryLimitBytes())),
              "Let consumers drain the longest queues, or give the node more memory."));
    }
    if (node.diskAlarm()) {
      problems.add(
          problem(
              AMQP_ALARM,
              node.name() + ":disk",
              "Node " + node.name() + " has a disk alarm",
              "Publishers are blocked. %s is free, and the minimum is %s."
                  .formatted(bytes(node.diskFreeBytes()), bytes(node.diskFreeLimitBytes())),
              "Free disk space, or consume from the longest queues. A purge discards their messages."));
    }
  }

  private static ClusterProblem problem(
      ClusterProblemKind kind, String subject, String summary, String impact, String remedy) {
    Severity severity = kind == AMQP_NODE_DOWN ? Severity.WARNING : Severity.CRITICAL;
    return new ClusterProblem(kind, subject, severity, summary, impact, remedy, null, List.of(), 0);
  }

  private static List<ApiValue> fetchShovels(
      ManagementClient client, List<SkippedHealthCheck> skipped) {
    try {
      return client.get("/shovels").stream().toList();
    } catch (OperationException e) {
      // A server without the plug-in has no such route.
      if (e.kind() != Kind.NOT_FOUND) {
        skipped.add(
            new SkippedHealthCheck("Shovels", e.getMessage(), SHOVELS_TERMINATED, SHOVELS_STUCK));
      }
      return List.of();
    }
  }

  private static void checkShovels(List<ApiValue> shovels, List<ClusterProblem> problems) {
    List<ApiValue> terminated =
        shovels.stream().filter(shovel -> shovel.text("state").equals("terminated")).toList();
    if (!terminated.isEmpty()) {
      problems.add(
          shovelProblem(
              SHOVELS_TERMINATED,
              terminated,
              "terminated",
              terminated.get(0).text("reason"),
              "Remove the cause. If the shovel does not reconnect by itself, restart it."));
    }
    List<ApiValue> stuck =
        shovels.stream().filter(shovel -> !stuckReason(shovel).isEmpty()).toList();
    if (!stuck.isEmpty()) {
      problems.add(
          shovelProblem(
              SHOVELS_STUCK,
              stuck,
              "stuck",
              stuckReason(stuck.get(0)),
              "Remove the cause at the destination. The shovel then goes on by itself."));
    }
  }

  /** Returns why a running shovel cannot pass messages on, or "". Mere {@code flow} is normal. */
  public static String stuckReason(ApiValue shovel) {
    return shovel.text("blocked_status").equals("blocked")
        ? "the destination has a memory or disk alarm"
        : shovel.text("stuck_reason");
  }

  private static ClusterProblem shovelProblem(
      ClusterProblemKind kind, List<ApiValue> shovels, String state, String reason, String remedy) {
    List<AffectedResource> listed =
        shovels.stream()
            .limit(MAX_LISTED)
            .map(shovel -> shovel.text("name"))
            .map(name -> new AffectedResource(ResourceKind.SHOVEL, name))
            .toList();
    String first = "Shovel " + listed.get(0).name();
    return new ClusterProblem(
        kind,
        "",
        Severity.WARNING,
        (shovels.size() == 1 ? first + " is " : count(shovels.size(), "shovel") + " are ") + state,
        "Messages do not reach their destination. " + first + " reports: " + reason + ".",
        remedy,
        null,
        listed,
        shovels.size() - listed.size());
  }

  private static void checkQueues(ManagementClient client, List<ClusterProblem> problems) {
    List<AffectedResource> queues =
        client.get("/queues?disable_stats=true&columns=vhost,name,state").stream()
            .filter(queue -> isUnavailable(queue.text("state")))
            .map(queue ->
                new AffectedResource(ResourceKind.QUEUE, queue.text("name"), queue.text("vhost")))
            .toList();
    if (!queues.isEmpty()) {
      int listed = Math.min(queues.size(), MAX_LISTED);
      problems.add(
          new ClusterProblem(
              QUEUES_UNAVAILABLE,
              "",
              Severity.CRITICAL,
              count(queues.size(), "queue")
                  + (queues.size() == 1 ? " is" : " are")
                  + " unavailable",
              "Clients can neither publish to them nor consume from them.",
              "Start the nodes that are down. If all are up, read their logs.",
              null,
              queues.subList(0, listed),
              queues.size() - listed));
    }
  }
}
