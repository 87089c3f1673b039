package io.castellan.compat.harness;

import io.castellan.compat.harness.KafkaCluster.Voters;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/**
 * Formats and starts the nodes of a cluster in KRaft mode. Apache's logs are checked for errors
 * too.
 */
final class KraftNodeLauncher implements NodeLauncher {
  /**
   * What Apache Kafka logs as an error in normal operation: a request to a controller that is not
   * active or has no metadata yet, a partition that is added to a topic, work that is late on a
   * busy machine or a paused node, and retention that resumes compaction of a partition that is no
   * longer paused.
   */
  private static final String APACHE_ROUTINE_ERRORS =
      "ControllerApis .*\\n.*NotControllerException|to exist, but it was missing. Creating|controller event queue overloaded|Exceptionally slow controller event"
          + "|ControllerApis .*DESCRIBE_CLUSTER.*\\n.*There is no finalized MetadataVersion"
          + "|RegistrationResponseHandler: channel manager timed out"
          + "|KafkaScheduler .*kafka-log-retention.*\\n.*cannot be resumed since it is not paused";

  private final KafkaCluster cluster;
  private final Voters voters;
  private final List<String> config;
  private final Set<Integer> formatted = new HashSet<>();
  private final Map<Integer, Uuid> directoryIds = new HashMap<>();

  KraftNodeLauncher(KafkaCluster cluster, Voters voters, List<String> config) {
    this.cluster = cluster;
    this.voters = voters;
    this.config = config;
  }

  @Override
  public TestServer start(KafkaServer server, KafkaNode node, List<String> jvmOptions) {
    ReadinessProbe ready =
        node.isBroker()
            ? ReadinessProbe.kafka(node.port)
            : ReadinessProbe.controller(node.controllerPort);
    return server
        .start(writeConfig(node), ready, jvmOptions)
        .withLogErrorCheck(ServerLogErrorScanner.of(APACHE_ROUTINE_ERRORS));
  }

  void format(KafkaServer tool, String... options) {
    List<List<String>> runs = new ArrayList<>();
    for (KafkaNode node : cluster.nodes()) {
      if (formatted.add(node.id)) {
        List<String> arguments =
            new ArrayList<>(
                List.of(
                    "format", "-t", KafkaCluster.CLUSTER_ID, "-c", writeConfig(node).toString()));
        if (voters == Voters.DYNAMIC && node.voter) {
          arguments.add("--initial-controllers");
          arguments.add(joinVoters(v -> v.id + "@" + v.controllerAddress() + ":" + directoryId(v)));
        } else if (voters == Voters.DYNAMIC) {
          arguments.add("--no-initial-controllers");
        }
        arguments.addAll(List.of(options));
        runs.add(arguments);
      }
    }
    tool.storage(runs);
  }

  synchronized Path writeConfig(KafkaNode node) {
    if (cluster.nodes().stream().noneMatch(each -> each.voter)) {
      cluster.nodes().forEach(each -> each.voter = each.isController());
    }
    List<String> listeners = new ArrayList<>();
    if (node.isBroker()) {
      listeners.add("PLAINTEXT://127.0.0.1:" + node.port);
    }
    if (node.isController()) {
      listeners.add("CONTROLLER://" + node.controllerAddress());
    }
    listeners.addAll(node.extraListeners);
    int replicas = Math.max(1, Math.min(3, cluster.brokers().size()));
    List<String> lines =
        new ArrayList<>(
            List.of(
                "process.roles=" + node.roles.value,
                "node.id=" + node.id,
                voters == Voters.STATIC
                    ? "controller.quorum.voters="
                        + joinVoters(voter -> voter.id + "@" + voter.controllerAddress())
                    : "controller.quorum.bootstrap.servers="
                        + joinVoters(KafkaNode::controllerAddress),
                "listeners=" + String.join(",", listeners),
                "controller.listener.names=CONTROLLER",
                "log.dirs=" + node.directory().resolve("logs"),
                "offsets.topic.replication.factor=" + replicas,
                "transaction.state.log.replication.factor=" + replicas,
                "transaction.state.log.min.isr=" + (replicas + 1) / 2));
    lines.addAll(config);
    lines.addAll(node.config);
    return ApacheServerLauncher.write(node.directory().resolve("server.properties"), lines);
  }

  private String joinVoters(Function<KafkaNode, String> format) {
    return cluster.nodes().stream()
        .filter(node -> node.voter)
        .map(format)
        .collect(Collectors.joining(","));
  }

  private Uuid directoryId(KafkaNode node) {
    return directoryIds.computeIfAbsent(node.id, id -> Uuid.randomUuid());
  }
}
